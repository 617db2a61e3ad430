// A TCP socket under a TLS engine. It can move to another thread, like a plaintext socket.

import type { Address, Lease, Receiver, Socket, SocketHandle } from "@odradek/base";
import type { TlsEngine } from "@odradek/base/tls_engine";
import { NOT_TLS, NOT_TLS_ALERT } from "./not_tls.ts";
import { PlaintextQueue } from "./plaintext_queue.ts";
import { queueSlice } from "./slice_queue.ts";
import { sliceBytes } from "./sliced_stream.ts";
import { BACKLOG_BYTES, type TcpSocket } from "./tcp_socket.ts";

const NOTHING = new Uint8Array(0);

/** Only replies to key updates that the peer does not read can queue so many writes. */
const WAITS_MAX = 256;

interface Handshake extends PromiseWithResolvers<void> {
  /** Throws to reject the peer. */
  readonly verify: (peer: Pick<TlsEngine, "peerCertificate">) => void;
}

export class TlsSocket implements Socket {
  readonly local: Address;
  readonly remote: Address;
  /** Set by `handshake`. */
  certificate: Uint8Array | undefined;
  certificateIds: readonly string[] | undefined;
  readonly #tcp: TcpSocket;
  readonly #queue = new PlaintextQueue();
  /** Undefined once the connection has failed, closed or moved. Writes are then discarded. */
  #engine: TlsEngine | undefined;
  #handshake: Handshake | undefined;
  #receiver: Receiver | undefined;
  /** Plaintext that arrived before `receive`. */
  #early: Uint8Array | undefined;
  #cause: Error | undefined;
  /** Unsent writes of `#tcp`, and yields to the event loop. Encryption waits for them. */
  #waits = 0;
  #needsDrain = false;
  #isPaused = false;
  #hasInputEnded = false;
  #isClosing = false;
  #hasEnded = false;

  /** Takes ownership of both. `tcp` must not have a receiver. */
  constructor(tcp: TcpSocket, engine: TlsEngine) {
    this.local = tcp.local;
    this.remote = tcp.remote;
    this.#tcp = tcp;
    this.#engine = engine;
    tcp.pause();
    tcp.receive({
      received: (bytes) => this.#decrypt(bytes),
      extraReadBytes: () => (this.#receiver ? (this.#receiver.extraReadBytes?.() ?? Infinity) : 0),
      drained: () => undefined,
      inputEnded: () => this.#endInput(),
      ended: (cause) => this.#end(cause),
    });
  }

  /** Rejects, after closing the connection, with TlsError, the error of `verify`, or of TCP. */
  handshake(verify: Handshake["verify"]): Promise<void> {
    const handshake = { ...Promise.withResolvers<void>(), verify };
    this.#handshake = handshake;
    if (this.#hasEnded) this.#end(undefined);
    else if (this.#hasInputEnded) this.destroy();
    else {
      this.#tcp.resume();
      this.#decrypt(NOTHING);
    }
    return handshake.promise;
  }

  receive(receiver: Receiver): void {
    const early = this.#early;
    this.#early = undefined;
    this.#receiver = receiver;
    if (early !== undefined) receiver.received(early);
    if (this.#hasEnded) this.#end(undefined);
    else if (this.#hasInputEnded) this.#reportInputEnd();
    else if (!this.#isPaused) this.#tcp.resume();
  }

  #decrypt(bytes: Uint8Array): void {
    const engine = this.#engine;
    if (engine === undefined || this.#hasInputEnded) return;
    const { plaintext, reply, end } = engine.decrypt(bytes);
    const isNotTls = end instanceof Error && !engine.isHandshakeComplete && NOT_TLS.has(end.code);
    // Before the reply, so that a rejected client gets no session ticket.
    if (this.#handshake && engine.isHandshakeComplete) this.#establish(this.#handshake, engine);
    if (this.#waits > WAITS_MAX) {
      const error = new Error("the peer does not read TLS key updates");
      this.destroy(Object.assign(error, { code: "ERR_SSL_TOO_MANY_KEY_UPDATES" }));
    }
    if (this.#engine === undefined) return;
    if (isNotTls || reply.length > 0) this.#send(isNotTls ? NOT_TLS_ALERT : reply);
    // Set first, so that the receiver cannot move the connection away from its end.
    this.#hasInputEnded = end !== undefined;
    if (end instanceof Error) this.#discardOutput(end);
    if (plaintext.length > 0) this.#deliver(plaintext);
    if (end === undefined) return;
    this.#reportInputEnd();
    this.#resumeOutput();
  }

  #establish({ verify, resolve }: Handshake, engine: TlsEngine): void {
    try {
      verify(engine);
    } catch (error) {
      return this.destroy(error as Error);
    }
    this.certificate = engine.peerCertificate;
    this.#tcp.pause();
    resolve();
    this.#handshake = undefined;
  }

  #deliver(plaintext: Uint8Array): void {
    if (this.#receiver !== undefined) this.#receiver.received(plaintext);
    else this.#early = new Uint8Array(Buffer.concat([this.#early ?? NOTHING, plaintext]));
  }

  #endInput(): void {
    if (this.#hasInputEnded) return;
    this.#hasInputEnded = true;
    this.#reportInputEnd();
  }

  #reportInputEnd(): void {
    if (this.#handshake !== undefined) this.destroy();
    if (this.#isClosing || this.#receiver === undefined) return;
    if (this.#receiver.inputEnded === undefined) this.close();
    else this.#receiver.inputEnded();
  }

  write(parts: readonly Uint8Array[], leases: readonly Lease[] = []): boolean {
    for (const lease of leases) lease.holder = this;
    // Even after a failure, the leases of a write last until no earlier bytes are pending.
    this.#queue.push(this.#engine === undefined ? [] : parts, leases);
    this.#flush();
    if (this.pendingBytes <= BACKLOG_BYTES) return true;
    this.#needsDrain = true;
    return false;
  }

  #flush(): void {
    const completed: Lease[] = [];
    try {
      this.#encryptQueue(completed);
    } catch (error) {
      this.destroy(error as Error);
    }
    if (this.#isClosing && this.#queue.isEmpty) this.#shutDown();
    // Last, because a release may write to this socket or move it.
    for (const lease of completed) lease.release();
  }

  #encryptQueue(completed: Lease[]): void {
    let budget = sliceBytes(this.#receiver);
    while (this.#waits === 0 && !this.#queue.isEmpty) {
      if (budget <= 0) {
        this.#waits++;
        return this.#endWaitInTurn();
      }
      const slice = this.#queue.take(completed);
      if (slice.length > 0 && this.#engine) this.#send(this.#engine.encrypt(slice));
      budget -= slice.length;
    }
  }

  /** `records` are valid only during the call. */
  #send(records: Uint8Array): void {
    const sent = this.#tcp.tryWrite(records);
    if (sent === records.length) return;
    const bytes = records.slice(sent);
    this.#waits++;
    // The TCP socket may release the lease before `write` returns.
    const release = (): void => this.#endWaitInTurn();
    this.#tcp.write([bytes], [{ bytes, release }]);
  }

  #endWaitInTurn(): void {
    queueSlice(() => {
      this.#waits--;
      this.#resumeOutput();
    }, this.#receiver?.isUrgent);
  }

  #resumeOutput(): void {
    this.#flush();
    if (!this.#needsDrain || this.pendingBytes > 0) return;
    this.#needsDrain = false;
    this.#receiver?.drained();
  }

  get pendingBytes(): number {
    if (this.#waits === 0 || this.#hasEnded) return 0;
    return Math.max(1, this.#queue.bytes + this.#tcp.pendingBytes);
  }

  get awaitsTurn(): boolean {
    return this.#waits > 0 && this.#tcp.pendingBytes === 0;
  }

  get isOpen(): boolean {
    return this.#tcp.isOpen;
  }

  get holdsParts(): boolean {
    return !this.#queue.isEmpty;
  }

  pause(): void {
    this.#isPaused = true;
    this.#tcp.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#receiver !== undefined) this.#tcp.resume();
  }

  close(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    if (this.#engine === undefined) this.#tcp.close();
    else this.#flush();
  }

  #shutDown(): void {
    if (this.#engine === undefined) return;
    this.#send(this.#engine.shutdown());
    this.#discardOutput(undefined);
  }

  destroy(cause?: Error): void {
    this.#isClosing = true;
    this.#tcp.destroy(cause);
    this.#discardOutput(cause);
  }

  handOver(): SocketHandle | undefined {
    const engine = this.#engine;
    if (engine === undefined || this.#hasInputEnded || this.#waits > 0) return undefined;
    const fd = this.#tcp.handOver();
    if (fd === undefined) return undefined;
    this.#engine = undefined;
    this.#receiver = undefined;
    return { fd, tls: engine.detach(), certificateIds: this.certificateIds };
  }

  #discardOutput(cause: Error | undefined): void {
    if (this.#engine === undefined) return;
    this.#cause = cause;
    this.#engine.free();
    this.#engine = undefined;
    if (this.#isClosing) this.#tcp.close();
    for (const lease of this.#queue.clear()) lease.release();
  }

  #end(cause: Error | undefined): void {
    this.#hasEnded = true;
    this.#discardOutput(cause);
    this.#cause ??= cause;
    this.#handshake?.reject(this.#cause ?? new Error("the peer closed the connection"));
    const receiver = this.#receiver;
    this.#receiver = undefined;
    receiver?.ended(this.#cause);
  }
}

// A connection of the system as the port `Socket`: TCP, or TLS on top of it. All sockets of a
// thread are read into one buffer: what outlives the call that hands the bytes on must be copied.

import { readSync, writeSync } from "node:fs";
import type net from "node:net";
import type { TLSSocket } from "node:tls";
import { type Address, assert, type Lease, type Receiver, type Socket } from "@odradek/base";
import type { TlsEngines } from "@odradek/base/tls_engine";
import { SMALL_REQUEST_BYTES } from "../frames.ts";
import type { TlsStream, TlsStreamOptions } from "../security/tls/tls_stream.ts";
import { SlicedStream, withLeases } from "./sliced_stream.ts";

/** More than this waiting for a client that does not read: the connection's reading pauses. */
export const BACKLOG_BYTES = 64 * 1024;
/** Beyond this size, the stream's bookkeeping is negligible. */
const DIRECT_BYTES_MAX = 64 * 1024;

/** Returns another descriptor of an open socket; undefined: there is none to be had. */
export type Duplicate = (fd: number) => number | undefined;

/** The native calls that sockets use, as far as they are available. */
export interface SocketCalls {
  /** Returns the descriptor of a listener's pending connection, if it has one. */
  readonly acceptPending?: ((listenerFd: number) => number | undefined) | undefined;
  readonly duplicate?: Duplicate | undefined;
  readonly tls?: (() => TlsEngines | undefined) | undefined;
  /**
   * Whether sockets must hold little of the kernel's memory. They then do not use sendfile: the
   * kernel cannot reclaim its pages until they are acknowledged, or read by a client on this host.
   */
  readonly isMemoryScarce?: boolean | undefined;
}

/** Enough for the requests with which clients begin. */
const FIRST_READ_BYTES = 4096;

const NOTHING = new Uint8Array(0);

/**
 * Whether connections read into a buffer of ours, and give their handle away. Those of Deno and Bun
 * do one of them or neither.
 */
export const HAS_HANDLES = !("deno" in process.versions || "bun" in process.versions);

interface WithDescriptor {
  readonly fd: number;
}

interface WithHandle {
  _handle: unknown;
  /** Undefined before a socket is connected. */
  readonly bytesWritten: number | undefined;
}

interface SystemHandle {
  readonly bytesWritten: number;
  readonly writeQueueSize: number;
}

/** An accepted socket, made anew over its handle so that it reads into the shared buffer. */
export function adoptAccepted(
  accepted: net.Socket,
  buffer: Uint8Array,
  calls?: SocketCalls,
): TcpSocket {
  if (!HAS_HANDLES) {
    const remote = { host: accepted.remoteAddress ?? "", port: accepted.remotePort ?? 0 };
    return new TcpSocket(undefined).attach(accepted, remote);
  }
  return adopt({ handle: letGo(accepted) }, buffer, calls);
}

/** Takes the handle out of a socket, for another one. */
function letGo(socket: net.Socket): unknown {
  const owner = socket as unknown as WithHandle;
  const handle = owner._handle;
  owner._handle = null;
  // Without its handle nothing of the connection ends, but a server stops counting it.
  socket.destroy();
  return handle;
}

/** A socket over what is open already. */
export function adopt(
  open: { readonly handle: unknown } | { readonly fd: number },
  buffer: Uint8Array,
  calls?: SocketCalls,
): TcpSocket {
  const made = new TcpSocket(buffer, calls);
  const options = {
    ...open,
    onread: made.limitedOnread,
    // Node starts reading by itself only what `net.connect` made.
    manualStart: true,
    allowHalfOpen: true,
  };
  const socket = new SlicedStream(options as net.SocketConstructorOpts);
  // Node has set this only on the sockets that it has accepted itself.
  if ("fd" in open) socket.setNoDelay(true);
  return made.attach(socket, { host: socket.remoteAddress ?? "", port: socket.remotePort ?? 0 });
}

export class TcpSocket implements Socket {
  local: Address = { host: "", port: 0 };
  remote: Address = { host: "", port: 0 };
  certificateIds: readonly string[] | undefined;
  #socket: net.Socket | undefined;
  #receiver: Receiver | undefined;
  #cause: Error | undefined;
  /** Speaks TLS over the connection. Undefined: nothing does. */
  #cover: TLSSocket | undefined;
  /** What came before anybody wanted to have it. */
  #early: Uint8Array | undefined;
  #isPaused = false;
  #hasInputEnded = false;
  /** Whether the owner has called `close` or `destroy`. */
  #isClosing = false;
  /** Whether the stream has closed. The receiver may still be serving its input. */
  #hasEnded = false;
  readonly #leases = new Set<Lease>();
  readonly #buffer: Uint8Array | undefined;
  readonly #calls: SocketCalls | undefined;

  /** `buffer`: what is received is read into it. Undefined: the stream has memory of its own. */
  constructor(buffer: Uint8Array | undefined, calls?: SocketCalls) {
    this.#buffer = buffer;
    this.#calls = calls;
  }

  /** For the stream to which this one will be attached. */
  get onread(): TlsStreamOptions["onread"] {
    const buffer = this.#buffer ?? NOTHING;
    return { buffer, callback: (length) => this.#read(buffer.subarray(0, length)) };
  }

  /**
   * Like `onread`, but the stream reads little, and the receiver decides how much is added. A
   * server could otherwise be left with a full buffer for each waiting connection.
   */
  get limitedOnread(): TlsStreamOptions["onread"] {
    const buffer = this.#buffer ?? NOTHING;
    const callback = (length: number): boolean => {
      const extraBytes = length === SMALL_REQUEST_BYTES ? this.#readExtra(buffer, length) : 0;
      return this.#read(buffer.subarray(0, length + extraBytes));
    };
    return { buffer: buffer.subarray(0, SMALL_REQUEST_BYTES), callback };
  }

  /** Returns the number of bytes that it has read into `buffer` at `offset`. */
  #readExtra(buffer: Uint8Array, offset: number): number {
    if (this.#receiver === undefined) return 0;
    const length = Math.min(buffer.length - offset, this.#receiver.extraReadBytes?.() ?? Infinity);
    try {
      return length === 0 ? 0 : readSync(this.#fd(), buffer, offset, length, null);
    } catch {
      // Nothing more has arrived, or the stream will report that the connection has ended.
      return 0;
    }
  }

  attach(socket: net.Socket, remote: Address): this {
    this.#socket = socket;
    this.local = { host: plainHost(socket.localAddress ?? ""), port: socket.localPort ?? 0 };
    this.remote = { host: plainHost(socket.remoteAddress ?? remote.host), port: remote.port };
    socket.removeAllListeners("error");
    socket.on("error", (error) => {
      this.#cause ??= error;
      // After its handshake a stream of TLS reports damage, and would stay open.
      socket.destroy();
    });
    socket.on("end", () => this.#endInput());
    socket.on("drain", () => this.#receiver?.drained());
    socket.on("close", () => this.#close());
    socket.pause();
    if (!HAS_HANDLES || this.#buffer === undefined) {
      socket.on("data", (bytes: Uint8Array) => this.#receiver?.received(plainBytes(bytes)));
    }
    return this;
  }

  /** Undefined if TLS must use `cover`. */
  get tlsEngines(): TlsEngines | undefined {
    return this.#calls?.tls?.();
  }

  get isOpen(): boolean {
    return this.#socket?.destroyed === false;
  }

  get certificate(): Uint8Array | undefined {
    return this.#cover?.getPeerX509Certificate()?.raw;
  }

  /**
   * Begins TLS over the connection, before anybody has received anything of it. `make` lays the
   * stream over the connection's handle: its events tell how the handshake ends. Undefined: the
   * connection has ended.
   */
  cover(
    make: (handle: unknown, onread: TlsStreamOptions["onread"]) => TlsStream,
  ): TlsStream | undefined {
    const below = this.#socket as (net.Socket & WithHandle) | undefined;
    assert(this.#receiver === undefined, "The connection has no receiver yet");
    if (!below?._handle || this.#hasEnded) return undefined;
    below.removeAllListeners();
    const handle = letGo(below);
    const cover = make(handle, this.onread);
    this.#cover = cover;
    this.attach(cover, this.remote);
    return cover;
  }

  /** As `cover`, where connections have no handles: the stream is laid over the connection. */
  coverWhole(make: (below: net.Socket) => TLSSocket): TLSSocket | undefined {
    const below = this.#socket;
    assert(this.#receiver === undefined, "The connection has no receiver yet");
    if (below === undefined || this.#hasEnded) return undefined;
    below.removeAllListeners();
    const cover = make(below);
    this.#cover = cover;
    this.attach(cover, this.remote);
    return cover;
  }

  /** Whether to go on reading. */
  #read(bytes: Uint8Array): boolean {
    if (this.#receiver === undefined) {
      // With the end of a handshake the first request may come.
      this.#early = Buffer.concat([this.#early ?? NOTHING, bytes]);
      return false;
    }
    this.#receiver.received(bytes);
    // Node reads on after a pause in the turn in which it was told to resume.
    return !this.#isPaused;
  }

  /**
   * Reads what the client of a new connection has sent already. On a busy thread, that request
   * would otherwise wait behind another one of every established connection.
   */
  readFirst(): void {
    const isReading = this.#receiver !== undefined && !this.#isPaused && !this.#isClosing;
    if (!isReading || this.#cover !== undefined || this.#buffer === undefined) return;
    let length: number;
    try {
      length = readSync(this.#fd(), this.#buffer, 0, FIRST_READ_BYTES, null);
    } catch {
      // Nothing has arrived yet, or the stream will report that the connection has ended.
      return;
    }
    if (length > 0) this.#read(this.#buffer.subarray(0, length));
  }

  /** Negative if the socket has no descriptor. */
  #fd(): number {
    const handle = (this.#socket as unknown as WithHandle)._handle;
    return (handle as Partial<WithDescriptor> | null)?.fd ?? -1;
  }

  receive(receiver: Receiver): void {
    this.#receiver = receiver;
    if (this.#socket instanceof SlicedStream) this.#socket.receiver = receiver;
    const early = this.#early;
    this.#early = undefined;
    if (early !== undefined) receiver.received(new Uint8Array(early));
    if (this.#hasInputEnded) this.#reportInputEnd();
    else if (!this.#isPaused) this.#socket?.resume();
    this.#reportEnd();
  }

  write(parts: readonly Uint8Array[], leases: readonly Lease[] = []): boolean {
    const socket = this.#socket;
    if (socket === undefined || socket.destroyed || this.#hasEnded) {
      for (const lease of leases) lease.release();
      return true;
    }
    if (parts.length === 1) {
      const part = parts[0] as Uint8Array;
      // A stream that an application has opened may encrypt what it is given.
      const isDirect = HAS_HANDLES && this.#buffer !== undefined && part.length <= DIRECT_BYTES_MAX;
      const sent = isDirect ? this.tryWrite(part) : 0;
      if (sent < part.length) socket.write(sent === 0 ? part : part.subarray(sent));
    } else {
      socket.cork();
      const marked = this.#calls?.isMemoryScarce === true ? parts : withLeases(parts, leases);
      for (const part of marked) socket.write(part);
      socket.uncork();
    }
    // Usually the kernel has taken everything at once.
    if (socket.writableLength === 0) for (const lease of leases) lease.release();
    else if (leases.length > 0) this.#releaseWhenSent(socket, leases);
    return socket.writableLength <= BACKLOG_BYTES;
  }

  /**
   * Writes to the descriptor without the stream's bookkeeping, if nothing is queued. Returns the
   * number of bytes that the kernel has taken. Pass the rest to `write`.
   */
  tryWrite(bytes: Uint8Array): number {
    const socket = this.#socket;
    if (!socket?.writable || socket.writableLength > 0 || this.#cover !== undefined) return 0;
    const fd = this.#fd();
    try {
      return fd < 0 ? 0 : writeSync(fd, bytes, 0, bytes.length);
    } catch {
      // `write` waits for a full socket, and reports a broken one.
      return 0;
    }
  }

  #releaseWhenSent(socket: net.Socket, leases: readonly Lease[]): void {
    for (const lease of leases) {
      lease.holder = this;
      this.#leases.add(lease);
    }
    socket.write(NOTHING, () => this.#release(leases));
  }

  get awaitsTurn(): boolean {
    return this.#socket instanceof SlicedStream && this.#socket.awaitsTurn;
  }

  get holdsParts(): boolean {
    return this.#cover !== undefined || (this.#socket?.writableLength ?? 0) > 0;
  }

  get pendingBytes(): number {
    // Nearly always: the system has taken it at once.
    if ((this.#socket?.writableLength ?? 0) === 0) return 0;
    const socket = this.#socket as unknown as WithHandle;
    const handle = socket._handle as SystemHandle | null | undefined;
    if (!handle) return 0;
    // What the stream has, and what the system has not taken yet of what it was handed.
    const ofStream = (socket.bytesWritten ?? 0) - handle.bytesWritten;
    const { waitingBytes = 0 } = socket as { readonly waitingBytes?: number };
    return ofStream + waitingBytes + handle.writeQueueSize;
  }

  pause(): void {
    this.#isPaused = true;
    this.#socket?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (!this.#hasInputEnded) this.#socket?.resume();
  }

  close(): void {
    if (!this.#hasEnded) this.#socket?.destroySoon();
    this.#markClosing();
  }

  destroy(cause?: Error): void {
    this.#cause ??= cause;
    this.#socket?.destroy();
    this.#markClosing();
  }

  handOver(): number | undefined {
    const socket = this.#socket;
    if (socket === undefined || this.#hasInputEnded || !socket.writable) return undefined;
    // Its keys are known to this thread only.
    if (this.#cover !== undefined) return undefined;
    const copy = this.#fd() < 0 ? undefined : this.#calls?.duplicate?.(this.#fd());
    if (copy === undefined) return undefined;
    this.#receiver = undefined;
    // It closes its own descriptor only.
    socket.destroy();
    return copy;
  }

  #release(leases: readonly Lease[]): void {
    for (const lease of leases) {
      if (this.#leases.delete(lease)) lease.release();
    }
  }

  #endInput(): void {
    if (this.#hasInputEnded) return;
    this.#hasInputEnded = true;
    // Requests that arrived with the end of a TLS handshake wait for `receive`.
    if (this.#early === undefined) this.#reportInputEnd();
  }

  #reportInputEnd(): void {
    if (this.#isClosing) return;
    if (this.#receiver?.inputEnded !== undefined) this.#receiver.inputEnded();
    else if (!this.#hasEnded) this.#socket?.end();
  }

  #close(): void {
    this.#hasEnded = true;
    this.#release([...this.#leases]);
    this.#endInput();
    this.#reportEnd();
    // Writes are discarded from now on, so a receiver that remains has no backlog.
    this.#receiver?.drained();
  }

  #markClosing(): void {
    this.#isClosing = true;
    if (this.#hasEnded) void Promise.resolve().then(() => this.#reportEnd());
  }

  #reportEnd(): void {
    const receiver = this.#receiver;
    if (!this.#hasEnded || (receiver?.inputEnded !== undefined && !this.#isClosing)) return;
    this.#receiver = undefined;
    receiver?.ended(this.#cause);
  }
}

/** `slice` of a Buffer is no copy. */
function plainBytes({ buffer, byteOffset, length }: Uint8Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length);
}

/** IPv4 addresses that came in over IPv6 are IPv4 addresses. */
function plainHost(host: string): string {
  return host.startsWith("::ffff:") ? host.slice("::ffff:".length) : host;
}

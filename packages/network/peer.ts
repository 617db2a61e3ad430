// The client's end of a connection. It sends requests and matches the answers, which arrive in the
// order of the requests.

import {
  type Address,
  addressText,
  type Clock,
  Fault,
  type Receiver,
  type Socket,
} from "@odradek/base";
import { Deadlines, type Expiring, NO_DEADLINE } from "@odradek/base/async/deadlines";
import { RequestHeader, ResponseHeader } from "@odradek/protocol/header";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { Reader } from "@odradek/protocol/wire/reader";
import { Slab, Writer } from "@odradek/protocol/wire/writer";
import { FrameCutter, type SpareBuffers } from "./frames.ts";
import { ThrottledTime } from "./outgoing/throttled_time.ts";
import { ConnectionEnded, RequestTimeout } from "./outgoing/peer_faults.ts";

export interface PeerOptions {
  readonly clock: Clock;
  readonly clientId: string | null;
  /** The largest response that is accepted. Default: 1 GiB. */
  readonly responseBytesMax?: number;
  /** Supplies the memory of large responses, and gets it back with each call of `letGo`. */
  readonly spares?: SpareBuffers | undefined;
}

const RESPONSE_BYTES_MAX = 1024 * 1024 * 1024;
const SMALL_RESPONSE_BYTES_MAX = 16 * 1024;

/** Memory in which this thread writes its requests and small responses, one after the other. */
const slab = new Slab();

/** A request in flight. */
class Asked implements Expiring {
  deadlineMs = 0;
  deadlineIndex = NO_DEADLINE;
  correlationId = 0;
  /** The throttle time by which the deadline has been extended, or that had passed before. */
  throttledMs = 0;
  readonly parts: readonly Uint8Array[];
  readonly timeoutMs: number;
  readonly response = Promise.withResolvers<Uint8Array>();
  readonly #timeOut: (asked: Asked) => void;

  constructor(parts: readonly Uint8Array[], timeoutMs: number, timeOut: (asked: Asked) => void) {
    this.parts = parts;
    this.timeoutMs = timeoutMs;
    this.#timeOut = timeOut;
  }

  expire(): void {
    this.#timeOut(this);
  }
}

/** A request without an answer has no second part. */
type HeldRequest = readonly [parts: readonly Uint8Array[], asked: Asked | undefined];

export interface AskOptions {
  /** The broker's throttle time is added to this timeout (KIP-219). */
  readonly timeoutMs: number;
  /** Whether the request is part of authentication, for which all others wait. Default: false. */
  readonly isLogin?: boolean;
}

/** A re-authentication on the same connection (KIP-368). */
export interface Renewal {
  /** Monotonic ms. The first request from then on waits, and those after it. */
  readonly dueMs: number;
  /** Authenticates again. The connection closes if that fails. */
  readonly run: () => Promise<void>;
}

/** Sends requests over a socket, and resolves each with its response. */
export class Peer implements Receiver {
  /** Undefined if there is no SASL, or the session lasts as long as the connection. */
  renewal: Renewal | undefined;
  /** Sees each response before its caller does. */
  inspectResponse: ((api: AnyApi, response: unknown) => void) | undefined;
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #clientId: string | null;
  readonly #cutter: FrameCutter;
  readonly #spares: SpareBuffers | undefined;
  /** Answers in memory of their own that `letGo` has not released. */
  #lent: Uint8Array[] = [];
  readonly #asked: Asked[] = [];
  readonly #throttled: ThrottledTime;
  readonly #deadlines: Deadlines;
  #correlationId = 0;
  /** Whether nothing has been received. */
  #isNew = true;
  #cause: Error | undefined;
  /** Requests that wait while the connection logs in again; undefined: it does not. */
  #held: HeldRequest[] | undefined;

  constructor(socket: Socket, options: PeerOptions) {
    this.#socket = socket;
    this.#clock = options.clock;
    this.#clientId = options.clientId;
    this.#throttled = new ThrottledTime(options.clock);
    this.#deadlines = new Deadlines(options.clock);
    this.#spares = options.spares;
    const bytesMax = options.responseBytesMax ?? RESPONSE_BYTES_MAX;
    this.#cutter = new FrameCutter(bytesMax, this.#spares, { isGiven: true });
    socket.receive(this);
  }

  /** The address of the other side; an IP address where the host was a name. */
  get remote(): Address {
    return this.#socket.remote;
  }

  /** The correlation id of the last request. */
  protected get correlationId(): number {
    return this.#correlationId;
  }

  /**
   * The error that closes the connection when a request, which begins with its header, times out.
   */
  protected late(_request: readonly Uint8Array[], timeoutMs: number): RequestTimeout {
    return new RequestTimeout(this.remote, timeoutMs);
  }

  /** Whether the connection has not ended. */
  get isOpen(): boolean {
    return this.#cause === undefined;
  }

  /** The number of in-flight requests. */
  get askedCount(): number {
    return this.#asked.length + (this.#held?.length ?? 0);
  }

  /**
   * Sends a request and resolves with its response. Rejects with Fault "network" if the connection
   * breaks or the request times out; it may or may not have been executed then.
   */
  async ask<A extends AnyApi>(
    api: A,
    request: { readonly version: number; readonly body: RequestDraft<A> },
    options: AskOptions,
  ): Promise<Response<A>> {
    const { version, body } = request;
    const frame = await this.exchange(this.#encode(api, version, body), options);
    const reader = new Reader(frame);
    ResponseHeader.read(reader, api.responseHeaderVersion(version));
    const answer = api.response.read(reader, version) as Response<A>;
    const { throttleTimeMs = 0 } = answer as { readonly throttleTimeMs?: number };
    if (throttleTimeMs > 0) this.#throttled.add(throttleTimeMs);
    this.inspectResponse?.(api, answer);
    return answer;
  }

  /** Sends a request that has no response: Produce with acks 0. */
  tell<A extends AnyApi>(
    api: A,
    request: { readonly version: number; readonly body: RequestDraft<A> },
  ): void {
    if (this.#cause !== undefined) throw this.#cause;
    this.#send(this.#encode(api, request.version, request.body), undefined);
  }

  /** Releases the memory of all responses so far, whose bytes must not be read afterwards. */
  letGo(): void {
    for (const { buffer } of this.#lent) this.#spares?.give(new Uint8Array(buffer));
    this.#lent = [];
  }

  /** Sends a frame with its size field, and resolves with the response's frame without one. */
  exchange(
    parts: readonly Uint8Array[],
    { timeoutMs, isLogin = false }: AskOptions,
  ): Promise<Uint8Array> {
    if (this.#cause !== undefined) return Promise.reject(this.#cause);
    const asked = new Asked(parts, timeoutMs, this.#timeOut);
    asked.correlationId = this.#correlationId;
    asked.throttledMs = this.#throttled.passedMs;
    this.#deadlines.add(asked, timeoutMs);
    if (isLogin) this.#write(parts, asked);
    else this.#send(parts, asked);
    return asked.response.promise;
  }

  readonly #timeOut = (asked: Asked): void => {
    const moreMs = this.#throttled.totalMs - asked.throttledMs;
    // A late response would be taken for that of the next request.
    if (moreMs <= 0) return this.destroy(this.late(asked.parts, asked.timeoutMs));
    asked.throttledMs += moreMs;
    this.#deadlines.add(asked, moreMs);
  };

  received(bytes: Uint8Array): void {
    if (this.#isNew && isTlsAlert(bytes)) return this.destroy(this.#wantsTls());
    this.#isNew = false;
    try {
      this.#cutter.feed(bytes, (frame, isShared) => {
        if (!isShared && this.#spares !== undefined) this.#lent.push(frame);
        this.#take(isShared ? this.#copyOf(frame) : frame);
      });
    } catch (error) {
      const cause = new Fault("network", `Cannot read the response from ${this.#name}`, {
        cause: error,
      });
      this.destroy(cause);
    }
  }

  drained(): void {
    // Requests are small, and their number is the caller's to bound.
  }

  ended(cause: Error | undefined): void {
    this.#cause ??= new ConnectionEnded(this.remote, cause);
    const held = this.#held?.splice(0).map(([, asked]) => asked) ?? [];
    this.#deadlines.clear();
    for (const asked of [...this.#asked.splice(0), ...held]) asked?.response.reject(this.#cause);
  }

  close(): void {
    this.#socket.close();
  }

  destroy(cause?: Error): void {
    if (cause !== undefined) this.#cause ??= cause;
    this.#socket.destroy(cause);
    this.ended(cause);
  }

  #send(parts: readonly Uint8Array[], asked: Asked | undefined): void {
    if (this.renewal !== undefined) this.#renewIfDue(this.renewal);
    if (this.#held === undefined) this.#write(parts, asked);
    else this.#held.push([parts, asked]);
  }

  #write(parts: readonly Uint8Array[], asked: Asked | undefined): void {
    if (asked !== undefined) this.#asked.push(asked);
    this.#socket.write(parts);
  }

  /** Between the requests of a login, a node takes no others. */
  #renewIfDue({ dueMs, run }: Renewal): void {
    if (this.#clock.monotonic() < dueMs) return;
    this.renewal = undefined;
    this.#held = [];
    run().then(() => {
      const held = this.#held ?? [];
      this.#held = undefined;
      for (const [parts, asked] of held) this.#write(parts, asked);
    }, (error: Error) => this.destroy(error));
  }

  /** Small responses share their memory, unless the caller may keep one for long. */
  #copyOf(frame: Uint8Array): Uint8Array {
    const isSmall = frame.length <= SMALL_RESPONSE_BYTES_MAX;
    if (this.#spares === undefined || !isSmall) return frame.slice();
    const writer = new Writer(slab);
    writer.copy(frame);
    return writer.finishWhole();
  }

  #take(frame: Uint8Array): void {
    // After an error, `ended` rejects the requests that are still in the list.
    const asked = this.#asked[0];
    const correlationId = new Reader(frame).int32();
    if (asked === undefined || asked.correlationId !== correlationId) {
      throw new Fault(
        "network",
        `Received a response with an unknown correlation id: ${correlationId}`,
      );
    }
    this.#asked.shift();
    this.#deadlines.remove(asked);
    asked.response.resolve(frame);
  }

  #encode<A extends AnyApi>(api: A, version: number, body: RequestDraft<A>): Uint8Array[] {
    const writer = new Writer(slab);
    this.#correlationId = (this.#correlationId + 1) & 0x7fff_ffff;
    writer.int32(0);
    const header = {
      requestApiKey: api.key,
      requestApiVersion: version,
      correlationId: this.#correlationId,
      clientId: this.#clientId,
    };
    RequestHeader.codec(api.requestHeaderVersion(version)).write(writer, header);
    api.request.codec(version).write(writer, body as never);
    writer.patchInt32(0, writer.length - 4);
    return writer.finish();
  }

  #wantsTls(): Fault {
    return new Fault("configuration", `${this.#name} requires TLS, but the client uses plaintext`);
  }

  get #name(): string {
    return addressText(this.#socket.remote);
  }
}

/** What a listener with TLS answers to anything else. No first answer of a node is so long. */
function isTlsAlert(bytes: Uint8Array): boolean {
  return bytes[0] === 0x15 && bytes[1] === 3;
}

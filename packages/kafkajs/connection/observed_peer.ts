// A connection whose requests are told as events, and of which only so many are in flight at a time
// as the program allows.

import { type Address, addressText, type Clock, type Socket } from "@odradek/base";
import type { RequestTimeout } from "@odradek/network/outgoing/peer_faults";
import { type AskOptions, Peer, type PeerOptions } from "@odradek/network/peer";
import { apiName } from "@odradek/protocol/apis";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { LateRequest } from "../errors/late_request.ts";
import type { Events } from "../events/events.ts";

export interface ObservedPeerOptions {
  /** The broker's, as the cluster names it. */
  readonly address: Address;
  readonly events: Events;
  readonly names: NetworkEventNames;
  /** Undefined: there is no limit. */
  readonly maxInFlightRequests: number | undefined;
  /** The timeout of each authentication request. */
  readonly loginTimeoutMs: number;
}

export interface NetworkEventNames {
  readonly REQUEST: string;
  readonly REQUEST_TIMEOUT: string;
  readonly REQUEST_QUEUE_SIZE: string;
}

type Request<A extends AnyApi> = { readonly version: number; readonly body: RequestDraft<A> };

export class ObservedPeer extends Peer {
  readonly #options: ObservedPeerOptions;
  readonly #clock: Clock;
  readonly #clientId: string | null;
  readonly #waiting: (() => void)[] = [];
  #underWay = 0;
  /** When the request was made that is about to be written, in ms since 1970. */
  #createdAt = 0;

  constructor(socket: Socket, peer: PeerOptions, options: ObservedPeerOptions) {
    super(socket, peer);
    this.#options = options;
    this.#clock = peer.clock;
    this.#clientId = peer.clientId;
  }

  override ask<A extends AnyApi>(
    api: A,
    request: Request<A>,
    options: AskOptions,
  ): Promise<Response<A>> {
    const { maxInFlightRequests, loginTimeoutMs } = this.#options;
    const isLogin = options.isLogin === true;
    // Requests of a login go before those that wait for it.
    if (maxInFlightRequests && !isLogin) return this.#askInTurn(api, request, options);
    this.#createdAt = this.#clock.now();
    return super.ask(api, request, isLogin ? { ...options, timeoutMs: loginTimeoutMs } : options);
  }

  async #askInTurn<A extends AnyApi>(api: A, request: Request<A>, options: AskOptions) {
    const createdAt = this.#clock.now();
    if (this.#underWay >= (this.#options.maxInFlightRequests ?? 0)) await this.#turn();
    else this.#underWay++;
    this.#createdAt = createdAt;
    try {
      return await super.ask(api, request, options);
    } finally {
      this.#letOn();
    }
  }

  override exchange(parts: readonly Uint8Array[], options: AskOptions): Promise<Uint8Array> {
    const { events, names } = this.#options;
    const answer = super.exchange(parts, options);
    if (!events.hasListeners(names.REQUEST)) return answer;
    const sentAt = this.#clock.now();
    const request = { ...headerOf(parts), createdAt: this.#createdAt, sentAt };
    return answer.then((frame) => {
      this.#answered(request, frame.length);
      return frame;
    });
  }

  override tell<A extends AnyApi>(api: A, request: Request<A>): void {
    const sentAt = this.#clock.now();
    super.tell(api, request);
    const { correlationId } = this;
    const about = { apiKey: api.key, apiName: api.name, apiVersion: request.version };
    this.#answered({ ...about, correlationId, createdAt: sentAt, sentAt }, 0);
  }

  protected override late(parts: readonly Uint8Array[], timeoutMs: number): RequestTimeout {
    const { address, events, names } = this.#options;
    const sentAt = this.#clock.now() - timeoutMs;
    const request = { ...headerOf(parts), createdAt: sentAt, sentAt };
    const told = { ...this.#place(), ...request, pendingDuration: 0 };
    events.emit(names.REQUEST_TIMEOUT, told);
    return new LateRequest(address, timeoutMs, told);
  }

  /** Takes the place of a request that has ended. */
  async #turn(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#waiting.push(resolve);
      this.#tellQueue();
    });
  }

  #letOn(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#underWay--;
    else {
      next();
      this.#tellQueue();
    }
  }

  #tellQueue(): void {
    const { events, names } = this.#options;
    events.emit(names.REQUEST_QUEUE_SIZE, { ...this.#place(), queueSize: this.#waiting.length });
  }

  /** `size`: of the answer, in bytes. */
  #answered(request: SentRequest, size: number): void {
    const { events, names } = this.#options;
    const { createdAt, sentAt } = request;
    const duration = this.#clock.now() - sentAt;
    const pendingDuration = sentAt - createdAt;
    events.emit(names.REQUEST, { ...this.#place(), ...request, size, pendingDuration, duration });
  }

  #place() {
    return { broker: addressText(this.#options.address), clientId: this.#clientId };
  }
}

interface SentRequest {
  readonly apiKey: number;
  readonly apiName: string;
  readonly apiVersion: number;
  readonly correlationId: number;
  /** ms since 1970, as `sentAt`. */
  readonly createdAt: number;
  readonly sentAt: number;
}

/** Every request begins with its size, and then says what it is. */
function headerOf([first]: readonly Uint8Array[]) {
  const { buffer, byteOffset } = first as Uint8Array;
  const header = new DataView(buffer, byteOffset);
  const apiKey = header.getInt16(4);
  const correlationId = header.getInt32(8);
  return { apiKey, apiName: apiName(apiKey), apiVersion: header.getInt16(6), correlationId };
}

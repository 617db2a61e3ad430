// A connection to one broker that knows which versions the broker offers (KIP-35): every request
// leaves in the highest version that both sides have.

import { type Address, addressText, type Clock, Fault } from "@odradek/base";
import { dialAny, type Dialed, type NodeRoute } from "@odradek/network/outgoing/dial";
import type { ExpectedNode } from "@odradek/network/outgoing/identity/expected_node";
import { commonVersion, type NodeVersions } from "@odradek/network/outgoing/node_versions";
import { PeerRefused } from "@odradek/network/outgoing/peer_refused";
import type { AskOptions, Peer } from "@odradek/network/peer";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { BrokerRefused } from "../refused.ts";
import type { Meter } from "../telemetry/meter.ts";
import {
  attributesOf,
  isHeard,
  type RequestEvent,
  REQUESTS,
  traced,
} from "../telemetry/channels.ts";

export interface LinkOptions extends NodeRoute {
  readonly clock: Clock;
  readonly clientId: string;
  /** The node that the address must lead to. If absent, nothing is verified. */
  readonly expected?: ExpectedNode | undefined;
  /** Timeout of the connection alone, without ApiVersions. */
  readonly connectTimeoutMs: number;
  /** Default timeout of a request. */
  readonly requestTimeoutMs: number;
  /** Counts the requests. */
  readonly meter?: Meter;
  /** Gives up while it is being opened. */
  readonly signal?: AbortSignal | undefined;
}

/** A request body, or a function that makes one for the version in use. */
export type DraftFor<A extends AnyApi> = RequestDraft<A> | ((version: number) => RequestDraft<A>);

export interface LinkAskOptions {
  readonly timeoutMs?: number;
  /** The highest version to use, though both sides may support later ones. */
  readonly versionMax?: number;
  /** Whether the API is one that nodes do not list: its newest version is used. Default: false. */
  readonly isUnlisted?: boolean;
}

interface VersionedRequest<A extends AnyApi> {
  readonly version: number;
  readonly body: RequestDraft<A>;
}

/** An open connection to one node. */
export class Link {
  readonly address: Address;
  readonly offer: NodeVersions;
  readonly identity: Dialed["identity"];
  readonly clock: Clock;
  readonly #peer: Peer;
  readonly #requestTimeoutMs: number;
  readonly #clientId: string;
  readonly #meter: Meter | undefined;
  /** Whether the broker serves this client: it has answered, or taken a login. */
  #isIn: boolean;
  /** Monotonic ms of the last response, or of the last request that has none. */
  #usedMs: number;

  private constructor(
    { peer, versions, identity }: Dialed,
    to: {
      address: Address;
      timeoutMs: number;
      isLoggedIn: boolean;
      clock: Clock;
      clientId: string;
      meter: Meter | undefined;
    },
  ) {
    this.clock = to.clock;
    this.#usedMs = to.clock.monotonic();
    this.#peer = peer;
    this.offer = versions;
    this.identity = identity;
    this.address = to.address;
    this.#requestTimeoutMs = to.timeoutMs;
    this.#isIn = to.isLoggedIn;
    this.#clientId = to.clientId;
    this.#meter = to.meter;
  }

  /** Connects, asks for the versions and logs in. Throws Fault "network", and BrokerRefused. */
  static async open(address: Address, options: LinkOptions): Promise<Link> {
    const { requestTimeoutMs: timeoutMs, clock, clientId, meter } = options;
    try {
      const dialed = await dialAny(address, { ...options, timeoutMs });
      const isLoggedIn = options.sasl !== undefined;
      return new Link(dialed, { address, timeoutMs, isLoggedIn, clock, clientId, meter });
    } catch (error) {
      if (error instanceof PeerRefused) throw new BrokerRefused(error.error, error.message);
      throw error;
    }
  }

  get isOpen(): boolean {
    return this.#peer.isOpen;
  }

  /** The number of requests that wait for their answer. */
  get askedCount(): number {
    return this.#peer.askedCount;
  }

  /** The highest version of an API that both sides support; undefined: there is none. */
  versionOf(api: AnyApi, versionMax?: number): number | undefined {
    return commonVersion(this.offer, api, versionMax);
  }

  /**
   * Sends at once, so that requests leave in the order of the calls. Throws Fault "network", and
   * BrokerRefused UNSUPPORTED_VERSION if there is no version in common.
   */
  async ask<A extends AnyApi>(
    api: A,
    draft: DraftFor<A>,
    { timeoutMs = this.#requestTimeoutMs, versionMax, isUnlisted }: LinkAskOptions = {},
  ): Promise<Response<A>> {
    const version = isUnlisted === true ? api.versions[1] : this.versionOf(api, versionMax);
    const request = this.#request(api, draft, version);
    try {
      const isSeen = this.#meter?.isOn === true || isHeard(REQUESTS);
      const answer = await (isSeen
        ? this.#askSeen(api, request, { timeoutMs })
        : this.#peer.ask(api, request, { timeoutMs }));
      this.#isIn = true;
      this.#usedMs = this.clock.monotonic();
      return answer;
    } catch (error) {
      throw this.#isIn || this.#peer.isOpen ? error : withDoubt(error);
    }
  }

  /** Sends a request that has no answer. Throws as `ask`. */
  tell<A extends AnyApi>(api: A, draft: DraftFor<A>, versionMax?: number): void {
    this.#peer.tell(api, this.#request(api, draft, this.versionOf(api, versionMax)));
    this.#usedMs = this.clock.monotonic();
  }

  /** Closes the connection if it has been idle for longer. It does not wait for the other side. */
  closeIfIdle(idleTimeoutMs: number): void {
    if (!this.isOpen || this.askedCount > 0) return;
    if (this.clock.monotonic() - this.#usedMs > idleTimeoutMs) this.#peer.destroy();
  }

  close(): void {
    this.#peer.close();
  }

  /** Counts the request, and tells of it, for those who want to know. */
  #askSeen<A extends AnyApi>(
    api: A,
    request: VersionedRequest<A>,
    options: AskOptions,
  ): Promise<Response<A>> {
    const ask = () => this.#peer.ask(api, request, options);
    const measured = () => (this.#meter?.isOn === true ? this.#measured(api, ask) : ask());
    return isHeard(REQUESTS) ? this.#tellOf(api, request.version, measured) : measured();
  }

  async #measured<T>({ name }: AnyApi, ask: () => Promise<T>): Promise<T> {
    const beganMs = this.clock.monotonic();
    let hasFailed = true;
    try {
      const answer = await ask();
      hasFailed = false;
      return answer;
    } finally {
      this.#meter?.asked(name, this.clock.monotonic() - beganMs, hasFailed);
    }
  }

  #tellOf<T>({ name: api }: AnyApi, version: number, ask: () => Promise<T>): Promise<T> {
    const { host, port } = this.address;
    const attributes = attributesOf(this.#clientId, {
      "messaging.operation.name": api,
      "server.address": host,
      "server.port": port,
    });
    const event: RequestEvent = { attributes, api, version };
    return traced(REQUESTS, event, ask);
  }

  #request<A extends AnyApi>(
    api: A,
    draft: DraftFor<A>,
    version: number | undefined,
  ): VersionedRequest<A> {
    if (version === undefined) {
      const where = addressText(this.address);
      throw new BrokerRefused("UNSUPPORTED_VERSION", `${where} does not support ${api.name}`);
    }
    return { version, body: typeof draft === "function" ? draft(version) : draft };
  }
}

/** A broker that wants a login answers nothing else: it hangs up, as one does that stops. */
function withDoubt(error: unknown): unknown {
  if (!(error instanceof Fault && error.message.endsWith(" has ended"))) return error;
  const message = `${error.message} before the first response: the broker may require SASL`;
  return new Fault("network", message, { cause: error });
}

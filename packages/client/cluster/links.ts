// The connections of a client: at most one per broker and lane. They are opened on demand, and
// after a failure opened again with a pause.

import { type Address, addressText, Fault, type Random, reason } from "@odradek/base";
import { setupTimeoutMs } from "@odradek/network/outgoing/connecting";
import { ClusterClosed, isTurnedAway } from "../refused.ts";
import {
  attributesOf,
  type ConnectEvent,
  CONNECTS,
  isHeard,
  traced,
} from "../telemetry/channels.ts";
import type { WarningListener } from "../warning.ts";
import { type Backoff, backoffMs } from "./backoff.ts";
import type { ClusterIdentity } from "./identity/cluster_identity.ts";
import { askControllers } from "./controllers.ts";
import { Link, type LinkOptions } from "./link.ts";
import { type Destination, Outages } from "./outages.ts";

/**
 * A set of connections for one class of requests. Responses on a connection arrive in request
 * order, so a slow request such as Fetch or JoinGroup needs its own lane.
 */
export type Lane = "requests" | "fetches" | "share state" | `${LaneKind} ${number}`;
export type LaneKind = "fetches" | "member";

export interface LinksOptions extends LinkOptions {
  readonly random: Random;
  readonly identity: ClusterIdentity;
  /** Upper limit of `connectTimeoutMs`, which doubles with each failure. */
  readonly connectTimeoutMsMax: number;
  /** Idle time after which a connection is not used again. */
  readonly idleTimeoutMs: number;
  readonly reconnectBackoff: Backoff;
  readonly onWarning: WarningListener;
}

interface Slot {
  link: Link | undefined;
  opening: Promise<Link> | undefined;
  /** The node id that `opening` verifies. */
  openingFor?: number | undefined;
  /** Failures since the last success. */
  failures: number;
  /** Monotonic ms before which nobody tries again. */
  retryAtMs: number;
  /** What those get who ask before. */
  failure: Error;
}

export class Links {
  readonly #options: LinksOptions;
  readonly #slots = new Map<string, Slot>();
  readonly #outages: Outages;
  readonly #closing = new AbortController();

  constructor(options: LinksOptions) {
    this.#options = options;
    this.#outages = new Outages(options);
  }

  get closedSignal(): AbortSignal {
    return this.#closing.signal;
  }

  /** The open and verified connection to a destination, if there is one. */
  current(address: Destination, lane: Lane = "requests"): Link | undefined {
    const link = this.#slots.get(keyOf(address, lane))?.link;
    link?.closeIfIdle(this.#options.idleTimeoutMs);
    return link?.isOpen === true && this.#leadsTo(link, address) ? link : undefined;
  }

  /**
   * Opens a connection. Throws Fault "network", BrokerRefused if the broker refuses the login, and
   * ClusterClosed. After a failure it throws the same during a pause.
   */
  open(address: Destination, lane: Lane = "requests"): Promise<Link> {
    if (this.#closing.signal.aborted) return Promise.reject(new ClusterClosed());
    const slot = this.#slot(keyOf(address, lane));
    slot.link?.closeIfIdle(this.#options.idleTimeoutMs);
    if (slot.link?.isOpen === true && this.#leadsTo(slot.link, address)) {
      return Promise.resolve(slot.link);
    }
    if (slot.opening !== undefined) {
      // A bootstrap address shares its connection with the node that advertises it.
      const isSame = slot.openingFor === address.id;
      return isSame ? slot.opening : slot.opening.then(() => this.open(address, lane));
    }
    if (this.#options.clock.monotonic() < slot.retryAtMs) {
      return Promise.reject(slot.failure);
    }
    slot.openingFor = address.id;
    slot.opening = this.#make(address, slot);
    return slot.opening;
  }

  /** The number of open connections. */
  get openCount(): number {
    return [...this.#slots.values()].filter(({ link }) => link?.isOpen === true).length;
  }

  /** Closes all connections of a lane. */
  closeLane(lane: Lane): void {
    this.#drop((key) => key.startsWith(`${lane} `));
  }

  /** Closes all connections; later calls open new ones. */
  closeAll(): void {
    this.#drop(() => true);
  }

  #drop(isMeant: (key: string) => boolean): void {
    for (const [key, slot] of this.#slots) {
      if (!isMeant(key)) continue;
      this.#slots.delete(key);
      slot.link?.close();
      slot.opening?.then((link) => link.close(), () => undefined);
    }
  }

  close(): void {
    this.#closing.abort();
    for (const { link } of this.#slots.values()) link?.close();
    this.#slots.clear();
  }

  async #make(address: Destination, slot: Slot): Promise<Link> {
    const { clock, random, reconnectBackoff, connectTimeoutMs: firstMs } = this.#options;
    const limits = { firstMs, mostMs: this.#options.connectTimeoutMsMax };
    const connectTimeoutMs = setupTimeoutMs(slot.failures, limits, random);
    const { signal } = this.#closing;
    try {
      const expected = this.#options.identity.expected(address.id);
      const options = { ...this.#options, connectTimeoutMs, signal, expected };
      const link = await this.#outages.watch(address, () => this.#verified(address, slot, options));
      slot.link = link;
      slot.failures = 0;
      if (signal.aborted) link.close();
      signal.throwIfAborted();
      return link;
    } catch (error) {
      if (signal.aborted) throw new ClusterClosed();
      slot.failures++;
      slot.retryAtMs = clock.monotonic() + backoffMs(slot.failures, reconnectBackoff, random);
      slot.failure = isTurnedAway(error) ? error as Error : later(error);
      throw error;
    } finally {
      slot.opening = undefined;
    }
  }

  #leadsTo({ identity }: Link, { id }: Destination): boolean {
    const expected = this.#options.identity.expected(id);
    return expected === undefined || identity.matches(expected);
  }

  /** Verifies the slot's open connection, or opens a new one. */
  async #verified(address: Destination, slot: Slot, options: LinkOptions): Promise<Link> {
    const { expected } = options;
    const link = slot.link?.isOpen === true ? slot.link : await this.#open(address, options);
    if (expected === undefined) return link;
    const { identity, offer } = link;
    try {
      if (expected.role === "controller") {
        identity.clusterId ??= (await askControllers(link)).clusterId;
        identity.checkCluster(expected);
      }
      if (!identity.matches(expected)) await identity.verify(expected, offer);
      return link;
    } catch (error) {
      link.close();
      throw error;
    }
  }

  #open(address: Destination, options: LinkOptions): Promise<Link> {
    const open = () => Link.open(address, options);
    if (!isHeard(CONNECTS)) return open();
    const { host, port, id: node } = address;
    const place = { "server.address": host, "server.port": port };
    const event: ConnectEvent = { attributes: attributesOf(options.clientId, place), node };
    return traced(CONNECTS, event, open);
  }

  #slot(key: string): Slot {
    const known = this.#slots.get(key);
    if (known !== undefined) return known;
    const slot = {
      link: undefined,
      opening: undefined,
      failures: 0,
      retryAtMs: 0,
      failure: new ClusterClosed(),
    };
    this.#slots.set(key, slot);
    return slot;
  }
}

/** Who asks during a pause gets an error of their own. */
function later(cause: unknown): Fault {
  return new Fault("network", reason(cause), { cause });
}

function keyOf(address: Address, lane: Lane): string {
  return `${lane} ${addressText(address)}`;
}

// Which accepted sockets become connections, and when. One that must wait is not read: its client
// finds the node silent, as it would in the accept queue of a broker that stops accepting, and
// there are as many such places as that queue has. Connections of other nodes are let in past the
// bound on all connections; the one of a client that was silent for the longest time ends for them.

import type { Clock, Socket, Timer } from "@odradek/base";
import type { ClientQuotas } from "../quotas/client_quotas.ts";
import type { Bound } from "./node_bounds.ts";
import { RateLimiter } from "./rate_limiter.ts";
import type { ThreadBounds } from "./thread_bounds.ts";

/** The current connection limits of one listener. */
export interface ConnectionBounds {
  /** `max.connections` of the node. */
  readonly connectionsMax: number;
  /** `max.connections` of the listener, if it has its own. */
  readonly listenerConnectionsMax: number;
  /** `max.connections.per.ip`, with its overrides. */
  readonly fromAddressMax: (address: string) => number;
  /** `max.connection.creation.rate` of the node, and of the listener. */
  readonly perSecondMax: number;
  readonly listenerPerSecondMax: number;
}

export interface AdmissionOptions {
  readonly bounds: ThreadBounds;
  readonly clock: Clock;
  /** Returns the limits of the named listener. */
  readonly limits: (listener: string) => ConnectionBounds;
  /** `socket.listen.backlog.size`, of each listener. */
  readonly waitingMax: number;
  /** The number of threads that accept on the same listeners; each gets a share of the rates. */
  readonly threads: number;
  /** Absent: `connection_creation_rate` is set for no address. */
  readonly quotas?: Pick<ClientQuotas, "connected">;
}

export interface Entrance {
  readonly name: string;
  /** The listener's index in this node, from 0. */
  readonly index: number;
  /** Whether the listener is for other nodes. */
  readonly isInternal: boolean;
  admit(socket: Socket): void;
  /** Closes the connection that has been idle longest; returns false if there is none. */
  closeOldest(): boolean;
}

const LOOK_MS = 50;

interface Door {
  readonly entrance: Entrance;
  readonly waiting: Socket[];
  readonly pace: RateLimiter;
}

export class Admission {
  readonly #options: AdmissionOptions;
  readonly #doors: Door[] = [];
  readonly #pace = new RateLimiter();
  /** Sockets of addresses over their quota, and when each is closed. */
  readonly #delayed = new Map<Socket, Timer>();
  #look: Timer | undefined;

  constructor(options: AdmissionOptions) {
    this.#options = options;
  }

  add(entrance: Entrance): void {
    this.#doors.push({ entrance, waiting: [], pace: new RateLimiter() });
  }

  ask(entrance: Entrance, socket: Socket): void {
    const door = this.#doors.find((one) => one.entrance === entrance);
    // It has closed already: nothing was asked of what still came in.
    if (door === undefined) return socket.destroy();
    const { waiting } = door;
    const { bounds, waitingMax, limits, quotas } = this.#options;
    const { host } = socket.remote;
    const throttleMs = quotas?.connected(host) ?? 0;
    if (throttleMs > 0) return this.#delay(door, socket, throttleMs);
    const max = limits(entrance.name).fromAddressMax(host);
    if (!bounds.node.takeFrom(host, max)) {
      const why = `it already has ${max}, the limit of max.connections.per.ip`;
      return this.#turnAway(door, socket, { bound: "max.connections.per.ip", why });
    }
    const obstacle = waiting.length === 0 ? this.#obstacle(door) : undefined;
    if (waiting.length === 0 && obstacle === undefined) return this.#enter(door, socket);
    if (obstacle !== undefined) {
      const text = `Connections on ${entrance.name} are delayed: ${obstacle} is reached`;
      bounds.met(obstacle, text);
    }
    if (waiting.length >= waitingMax) {
      bounds.node.leftFrom(host);
      const why = `${waitingMax} are already waiting, the limit of socket.listen.backlog.size`;
      return this.#turnAway(door, socket, { bound: "socket.listen.backlog.size", why });
    }
    waiting.push(socket);
    this.#lookLater();
  }

  /** A connection of an entrance has ended. */
  left(entrance: Entrance, address: string): void {
    const { node } = this.#options.bounds;
    node.connected(entrance.index, -1);
    node.leftFrom(address);
  }

  /** Closes connections in excess of a lowered limit. Call it periodically. */
  trim(entrance: Entrance): void {
    const { bounds, limits, threads } = this.#options;
    if (entrance.isInternal) return;
    const { connectionsMax } = limits(entrance.name);
    const excess = bounds.node.connections - Math.min(connectionsMax, bounds.node.connectionsMax);
    for (let i = 0; i < Math.ceil(excess / threads); i++) {
      if (!entrance.closeOldest()) return;
      bounds.met(
        "max.connections",
        `Closing a connection on ${entrance.name}: too many connections`,
      );
    }
  }

  /** Stops admitting connections. */
  close(entrance: Entrance): void {
    const at = this.#doors.findIndex((one) => one.entrance === entrance);
    const [door] = at < 0 ? [] : this.#doors.splice(at, 1);
    for (const socket of door?.waiting ?? []) {
      this.#options.bounds.node.leftFrom(socket.remote.host);
      socket.destroy();
    }
    if (this.#doors.length > 0) return;
    this.#look?.cancel();
    for (const socket of this.#delayed.keys()) this.#endDelayed(socket);
  }

  /**
   * Closes a socket after a time in which it is not read: a client that comes again at once would
   * cost more (KIP-612).
   */
  #delay({ entrance }: Door, socket: Socket, ms: number): void {
    const { bounds, clock, waitingMax } = this.#options;
    const { host } = socket.remote;
    const why = "its address exceeds its connection_creation_rate quota";
    const text = `Rejecting a connection from ${host} on ${entrance.name}: ${why}`;
    bounds.met("connection_creation_rate", text, { client: host });
    this.#delayed.set(socket, clock.schedule(ms, () => this.#endDelayed(socket)));
    const [oldest] = this.#delayed.keys();
    if (this.#delayed.size > waitingMax && oldest !== undefined) this.#endDelayed(oldest);
  }

  #endDelayed(socket: Socket): void {
    this.#delayed.get(socket)?.cancel();
    this.#delayed.delete(socket);
    socket.destroy();
  }

  #turnAway(
    { entrance }: Door,
    socket: Socket,
    { bound, why }: { readonly bound: Bound; readonly why: string },
  ): void {
    const { host } = socket.remote;
    const text = `Rejecting a connection from ${host} on ${entrance.name}: ${why}`;
    this.#options.bounds.met(bound, text, { client: host });
    socket.destroy();
  }

  /** The bound that keeps the next one waiting. */
  #obstacle({ entrance, pace }: Door): Bound | undefined {
    const { bounds: { node }, clock, threads, limits } = this.#options;
    const { name, index, isInternal } = entrance;
    const limit = limits(name);
    if (node.connectionsOf(index) >= limit.listenerConnectionsMax) return "max.connections";
    const max = Math.min(limit.connectionsMax, node.connectionsMax);
    if (node.connections >= max && !(isInternal && this.#makeRoom(entrance))) {
      return "max.connections";
    }
    const now = clock.monotonic();
    const isFast = pace.waitMs(now, limit.listenerPerSecondMax / threads) > 0 ||
      (!isInternal && this.#pace.waitMs(now, limit.perSecondMax / threads) > 0);
    return isFast ? "max.connection.creation.rate" : undefined;
  }

  #makeRoom(entrance: Entrance): boolean {
    const others = this.#doors.map((door) => door.entrance);
    if (others.some((one) => one !== entrance && !one.isInternal && one.closeOldest())) return true;
    // All clients may be on other threads, since connections move. `trim` ends one of them there.
    const { node } = this.#options.bounds;
    return node.connections > node.connectionsOf(entrance.index);
  }

  #enter({ entrance, pace }: Door, socket: Socket): void {
    const { bounds: { node }, clock, threads, limits } = this.#options;
    const { perSecondMax, listenerPerSecondMax } = limits(entrance.name);
    const now = clock.monotonic();
    this.#pace.took(now, perSecondMax / threads);
    pace.took(now, listenerPerSecondMax / threads);
    node.connected(entrance.index, 1);
    entrance.admit(socket);
  }

  #lookLater(): void {
    this.#look ??= this.#options.clock.schedule(LOOK_MS, () => {
      this.#look = undefined;
      for (const door of this.#doors) {
        let next = door.waiting[0];
        while (next !== undefined && this.#obstacle(door) === undefined) {
          door.waiting.shift();
          this.#enter(door, next);
          next = door.waiting[0];
        }
      }
      if (this.#doors.some(({ waiting }) => waiting.length > 0)) this.#lookLater();
    });
  }
}

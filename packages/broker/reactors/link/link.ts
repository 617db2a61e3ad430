// Connects two reactors: each calls the services of the other one. Calls cross by messages. Hot
// calls may have a link of their own, such as a ring in shared memory.
//
// Either way delivers in order, but one may overtake the other. That is safe as long as these rules
// hold:
// 1. Everything about a call takes the same way: its answer, its cancelling, and the release and
//    revocation of what it lends. A cancel cannot overtake its wait, nor a revocation its lease.
// 2. All appends take the same way, even when it is full. So the appends of a connection to a
//    partition stay in order.
// 3. Every call says how much of the metadata its reactor has applied, and waits until the other
//    reactor has applied as much. So the owner of a new topic's partition knows the topic.
//    Only the calls that move partitions do not wait.
// 4. A connection makes other calls only after its appends are answered (`network/connection.ts`).
//    So a call never depends on one that is still in flight.
// 5. A window is dropped only after all leases in it were released.

import type { BeforeTruncate, FileTruncation } from "@odradek/log/disk/windows";
import type { HotCalls } from "../ring/asked_calls.ts";
import { type ReactorServices, servicesBy } from "./calls.ts";
import { Exchange, type Served } from "./exchange.ts";
import type { ForeignViews } from "./leases.ts";
import { type LinkPort, MessageWay } from "./way.ts";

/** Carries the hot calls. */
export interface HotLink {
  readonly partitions: HotCalls;
  serve(served: Served): void;
  /** Called when either reactor stops. */
  end(): void;
}

export type { ForeignViews };

export class ReactorLink implements ReactorServices {
  readonly partitions: ReactorServices["partitions"];
  readonly sessions: ReactorServices["sessions"];
  readonly shares: ReactorServices["shares"];
  readonly backup: ReactorServices["backup"];
  readonly mirrors: ReactorServices["mirrors"];
  readonly shareSessions: ReactorServices["shareSessions"];
  readonly coordinators: ReactorServices["coordinators"];
  readonly connections: ReactorServices["connections"];
  readonly moves: ReactorServices["moves"];
  readonly #exchange: Exchange;
  readonly #hot: HotLink | undefined;
  #served: Served | undefined;
  #endLeases: BeforeTruncate = () => Promise.resolve();

  /** Without `hot` all calls cross by messages. */
  constructor(port: LinkPort, windows: ForeignViews, hot?: HotLink) {
    this.#hot = hot;
    const ended = (): void => hot?.end();
    const exchange = new Exchange(new MessageWay(port), {
      windows,
      served: () => this.#served,
      endLeases: (truncation) => this.#endLeases(truncation),
      ended,
    });
    this.#exchange = exchange;
    const { partitions, ...others } = servicesBy((call, args) => exchange.ask(call, args));
    this.partitions = hot === undefined ? partitions : { ...partitions, ...hotCalls(hot) };
    this.sessions = others.sessions;
    this.shares = others.shares;
    this.backup = others.backup;
    this.mirrors = others.mirrors;
    this.shareSessions = others.shareSessions;
    this.coordinators = others.coordinators;
    this.connections = others.connections;
    this.moves = others.moves;
  }

  /** Sets the services that the other reactor may call. */
  serve(served: Served): void {
    this.#served = served;
    this.#hot?.serve(served);
  }

  /** Resolves when the other reactor has dropped a window that this one is about to unmap. */
  letGo(window: number): Promise<void> {
    return this.#exchange.letGo(window);
  }

  /** Resolves when the other reactor has no lease on the bytes that a truncation removes. */
  endLeases(truncation: FileTruncation): Promise<void> {
    return this.#exchange.endLeases(truncation);
  }

  /** Sets the function that handles `endLeases` of the other reactor. */
  onEndLeases(endLeases: BeforeTruncate): void {
    this.#endLeases = endLeases;
  }

  close(): void {
    this.#exchange.close();
  }
}

/** Binds the methods, which a spread would not copy from a class. */
function hotCalls({ partitions }: HotLink): HotCalls {
  return {
    append: (calls, terms) => partitions.append(calls, terms),
    fetch: (calls, limits) => partitions.fetch(calls, limits),
    waitForData: (calls, terms) => partitions.waitForData(calls, terms),
    rest: (call, wish) => partitions.rest?.(call, wish),
    countSent: (call, bytes, isFollower) => partitions.countSent?.(call, bytes, isFollower),
    catchUp: () => partitions.catchUp?.(),
  };
}

// Stops waiting for a connection to a broker that has left the cluster. A paused or isolated broker
// lets the attempt hang until its timeout, long after other brokers have taken over its partitions.

import { type Clock, Fault, type Timer } from "@odradek/base";
import type { NodeView } from "./view.ts";

const CHECK_INTERVAL_MS = 1000;

/** The calls that wait for one node. They share its checks. */
interface Watch {
  readonly rejects: Set<(fault: Fault) => void>;
  timer?: Timer;
}

export class SlowConnections {
  readonly #clock: Clock;
  readonly #isListed: (node: NodeView) => Promise<boolean>;
  readonly #watches = new Map<number, Watch>();

  /** `isListed` fetches metadata from another node, and returns whether it lists this one. */
  constructor(clock: Clock, isListed: (node: NodeView) => Promise<boolean>) {
    this.#clock = clock;
    this.#isListed = isListed;
  }

  /** Settles as `opening` does, unless the node leaves first: then it throws Fault "network". */
  async whileListed<T>(node: NodeView, opening: Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const watch = this.#watches.getOrInsertComputed(node.id, () => ({ rejects: new Set() }));
    if (watch.rejects.size === 0) this.#checkLater(node, watch);
    watch.rejects.add(reject);
    opening.then(resolve, reject);
    try {
      return await promise;
    } finally {
      watch.rejects.delete(reject);
      if (watch.rejects.size === 0) {
        watch.timer?.cancel();
        this.#watches.delete(node.id);
      }
    }
  }

  #checkLater(node: NodeView, watch: Watch): void {
    watch.timer = this.#clock.schedule(CHECK_INTERVAL_MS, () => void this.#check(node, watch));
  }

  async #check(node: NodeView, watch: Watch): Promise<void> {
    // Without metadata, the attempt's own timeout decides.
    const isListed = await this.#isListed(node).catch(() => true);
    if (!isListed) for (const reject of watch.rejects) reject(notInCluster(node.id));
    if (watch.rejects.size > 0) this.#checkLater(node, watch);
  }
}

export function notInCluster(nodeId: number): Fault {
  return new Fault("network", `Cannot reach node ${nodeId}: it is not in the cluster`);
}

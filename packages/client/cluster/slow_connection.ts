// Stops waiting for a connection to a broker that has left the cluster. A paused or isolated broker
// lets the attempt hang until its timeout, long after other brokers have taken over its partitions.

import { type Clock, Fault, type Timer } from "@odradek/base";

const CHECK_INTERVAL_MS = 1000;

export interface SlowConnectionOptions {
  readonly clock: Clock;
  readonly nodeId: number;
  /** Fetches metadata, and returns whether it lists the node. */
  readonly isListed: () => Promise<boolean>;
}

/** Settles as `opening` does, unless the node leaves first: then it throws Fault "network". */
export async function whileListed<T>(
  opening: Promise<T>,
  { clock, nodeId, isListed }: SlowConnectionOptions,
): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  let isWaiting = true;
  let timer: Timer;
  const check = async (): Promise<void> => {
    // Without metadata, the attempt's own timeout decides.
    if (!(await isListed().catch(() => true))) reject(notInCluster(nodeId));
    else if (isWaiting) timer = clock.schedule(CHECK_INTERVAL_MS, () => void check());
  };
  timer = clock.schedule(CHECK_INTERVAL_MS, () => void check());
  opening.then(resolve, reject);
  try {
    return await promise;
  } finally {
    isWaiting = false;
    timer.cancel();
  }
}

export function notInCluster(nodeId: number): Fault {
  return new Fault("network", `Cannot reach node ${nodeId}: it is not in the cluster`);
}

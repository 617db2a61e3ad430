// Acts on log directories that any thread has taken offline: the broker reports each to the
// controller, and the node exits when none is left, so that other brokers lead its partitions.

import { Fault } from "@odradek/base";
import { allOffline, type Broker, type LogDirectory } from "@odradek/broker";
import type { NodeParts } from "../parts.ts";

/** Resolves when all of the directories are offline. */
export type UntilOffline = (directories: readonly LogDirectory[]) => Promise<void>;

/** The default `untilOffline` waits on shared memory, which simulated time cannot do. */
export function watchDisks(
  broker: Broker,
  { node, prepared, halted }: Pick<NodeParts, "node" | "prepared" | "halted">,
  untilOffline: UntilOffline = allOffline,
): void {
  const { logs } = prepared.opened;
  for (const log of logs) void untilOffline([log]).then(() => broker.diskFailed());
  void untilOffline(logs).then(() => {
    const paths = node.logDirs.map((path) => `"${path}"`).join(", ");
    halted(new Fault("disk", `All log directories have failed: ${paths}; check their disks`));
  });
}

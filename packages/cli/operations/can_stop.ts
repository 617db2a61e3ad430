// odradek health --can-stop: whether a node can stop without an outage.

import { canStop, type StopOptions } from "@odradek/operations/health/can_stop";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import { isKnownNode } from "@odradek/operations/snapshot/snapshot";
import { Failure } from "../failure.ts";
import { connection } from "../flags/connection.ts";
import type { Terminal } from "../terminal.ts";
import { withActivity } from "./operation_display.ts";
import { warnOfUnknown } from "./unknown.ts";

/** Throws Failure if the node cannot stop. */
export async function checkCanStop(
  id: number,
  flags: StopOptions & { readonly json?: boolean },
  terminal: Terminal,
): Promise<void> {
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  const snapshot = await withActivity(terminal, "reading the partitions", () =>
    readSnapshot(cluster, { withSizes: false }),
  );
  if (snapshot.quorum !== null && !isKnownNode(snapshot, id)) {
    throw new Failure(`There is no node ${id}: odradek quorum describe --status lists the nodes`);
  }
  const verdict = canStop(snapshot, id, flags);
  const { unknown = [] } = snapshot;
  if (flags.json === true) terminal.print(JSON.stringify({ node: id, ...verdict, unknown }));
  if (verdict.canStop) {
    warnOfUnknown(unknown, terminal);
    if (flags.json !== true) terminal.print(`Node ${id} can stop.`);
    return;
  }
  const reasons = verdict.reasons.map(({ message }) => `  ${message}`);
  const isOnlyUnknown = verdict.reasons.every(({ kind }) => kind === "unknown");
  const hint = isOnlyUnknown ? ["Use --allow-unknown to check only what is known."] : [];
  throw new Failure([`Node ${id} cannot stop:`, ...reasons, ...hint], { to: "stdout" });
}

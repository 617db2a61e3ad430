// reassign-partitions --execute: replicas go where a file says. Brokers copy them on, whether
// anybody waits for it or not.

import { type Admin, BrokerRefused } from "@odradek/client";
import { Failure } from "../failure.ts";
import { printJson } from "../json_output.ts";
import { failed, partitionsOf, withLogDirs } from "./current.ts";
import { directoryMoves, moveDirectories } from "./directory_moves.ts";
import type { ReassignContext } from "./flags.ts";
import {
  byName,
  nameOf,
  type PlacedPartition,
  type Placement,
  placementsJson,
  readPlacements,
} from "./placement.ts";
import { copyingOf, setDirectoryThrottle, setThrottles } from "./throttles.ts";
import { checkBrokers, requiredToExecute } from "./unresponsive.ts";
import { untilMoved } from "./until_moved.ts";
import { refuseOthers, verdictOn } from "./verify.ts";

const IS_MOVING =
  "Cannot execute because there is an existing partition assignment.  Use --additional to " +
  "override this and create a new partition assignment in addition to the existing one. The " +
  "--additional flag can also be used to change the throttle by resubmitting the current " +
  "reassignment.";

export async function execute(context: ReassignContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const placements = await readPlacements(flags.reassignmentJsonFile ?? "", terminal);
  placements.sort(byName);
  const moving = await admin.listReassignments("all");
  if (flags.additional !== true && moving.length > 0) {
    throw new Failure(IS_MOVING, { to: "stdout" });
  }
  const assigned = await currentOf(admin, placements);
  await checkBrokers(context, requiredToExecute(assigned, placements));
  const before = await withLogDirs(context, assigned);
  const current = placementsJson(before);
  if (flags.json !== true) {
    terminal.print([terminal.paint("title", "Current partition replica assignment"), ""]);
    await printJson(terminal, current);
    terminal.print("");
    terminal.print("Save this to use as the --reassignment-json-file option during rollback");
  }
  await setThrottles(context, copyingOf({ wanted: placements, current: before, moving }));
  await setDirectoryThrottle(context, directoryMoves(placements));
  await start(admin, placements, flags.disallowReplicationFactorChange !== true);
  const names = placements.map(nameOf);
  if (flags.json !== true) {
    const what = `partition reassignment${names.length === 1 ? "" : "s"}`;
    terminal.print(`Successfully started ${what} for ${names.join(",")}`);
  }
  await moveDirectories(context, directoryMoves(placements), before);
  const started = placements.map(({ topic, partition, replicas }) => ({
    topic,
    partition,
    replicas,
  }));
  if (flags.wait !== true) {
    if (flags.json === true) await printJson(terminal, { current, started });
    return;
  }
  await untilMoved(context, placements);
  const verdict = await verdictOn(context, placements);
  if (flags.json === true) await printJson(terminal, { current, started, ...verdict });
  refuseOthers(verdict);
}

/** Throws Failure if a broker or a partition does not exist. */
async function currentOf(
  admin: Admin,
  placements: readonly Placement[],
): Promise<PlacedPartition[]> {
  const { nodes } = await admin.describeCluster();
  const known = new Set(nodes.map(({ id }) => id));
  const unknown = placements.flatMap(({ replicas }) => replicas).find((id) => !known.has(id));
  if (unknown !== undefined) throw failed(`Unknown broker id ${unknown}`);
  const wanted = new Set(placements.map(nameOf));
  const found = (await partitionsOf(admin, placements.map(({ topic }) => topic)))
    .filter((one) => wanted.has(nameOf(one)));
  const names = new Set(found.map(nameOf));
  const missing = [...wanted].filter((name) => !names.has(name));
  if (missing.length > 0) throw failed(`Unable to find partition: ${missing.join(", ")}`);
  return found;
}

async function start(
  admin: Admin,
  placements: readonly Placement[],
  mayChangeCount: boolean,
): Promise<void> {
  const outcomes = await admin.alterReassignments(placements, { mayChangeCount });
  refuse("Error reassigning partition(s):", outcomes);
}

/** Failure with a line for each that is refused. */
export function refuse(
  head: string,
  outcomes: ReadonlyMap<Pick<Placement, "topic" | "partition">, true | BrokerRefused>,
): void {
  const lines = [...outcomes].flatMap(([which, outcome]) =>
    outcome instanceof BrokerRefused ? [`${nameOf(which)}: ${outcome.message}`] : []
  );
  if (lines.length > 0) throw new Failure([head, ...lines], { to: "stdout" });
}

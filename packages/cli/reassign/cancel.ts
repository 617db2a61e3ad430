// reassign-partitions --cancel: partitions go back to the replicas that they had.

import { directoryMoves, directoryStates, moveDirectories } from "./directory_moves.ts";
import { refuse } from "./execute.ts";
import type { ReassignContext } from "./flags.ts";
import { byName, nameOf, readPlacements } from "./placement.ts";
import { clearThrottles } from "./throttles.ts";
import { checkBrokers, requiredToCancel } from "./unresponsive.ts";

export async function cancel(context: ReassignContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const placements = await readPlacements(flags.reassignmentJsonFile ?? "", terminal);
  const moves = (await admin.listReassignments(placements)).sort(byName);
  await checkBrokers(context, requiredToCancel(moves));
  const active = moves.map(({ topic, partition }) => ({ topic, partition, replicas: null }));
  const isOne = active.length === 1;
  if (active.length > 0) {
    const outcomes = await admin.alterReassignments(active);
    refuse(`Error cancelling partition reassignment${isOne ? "" : "s"} for:`, outcomes);
  }
  if (flags.json === true) {
    const cancelled = active.map(({ topic, partition }) => ({ topic, partition }));
    terminal.print(JSON.stringify({ cancelled }));
  } else if (active.length === 0) {
    terminal.print("None of the specified partition reassignments are active.");
  } else {
    const what = `partition reassignment${isOne ? "" : "s"}`;
    terminal.print(`Successfully cancelled ${what} for: ${active.map(nameOf).join(",")}`);
  }
  // Back to where they are copied from.
  const back = (await directoryStates(context, directoryMoves(placements)))
    .flatMap(({ future, current, ...move }) =>
      future === undefined || current === undefined ? [] : [{ ...move, path: current }]
    );
  if (back.length > 0) await moveDirectories(context, back);
  else if (flags.json !== true) {
    terminal.print("None of the specified partition moves are active.");
  }
  await clearThrottles(context, placements);
}

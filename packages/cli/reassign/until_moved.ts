// Waits until partitions have moved, and shows how much of them has been copied.

import { sleep, systemClock } from "@odradek/base";
import type { Reassignment } from "@odradek/client";
import { ProgressLine } from "../progress.ts";
import { Silence } from "../silence.ts";
import { directoryMoves, directoryStates } from "./directory_moves.ts";
import type { ReassignContext } from "./flags.ts";
import { nameOf, type Placement, type PlacedPartition } from "./placement.ts";
import { liveBrokers } from "./unresponsive.ts";

const LOOK_MS = 1000;

/** Waits for the reassignments, and then for the moves between log directories. */
export async function untilMoved(
  context: ReassignContext,
  placements: readonly Placement[],
): Promise<void> {
  await untilReassigned(context, placements);
  const moves = directoryMoves(placements);
  while ((await directoryStates(context, moves)).some(({ future }) => future !== undefined)) {
    await sleep(systemClock, LOOK_MS);
  }
}

async function untilReassigned(
  context: ReassignContext,
  partitions: readonly PlacedPartition[],
): Promise<void> {
  const { admin, terminal } = context;
  let moves = await admin.listReassignments(partitions);
  if (moves.length === 0) return;
  const copies = await copiesOf(context, moves);
  const total = copies.reduce((sum, { bytes }) => sum + bytes, 0);
  using progress = new ProgressLine(terminal, { unit: "bytes", total });
  const count = `${moves.length} partition${moves.length === 1 ? "" : "s"}`;
  const notice = `Waiting for ${count} to move; Ctrl-C does not cancel the reassignment`;
  using _ = new Silence(terminal, () => notice);
  while (moves.length > 0) {
    await sleep(systemClock, LOOK_MS);
    moves = await admin.listReassignments(partitions);
    // Where somebody sees it.
    if (terminal.seesStatus) progress.reach(copiedBytes(copies, await copiesOf(context, moves)));
  }
}

/** A replica that comes to a broker. */
interface Copy {
  readonly name: string;
  readonly node: number;
  /** How large the largest replica is. */
  readonly bytes: number;
  readonly copiedBytes: number;
}

async function copiesOf(context: ReassignContext, moves: readonly Reassignment[]): Promise<Copy[]> {
  const sizes = new Map<string, number>();
  const live = await liveBrokers(context);
  const ids = new Set(moves.flatMap(({ replicas }) => replicas));
  await Promise.all(live.filter((id) => ids.has(id)).map(async (id) => {
    for (const { replicas } of await context.admin.describeLogDirs(id)) {
      for (const one of replicas) sizes.set(`${id} ${nameOf(one)}`, one.sizeBytes);
    }
  }));
  return moves.flatMap((move) => {
    const name = nameOf(move);
    const sizeOn = (id: number): number => sizes.get(`${id} ${name}`) ?? 0;
    const bytes = Math.max(0, ...move.replicas.map(sizeOn));
    return move.adding.map((node) => ({ name, node, bytes, copiedBytes: sizeOn(node) }));
  });
}

/** What is not on its way any more has been copied whole. */
function copiedBytes(all: readonly Copy[], left: readonly Copy[]): number {
  const byName = new Map(left.map((one) => [`${one.node} ${one.name}`, one]));
  return all.reduce((sum, { name, node, bytes }) => {
    const copied = byName.get(`${node} ${name}`)?.copiedBytes ?? bytes;
    return sum + Math.min(bytes, copied);
  }, 0);
}

// reassign-partitions --verify: how far a reassignment is.

import { type Admin, unwrap } from "@odradek/client";
import { Failure } from "../failure.ts";
import { printJson } from "../json_output.ts";
import { isMissingTopic } from "../topics/missing.ts";
import {
  directoryMoves,
  type DirectoryState,
  directoryStates,
  directoryText,
} from "./directory_moves.ts";
import type { ReassignContext } from "./flags.ts";
import { byName, nameOf, type Placement, readPlacements } from "./placement.ts";
import { clearThrottles } from "./throttles.ts";
import { checkBrokers } from "./unresponsive.ts";
import { untilMoved } from "./until_moved.ts";

export interface MoveState {
  readonly topic: string;
  readonly partition: number;
  readonly state: "completed" | "in progress" | "not active";
  /** Those that it has; none: there is no such partition. */
  readonly replicas: readonly number[];
  readonly wanted: readonly number[];
}

export async function verify(context: ReassignContext): Promise<void> {
  const { flags } = context;
  const placements = await readPlacements(flags.reassignmentJsonFile ?? "", context.terminal);
  await checkBrokers(context);
  if (flags.wait === true) await untilMoved(context, placements);
  const verdict = await verdictOn(context, placements);
  if (flags.json === true) await printJson(context.terminal, verdict);
  if (flags.wait === true) refuseOthers(verdict);
}

export interface Verdict {
  readonly partitions: readonly MoveState[];
  readonly directories: readonly DirectoryState[];
}

/** Shown, unless it is to be a document. When nothing moves any more, throttles are cleared. */
export async function verdictOn(
  context: ReassignContext,
  placements: readonly Placement[],
): Promise<Verdict> {
  const { admin, flags, terminal } = context;
  const moving = await admin.listReassignments("all");
  const partitions = await statesOf(admin, placements, new Set(moving.map(nameOf)));
  const directories = await directoryStates(context, directoryMoves(placements));
  if (flags.json !== true) {
    terminal.print(terminal.paint("title", "Status of partition reassignment:"));
    for (const one of partitions) terminal.print(stateText(one));
    terminal.print(directories.map(directoryText));
  }
  const isCopying = directories.some(({ future }) => future !== undefined);
  if (moving.length === 0 && !isCopying) await clearThrottles(context, placements);
  return { partitions, directories };
}

/** Failure for partitions that are not where they were to go. */
export function refuseOthers({ partitions }: Verdict): void {
  const others = partitions.filter(({ state }) => state !== "completed");
  if (others.length === 0) return;
  throw new Failure(
    `These partitions do not have their target replicas: ${others.map(nameOf).join(",")}`,
  );
}

async function statesOf(
  admin: Admin,
  placements: readonly Placement[],
  moving: ReadonlySet<string>,
): Promise<MoveState[]> {
  const topics = await admin.describeTopics([...new Set(placements.map(({ topic }) => topic))]);
  return placements.toSorted(byName).map(({ topic, partition, replicas: wanted }) => {
    const outcome = topics.get(topic);
    const partitions = isMissingTopic(outcome) ? [] : unwrap(outcome).partitions;
    const replicas = partitions[partition]?.replicas ?? [];
    const isThere = replicas.join() === wanted.join();
    const state = moving.has(nameOf({ topic, partition }))
      ? "in progress"
      : isThere
      ? "completed"
      : "not active";
    return { topic, partition, state, replicas, wanted };
  });
}

function stateText(one: MoveState): string {
  const name = nameOf(one);
  switch (one.state) {
    case "completed":
      return `Reassignment of partition ${name} is completed.`;
    case "in progress":
      return `Reassignment of partition ${name} is still in progress.`;
    case "not active":
      return `There is no active reassignment of partition ${name}, but replica set is ` +
        `${one.replicas.join(",")} rather than ${one.wanted.join(",")}.`;
  }
}

// Replicas that are to lie in a certain directory of their broker: `log_dirs` of a reassignment.

import { sleep, systemClock } from "@odradek/base";
import { BrokerRefused, type ReplicaMove } from "@odradek/client";
import { failed } from "./current.ts";
import type { ReassignContext } from "./flags.ts";
import { ANY, nameOf, type Placement } from "./placement.ts";
import { liveBrokers } from "./unresponsive.ts";

/** By broker, then by name. */
export function directoryMoves(placements: readonly Placement[]): ReplicaMove[] {
  return placements.flatMap(({ topic, partition, replicas, logDirs }) =>
    replicas.map((node, i) => ({ topic, partition, node, path: logDirs[i] ?? ANY }))
  ).filter(({ path }) => path !== ANY).sort((a, b) =>
    a.node - b.node || (a.topic < b.topic ? -1 : a.topic > b.topic ? 1 : a.partition - b.partition)
  );
}

export interface DirectoryState extends ReplicaMove {
  /** Undefined: the broker does not have it, or cannot be asked. */
  readonly current: string | undefined;
  /** Where it is being copied to; undefined: nowhere. */
  readonly future: string | undefined;
}

export async function directoryStates(
  context: ReassignContext,
  moves: readonly ReplicaMove[],
): Promise<DirectoryState[]> {
  if (moves.length === 0) return [];
  const live = await liveBrokers(context);
  const paths = new Map<string, string>();
  const key = (node: number, name: string, isFuture: boolean) => `${node} ${name} ${isFuture}`;
  for (const id of live.filter((node) => moves.some((move) => move.node === node))) {
    for (const { path, replicas } of await context.admin.describeLogDirs(id)) {
      for (const one of replicas) paths.set(key(id, nameOf(one), one.isFuture), path);
    }
  }
  return moves.map((move) => ({
    ...move,
    current: paths.get(key(move.node, nameOf(move), false)),
    future: paths.get(key(move.node, nameOf(move), true)),
  }));
}

export function directoryText(state: DirectoryState): string {
  const { node, path, current, future } = state;
  const name = nameOf(state);
  if (current === undefined) {
    return `Partition ${name} cannot be found in any live log directory on broker ${node}.`;
  }
  if (future === path) return `Reassignment of replica ${name}-${node} is still in progress.`;
  const which = `Partition ${name} on broker ${node}`;
  if (future !== undefined) {
    return `${which} is being moved to log dir ${future} instead of ${path}.`;
  }
  return current === path
    ? `Reassignment of replica ${name}-${node} completed successfully.`
    : `${which} is not being moved from log dir ${current} to ${path}.`;
}

const TIMEOUT_MS = 10_000;
const AGAIN_MS = 100;

/**
 * Starts the moves, and waits up to the timeout for replicas that their broker does not have yet.
 * `before` is the previous assignment. A replica that is new to its broker may end up
 * in another directory, which causes only a warning. Only real moves are reported as started.
 */
export async function moveDirectories(
  { admin, flags, terminal }: Pick<ReassignContext, "admin" | "flags" | "terminal">,
  moves: readonly ReplicaMove[],
  before?: readonly Placement[],
): Promise<void> {
  const previous = new Map(before?.flatMap((one) =>
    one.replicas.map((node, i) => [`${nameOf(one)} ${node}`, one.logDirs[i] ?? ANY] as const)
  ));
  const deadlineMs = systemClock.monotonic() + (flags.timeout ?? TIMEOUT_MS);
  let left = moves;
  while (left.length > 0) {
    const outcomes = await admin.alterReplicaLogDirs(left);
    for (const [move, outcome] of outcomes) {
      const { path, node } = move;
      const previousPath = previous.get(`${nameOf(move)} ${node}`);
      const isNew = before !== undefined && previousPath === undefined;
      if (outcome === true) {
        if (isNew || previousPath === path) continue;
        const what = `Successfully started moving log directory to ${path} for replica`;
        if (flags.json !== true) terminal.print(`${what} ${nameOf(move)} with broker ${node}`);
      } else if (!outcome.isRetriable && isNew) {
        const what = `Broker ${node} chose a log directory other than ${path}`;
        terminal.remark(`${what} for ${nameOf(move)}`, "warning");
      } else if (!outcome.isRetriable) {
        throw failed(`Failed to alter dir for ${nameOf(move)}-${node}: ${outcome.message}`);
      }
    }
    left = left.filter((move) => {
      const outcome = outcomes.get(move);
      return outcome instanceof BrokerRefused && outcome.isRetriable;
    });
    if (left.length === 0) return;
    if (systemClock.monotonic() >= deadlineMs) {
      const names = left.map((move) => `${nameOf(move)}-${move.node}`).join(",");
      const what = `log directory move${left.length === 1 ? "" : "s"}`;
      throw failed(`Timed out before ${what} could be started for: ${names}`);
    }
    await sleep(systemClock, AGAIN_MS);
  }
}

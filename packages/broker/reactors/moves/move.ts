// Moves partitions from one reactor to another. Only reactor 0 calls this, one move at a time.
//
// | step    | on             | afterwards                                                       |
// |---------|----------------|------------------------------------------------------------------|
// | movable | the owner      | unhealthy partitions and those in a long job are left out        |
// | hold    | every reactor  | no write to the partitions is in transit, and none is sent       |
// | drain   | the owner      | each write has its response, and a leader's log is committed     |
// | acquire | the next owner | it has the state of the partitions, and the old owner has none   |
// | finish  | every reactor  | its table names the owner, which gets the held writes in order   |
//
// So writes keep their order, and no log ever has two writers. A partition that does not drain in
// time stays where it is. Once `acquire` has begun there is no timeout, because only its result
// says who owns the partitions.

import { type Clock, sleep } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import type { OwnerChange } from "../ownership.ts";
import type { Move, MoveService } from "./service.ts";

export interface MoveOptions {
  /** The service of all reactors. */
  readonly moves: MoveService;
  /** The number of reactors. */
  readonly count: number;
  readonly clock: Clock;
}

/** The longest wait for all reactors to hold their writes, and then for the owner to drain. */
const HOLD_MS_MAX = 500;
const DRAIN_MS_MAX = 200;
/** Reactors apply a metadata change at slightly different times. */
const ACQUIRE_ATTEMPTS_MAX = 5;
const ACQUIRE_BACKOFF_MS = 2;

/** Returns the number of partitions that have moved. */
export async function movePartitions(wanted: Move, options: MoveOptions): Promise<number> {
  const { moves, count, clock } = options;
  const partitions = await moves.movable({ thread: wanted.from }, wanted);
  if (partitions.length === 0) return 0;
  const move = { ...wanted, partitions };
  const reactors = Array.from({ length: count }, (_, thread) => ({ thread }));
  const holds = reactors.map((reactor) => moves.hold(reactor, move));
  let change: OwnerChange | undefined;
  if (await allInTime(holds, clock)) {
    await moves.drain({ thread: move.from }, move, DRAIN_MS_MAX);
    change = await acquire(move, options);
  }
  await Promise.all(reactors.map((reactor) => moves.finish(reactor, change)));
  return change?.partitions.length ?? 0;
}

async function allInTime(holds: readonly Promise<boolean>[], clock: Clock): Promise<boolean> {
  const results = await withTimeout(Promise.all(holds), { clock, timeoutMs: HOLD_MS_MAX });
  return results?.every((isHeld) => isHeld) ?? false;
}

async function acquire(
  move: Move,
  { moves, clock }: MoveOptions,
): Promise<OwnerChange | undefined> {
  for (let attempt = 1; ; attempt++) {
    const change = await moves.acquire({ thread: move.to }, move);
    if (change !== undefined || attempt === ACQUIRE_ATTEMPTS_MAX) return change;
    await sleep(clock, ACQUIRE_BACKOFF_MS);
  }
}

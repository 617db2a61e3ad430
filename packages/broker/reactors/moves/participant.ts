// One reactor's part in moves of partitions. `move.ts` describes the steps.

import { type Clock, type PartitionRef, sleep } from "@odradek/base";
import { internalTopic } from "../../cluster/internal_topics/definitions.ts";
import type { MetadataFeed } from "../../cluster/metadata_feed.ts";
import type { PartitionHandover } from "../../partitions/opening/handover.ts";
import type { Replica } from "../../replica/replica.ts";
import type { DataPlane } from "../data_plane.ts";
import type { ReactorServices } from "../link/calls.ts";
import type { OwnerChange, Ownership } from "../ownership.ts";
import type { PartitionRouter } from "./partition_router.ts";
import type { Move, MoveService, ReactorAddress } from "./service.ts";

export interface ParticipantOptions {
  readonly ownership: Ownership;
  readonly router: () => PartitionRouter;
  readonly data: DataPlane;
  readonly metadata: MetadataFeed;
  /** By number; this reactor's own entry is undefined. */
  readonly neighbours: readonly (ReactorServices | undefined)[];
  readonly clock: Clock;
}

const DRAIN_POLL_MS = 1;
const GAP_WAIT_MS_MAX = 20;
const SAMPLE_MS = 500;
/** A record costs about as much CPU time as this many bytes. */
const RECORD_BYTES = 100;

export class MoveParticipant implements MoveService {
  readonly #options: ParticipantOptions;

  constructor(options: ParticipantOptions) {
    this.#options = options;
  }

  async busiest(_: ReactorAddress, share: number): Promise<readonly PartitionRef[]> {
    const { data, clock } = this.#options;
    const sizeOf = ({ log }: Replica): number => log.sizeBytes + RECORD_BYTES * log.endOffset;
    const before = new Map([...data.partitions.all()].map((one) => [one, sizeOf(one)]));
    await sleep(clock, SAMPLE_MS);
    const weighted = [...before]
      .filter(([partition]) => internalTopic(partition.topic) === undefined)
      .map(([partition, size]) => ({ ...refOf(partition), weight: sizeOf(partition) - size }));
    return pickShare(weighted, share).map(refOf);
  }

  async movable(_: ReactorAddress, move: Move): Promise<readonly PartitionRef[]> {
    return this.#movable(move).map(refOf);
  }

  async hold(_: ReactorAddress, move: Move): Promise<boolean> {
    const { router, neighbours } = this.#options;
    router().hold(move.partitions);
    const owner = neighbours[move.from]?.partitions;
    if (owner === undefined) return true;
    // Calls start in the order of their way (`link/link.ts`), so an empty one flushes each way.
    const appended = owner.append([], { timeoutMs: 0 });
    // A ring that is too far behind rejects appends without sending them.
    if (!(appended instanceof Promise)) return false;
    await Promise.all([appended, owner.located([])]);
    return true;
  }

  async drain(_: ReactorAddress, move: Move, timeoutMs: number): Promise<void> {
    const { data, clock } = this.#options;
    const deadlineMs = clock.monotonic() + timeoutMs;
    await data.service.written();
    // Nothing holds back the appends of a follower, so `release` waits for a gap between them.
    const isBusy = (one: Replica): boolean => one.isLeader && !one.isQuiescent;
    while (this.#movable(move).some(isBusy) && clock.monotonic() < deadlineMs) {
      await sleep(clock, DRAIN_POLL_MS);
    }
  }

  async acquire(_: ReactorAddress, move: Move): Promise<OwnerChange | undefined> {
    const { metadata, neighbours, ownership, data } = this.#options;
    const { moves } = neighbours[move.from] as ReactorServices;
    // A partition in transit has no owner that would follow a leader change or a deletion. Neither
    // reactor skips one if both are at the same offset, and this one stays there until it owns it.
    return await metadata.whilePaused(async (metadataEnd) => {
      const released = await moves.release({ thread: move.from }, move, metadataEnd);
      if (released === undefined) return undefined;
      const partitions = released.map(refOf);
      const change = { partitions, owner: move.to, metadataEnd };
      ownership.assign(change);
      for (const one of released) data.partitions.adopt(one);
      return change;
    });
  }

  async release(
    _: ReactorAddress,
    move: Move,
    metadataEnd: number,
  ): Promise<readonly PartitionHandover[] | undefined> {
    const { metadata, ownership, data, clock } = this.#options;
    // An append that this turn has committed still checks that its partition leads.
    await new Promise<void>((resolve) => clock.soon(resolve));
    // Followers under load, and partitions with readers on disk, are quiescent only now and then.
    const deadlineMs = clock.monotonic() + GAP_WAIT_MS_MAX;
    const isBusy = (one: Replica): boolean => !one.isQuiescent;
    while (metadata.isSettledAt(metadataEnd) && clock.monotonic() < deadlineMs) {
      if (!this.#movable(move).some(isBusy)) break;
      await sleep(clock, DRAIN_POLL_MS);
    }
    if (!metadata.isSettledAt(metadataEnd)) return undefined;
    const quiescent = this.#movable(move).filter((one) => one.isQuiescent);
    const released = quiescent.flatMap((partition) => data.partitions.release(partition) ?? []);
    const partitions = released.map(refOf);
    ownership.assign({ partitions, owner: move.to, metadataEnd });
    return released;
  }

  async finish(_: ReactorAddress, change: OwnerChange | undefined): Promise<void> {
    const { ownership, router, data } = this.#options;
    if (change !== undefined) ownership.assign(change);
    data.partitions.closeReleased();
    router().resume();
  }

  #movable({ partitions }: Move): Replica[] {
    const { data } = this.#options;
    return partitions
      .flatMap(({ topicId, partition }) => data.partitions.get(topicId, partition) ?? [])
      .filter((partition) => data.partitions.isMovable(partition));
  }
}

function refOf({ topicId, partition }: PartitionRef): PartitionRef {
  return { topicId, partition };
}

/**
 * Picks the heaviest items that together have about `share` of the total weight. An item that
 * dominates the total is never picked: moving it would only saturate another reactor.
 */
export function pickShare<T extends { readonly weight: number }>(
  items: readonly T[],
  share: number,
): T[] {
  const active = items.filter(({ weight }) => weight > 0).sort((a, b) => b.weight - a.weight);
  let left = share * active.reduce((sum, { weight }) => sum + weight, 0);
  return active.filter(({ weight }) => {
    if (0.75 * weight > left) return false;
    left -= weight;
    return true;
  });
}

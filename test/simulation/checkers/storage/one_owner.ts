// A replica is open on at most one reactor of its node, and a move does not lower its offsets.

import { idKeyOf } from "@odradek/base";
import { TieredReplica } from "@odradek/broker/features/tiering/tiered_replica";
import type { Replica } from "@odradek/broker/replica/replica";
import type { Coverage } from "../../cluster/coverage.ts";
import { UNCLEAN_TOPIC } from "../../cluster/tiering/settings.ts";
import type { World } from "../../world/world.ts";

const NAME = "one_owner";

/** Checks one process of a node. */
export class OneOwner {
  readonly #world: World;
  readonly #coverage: Coverage;
  /** By `idKeyOf`: replicas that were released and have not been seen on their next reactor. */
  readonly #inTransit = new Map<string, Replica>();
  readonly #rebuilding = new WeakSet<Replica>();

  constructor(world: World, coverage: Coverage) {
    this.#world = world;
    this.#coverage = coverage;
  }

  released(partition: Replica, wasLeader: boolean): void {
    const { log } = partition;
    this.#inTransit.set(idKeyOf(partition), partition);
    const count = (what: "leaders" | "followers" | "open transactions" | "unsynced logs"): void =>
      this.#coverage.count(`${what} moved between reactors`);
    count(wasLeader ? "leaders" : "followers");
    if (log.producers.oldestOpenOffset !== undefined) count("open transactions");
    if (log.recoveryPoint < log.endOffset) count("unsynced logs");
  }

  /** `partitions`: those of all reactors. */
  check(node: string, partitions: readonly Replica[]): void {
    const keys = partitions.map(idKeyOf);
    const isUnique = new Set(keys).size === keys.length;
    this.#world.expect(isUnique, NAME, () => `${node} has a replica on two reactors`);
    for (const now of partitions) {
      // A rebuild empties the log for a moment, so the comparison waits for its end.
      if (this.#isRebuilding(now)) continue;
      const before = this.#inTransit.get(idKeyOf(now));
      this.#inTransit.delete(idKeyOf(now));
      // A new leader may have truncated the log since.
      if (before?.leaderEpoch !== now.leaderEpoch) continue;
      // After an unclean election, a follower can also move before it truncates.
      const mayDiverge = !now.isLeader && before.log.epochs.latest < now.leaderEpoch;
      if (mayDiverge && now.topic === UNCLEAN_TOPIC) continue;
      for (const offset of ["highWatermark", "lastStableOffset"] as const) {
        this.#world.expect(now[offset] >= before[offset], NAME, () => {
          const change = `its ${offset} from ${before[offset]} to ${now[offset]}`;
          return `${now.topic}-${now.partition} on ${node}: a move has lowered ${change}`;
        });
      }
    }
  }

  /**
   * On a hung disk, a rebuild can outlast its tiering id. It holds the write queue until it ends.
   */
  #isRebuilding(replica: Replica): boolean {
    const { tiering } = replica;
    if (tiering instanceof TieredReplica && tiering.follower?.isRebuilding)
      this.#rebuilding.add(replica);
    else if (!replica.isWriteWaiting) this.#rebuilding.delete(replica);
    return this.#rebuilding.has(replica);
  }
}

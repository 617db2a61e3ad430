// Replicates the partitions of one reactor. Those that other brokers lead are copied, by a fetcher
// for each such broker. For those that this broker leads, the in-sync replicas are kept up to date.
//
// A fetcher waits for all records of a response to be durable, so large responses would delay the
// producers of every other partition. Two kinds of replicas therefore have fetchers of their own:
// those that a reassignment adds, until they are in sync, and those with bulk traffic.

import type { Address, Fault, NodeId, PartitionRef, Random, Timer } from "@odradek/base";
import { type BrokerImage, isActive, isOnDisk, type PartitionImage } from "@odradek/metadata";
import { setupLimits } from "@odradek/metadata/configs/mod";
import { limitedTransport, type UsageTable } from "@odradek/network";
import type { ReplicaFeature } from "../replica/feature.ts";
import type { ReplicaCluster } from "../replica/isr/replica_cluster.ts";
import type { Replica } from "../replica/replica.ts";
import { FetchSession } from "./fetch_session.ts";
import { type FetcherKind, ReplicaFetcher } from "./fetcher.ts";
import { FetcherMemory } from "./fetcher_memory.ts";
import { InSyncChanges, type InSyncChangesOptions } from "./in_sync_changes.ts";
import type { LeaderOptions } from "./leader.ts";
import type { FollowerWatch } from "./partition_answers.ts";
import { Throttle } from "../replica/throttle.ts";

export interface ReplicationOptions extends LeaderOptions, InSyncChangesOptions {
  readonly random: Random;
  /** Default: unlimited. */
  readonly memory?: FetcherMemory | undefined;
  /** What throttled replication has used, on all reactors of this node. */
  readonly usage: UsageTable;
  /** The name of the listener that brokers use among each other. */
  readonly listener: string | undefined;
  /** Finds a broker in the newest metadata. */
  readonly broker: (id: NodeId) => BrokerImage | undefined;
  /** Whether a reassignment adds this broker's replica. */
  readonly isBeingAdded: (partition: PartitionRef) => boolean;
  readonly partitions: () => Iterable<Replica>;
  readonly failed: (partition: Replica, fault: Fault) => void;
  readonly watch?: FollowerWatch | undefined;
  readonly tell: (line: string) => void;
}

/** A fetcher for one leader, if it has partitions, and its session, which outlasts it. */
interface FetcherSlot {
  fetcher: ReplicaFetcher | undefined;
  readonly session: FetchSession;
}

/** A partition returns to the regular fetcher after this time without bulk traffic. */
export const BULK_IDLE_MS = 60_000;
/** The fetchers' relative shares of the memory for responses. */
const WEIGHTS: Readonly<Record<FetcherKind, number>> = { regular: 1, "initial copy": 1, bulk: 3 };

export class Replication implements ReplicaFeature {
  readonly cluster: ReplicaCluster;
  /** Limits what followers fetch from this broker. */
  readonly leaderThrottle: Throttle;
  readonly #followerThrottle: Throttle;
  readonly #options: ReplicationOptions;
  readonly #memory: FetcherMemory;
  /** By leader and kind. */
  readonly #slots = new Map<string, FetcherSlot>();
  /** When each partition of a bulk fetcher last had bulk traffic, in monotonic ms. */
  readonly #bulkMs = new Map<Replica, number>();
  readonly #followed = new Map<Replica, ReplicaFetcher>();
  readonly #ending = new Set<Promise<void>>();
  readonly #changes: InSyncChanges;
  #check: Timer | undefined;
  #totalWeight = 0;
  #isStopped = false;

  constructor(options: ReplicationOptions) {
    const { clock, random, memory = new FetcherMemory(clock) } = options;
    const limits = setupLimits(options.config());
    const transport = limitedTransport(options.transport, { clock, random, limits });
    this.#memory = memory;
    this.#options = { ...options, transport, spares: memory.spares };
    this.#changes = new InSyncChanges(options);
    this.leaderThrottle = new Throttle({ ...options, side: "leader" });
    this.#followerThrottle = new Throttle({ ...options, side: "follower" });
    this.cluster = {
      brokerEpoch: options.brokerEpoch,
      lagMsMax: () => this.#lagMsMax(),
      isEligible: (partition, id, epoch) => this.#isEligible(partition, id, epoch),
      isPast: (id, epoch) => epoch >= 0 && epoch < (options.broker(id)?.epoch ?? -1),
      isNear: (id, { rack, listener }) => {
        const broker = options.broker(id);
        return broker?.rack === rack && broker.endpoints.some(({ name }) => name === listener);
      },
      inSyncDiffers: (ref) => this.#changes.add(ref),
      readersCame: (ref) => this.#readersCame(ref),
    };
    this.#planCheck();
  }

  /** As `InSyncChanges.counts`. */
  get inSyncCounts(): InSyncChanges["counts"] {
    return this.#changes.counts;
  }

  /** Assigns a follower to the fetcher for its leader. */
  roleChanged(partition: Replica): void {
    const isFollower = partition.isFollowerIn(partition.leaderEpoch);
    const leader = isFollower ? partition.leaderId as NodeId : undefined;
    const known = this.#followed.get(partition);
    if (leader === undefined) this.#bulkMs.delete(partition);
    const kind = this.#kindOf(partition);
    if (known !== undefined && (known.leader !== leader || known.kind !== kind)) {
      this.#followed.delete(partition);
      known.forget(partition);
      if (known.isIdle) this.#end(known);
    }
    if (leader === undefined || this.#isStopped) return;
    const fetcher = this.#fetcherOf(leader, kind);
    this.#followed.set(partition, fetcher);
    fetcher.follow(partition);
  }

  /** Resolves when no fetcher writes to a log any more. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#check?.cancel();
    this.#changes.stop();
    for (const fetcher of new Set(this.#followed.values())) this.#end(fetcher);
    await Promise.all(this.#ending);
  }

  #readersCame(ref: PartitionRef): void {
    const partition = this.#options.partition(ref);
    if (partition !== undefined) this.#followed.get(partition)?.tell(ref);
  }

  #kindOf(partition: Replica): FetcherKind {
    if (!partition.isInSync && this.#options.isBeingAdded(partition)) return "initial copy";
    return this.#bulkMs.has(partition) ? "bulk" : "regular";
  }

  #fetchedBulk(partition: Replica): void {
    const kind = this.#followed.get(partition)?.kind;
    // Replicas that catch up stay: each move would interrupt the bulk fetcher, and they are many.
    const moves = kind === "regular" && partition.isInSync;
    if (moves || kind === "bulk") this.#bulkMs.set(partition, this.#options.clock.monotonic());
    if (moves) this.roleChanged(partition);
  }

  #endIdleBulk(): void {
    const nowMs = this.#options.clock.monotonic();
    for (const [partition, lastMs] of this.#bulkMs) {
      if (nowMs - lastMs < BULK_IDLE_MS) continue;
      this.#bulkMs.delete(partition);
      this.roleChanged(partition);
    }
  }

  #fetcherOf(leader: NodeId, kind: FetcherKind): ReplicaFetcher {
    const slot = this.#slotOf({ leader, kind });
    if (slot.fetcher === undefined) this.#totalWeight += WEIGHTS[kind];
    return (slot.fetcher ??= new ReplicaFetcher({
      ...this.#options,
      leader,
      kind,
      responseBytesMax: () => this.#memory.responseBytesMax(this.#totalWeight / WEIGHTS[kind]),
      fetchedBulk: (partition) => this.#fetchedBulk(partition),
      session: slot.session,
      address: () => this.#addressOf(leader),
      isFenced: () => this.#options.broker(this.#options.nodeId)?.isFenced === true,
      throttle: this.#followerThrottle,
    }));
  }

  #slotOf({ leader, kind }: Pick<ReplicaFetcher, "leader" | "kind">): FetcherSlot {
    const create = (): FetcherSlot => ({ fetcher: undefined, session: new FetchSession() });
    return this.#slots.getOrInsertComputed(`${leader} ${kind}`, create);
  }

  #end(fetcher: ReplicaFetcher): void {
    const slot = this.#slotOf(fetcher);
    if (slot.fetcher === fetcher) {
      slot.fetcher = undefined;
      this.#totalWeight -= WEIGHTS[fetcher.kind];
    }
    const ending = fetcher.stop().finally(() => this.#ending.delete(ending));
    this.#ending.add(ending);
  }

  #addressOf(id: NodeId): Address | undefined {
    const { broker, listener } = this.#options;
    const endpoint = broker(id)?.endpoints.find(({ name }) => name === listener);
    return endpoint === undefined ? undefined : { host: endpoint.host, port: endpoint.port };
  }

  /** As `ReplicaCluster.isEligible`. */
  #isEligible(partition: PartitionImage, id: NodeId, epoch: number): boolean {
    const found = this.#options.broker(id);
    return found !== undefined && isActive(found) && (epoch < 0 || epoch === found.epoch) &&
      isOnDisk(partition, found);
  }

  #lagMsMax(): number {
    return this.#options.config().value("replica.lag.time.max.ms");
  }

  /** Looks at intervals for followers that have stopped fetching, of which no request tells. */
  #planCheck(): void {
    const { clock, partitions } = this.#options;
    this.#check = clock.schedule(this.#lagMsMax() / 2, () => {
      for (const partition of partitions()) {
        if (partition.hasFollowers) this.#changes.add(partition);
      }
      this.#endIdleBulk();
      this.#planCheck();
    });
  }
}

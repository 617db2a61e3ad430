// The coordinators of this reactor: one for each partition of an internal topic that it leads. They
// come and go with the leadership.

import { assert, type Clock, type Fault, type PartitionRef, type Uuid } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { Refusal } from "@odradek/protocol/refusal";
import type { AuditTrail } from "@odradek/network/audit/event";
import type { RareLines } from "@odradek/network/bounds/rare_lines";
import type { BrokerLinks } from "../cluster/broker_links.ts";
import type { TransactionEntryOptions } from "../partitions/serving/transaction_entry.ts";
import {
  attempt,
  attemptAsync,
  type CallOutcome,
  isRefused,
  refusedBy,
} from "../calls/refused.ts";
import { TurnBudget } from "../calls/turn_budget.ts";
import type { ReplicaFeature } from "../replica/feature.ts";
import type { Replica } from "../replica/replica.ts";
import type { TransactionMarker } from "../replica/writing/transaction_marker.ts";
import type { ShareStateClient } from "./share_state.ts";
import type { Driver, OwnBroker } from "./driver.ts";
import type { FoldTypes } from "./fold.ts";
import type { CoordinatorKind } from "./kinds.ts";
import type { CoordinatorService } from "./service.ts";
import { type TransactionClaim, TransactionClaims } from "./transaction_claims.ts";
import { Metadata } from "./runtime/metadata.ts";
import { type CoordinatorSettings, liveSettings } from "./runtime/settings.ts";
import { Shard } from "./runtime/shard.ts";
import { TransactionCounts } from "./transaction_counts.ts";

export interface OwnCoordinatorsOptions {
  readonly kinds: readonly CoordinatorKind[];
  readonly config: () => ResolvedConfig;
  readonly clock: Clock;
  /** Connections to brokers, for the effects of coordinators. */
  readonly links: BrokerLinks;
  readonly ownBroker?: OwnBroker;
  readonly shareState: ShareStateClient;
  /** How transactions are confirmed that records of coordinators join. */
  readonly transactions: TransactionEntryOptions;
  /** Counts the transactions that coordinators here end. */
  readonly counts?: TransactionCounts;
  readonly warn: (message: string, error: unknown) => void;
  readonly audit?: AuditTrail | undefined;
  /** The rate-limited log for events that clients cause. */
  readonly lines?: RareLines | undefined;
  /** Reports a fault of a coordinator's log. */
  readonly logFailed?: (partition: Replica, fault: Fault) => void;
}

export class OwnCoordinators implements CoordinatorService, ReplicaFeature {
  readonly #options: OwnCoordinatorsOptions;
  readonly #shards = new Set<Shard<FoldTypes>>();
  /** The same, by topic id and partition index. */
  readonly #byPartition = new Map<Uuid, (Shard<FoldTypes> | undefined)[]>();
  readonly #metadata: Metadata;
  /** Settings by the name of the internal topic. */
  readonly #settings: ReadonlyMap<string, () => CoordinatorSettings<unknown>>;
  /** Drivers by the name of the internal topic. */
  readonly #drivers: ReadonlyMap<string, Driver<FoldTypes>>;
  readonly #claims: TransactionClaims;
  #isClosed = false;

  constructor(options: OwnCoordinatorsOptions) {
    const { kinds, config, clock, links, warn, counts = new TransactionCounts() } = options;
    this.#options = options;
    this.#metadata = new Metadata(new TurnBudget(clock));
    this.#claims = new TransactionClaims(options.transactions, clock);
    this.#settings = new Map(
      kinds.map(({ topic, settings }) => [topic.name, liveSettings(config, settings)]),
    );
    const image = (): ClusterImage => this.#metadata.newest;
    const { shareState, audit, lines, ownBroker } = options;
    const reach = { links, ownBroker, shareState };
    const services = { config, clock, ...reach, counts, warn, audit, lines, image };
    this.#drivers = new Map(kinds.map((kind) => [kind.topic.name, kind.driver(services)]));
  }

  /** Starts or stops a coordinator when a partition was opened, changed its leader or has gone. */
  roleChanged(partition: Replica): void {
    const kind = this.#options.kinds.find(({ topic }) => topic.name === partition.topic);
    if (kind === undefined) return;
    const ofTopic = this.#byPartition.get(partition.topicId) ?? [];
    const shard = ofTopic[partition.partition];
    if (partition.isLeader && shard?.partition === partition) {
      return shard.lead(partition.leaderEpoch);
    }
    shard?.close();
    if (shard !== undefined) this.#shards.delete(shard);
    ofTopic[partition.partition] = undefined;
    if (!partition.isLeader || this.#isClosed) return;
    const opened = this.#open(kind, partition);
    this.#shards.add(opened);
    ofTopic[partition.partition] = opened;
    this.#byPartition.set(partition.topicId, ofTopic);
  }

  /**
   * Takes an image before partitions follow it. A coordinator that starts with one of them must not
   * decide on an older image, which may lack topics of its transactions.
   */
  metadataChanged(image: ClusterImage): void {
    this.#metadata.see(image);
  }

  /** Takes an image that all partitions have followed. */
  apply(image: ClusterImage): void {
    this.#metadata.follow(image);
    for (const shard of this.#shards.values()) shard.followMetadata();
  }

  /** Stops all coordinators. Waiting calls are refused, so that clients ask another broker. */
  close(): void {
    this.#isClosed = true;
    for (const shard of this.#shards.values()) shard.close();
    this.#shards.clear();
    this.#byPartition.clear();
  }

  ask(
    partition: PartitionRef,
    command: unknown,
    claim?: TransactionClaim,
  ): Promise<CallOutcome<object>> {
    const shard = this.#byPartition.get(partition.topicId)?.[partition.partition];
    if (shard === undefined) return Promise.resolve({ refused: "NOT_COORDINATOR" });
    // No async function: each heartbeat would pay for its promises.
    if (claim === undefined) return shard.ask(command).catch(refusedBy);
    return attemptAsync(() => this.#claims.join(shard.partition, claim, () => shard.ask(command)));
  }

  endTransaction(partition: PartitionRef, marker: TransactionMarker): Promise<CallOutcome<object>> {
    return attemptAsync(async () => {
      const shard = this.#find(partition);
      const write = () => shard.endTransaction(marker);
      await this.#claims.end(shard.partition, marker.producerId, write);
      return {};
    });
  }

  query(partition: PartitionRef, query: unknown): Promise<CallOutcome<object>> {
    return Promise.resolve(attempt(() => this.#find(partition).query(query)));
  }

  queryAll(topic: string, query: unknown): Promise<readonly CallOutcome<object>[]> {
    const shards = [...this.#shards.values()].filter(({ partition }) => partition.topic === topic);
    const answers = shards.map((shard) => attempt(() => shard.query(query)))
      .filter((answer) => !isRefused(answer) || answer.refused !== "NOT_COORDINATOR");
    return Promise.resolve(answers);
  }

  /** The committed states of all coordinators of a kind that serve. */
  committedOf<T extends FoldTypes>({ topic }: CoordinatorKind<T>): readonly T["state"][] {
    return [...this.#shards.values()].filter(({ partition }) => partition.topic === topic.name)
      .map(({ committed }) => committed).filter((state) => state !== undefined);
  }

  #open({ fold, topic }: CoordinatorKind, partition: Replica): Shard<FoldTypes> {
    const { clock, warn, logFailed } = this.#options;
    const settings = this.#settings.get(topic.name);
    const driver = this.#drivers.get(topic.name);
    const isWhole = settings !== undefined && driver !== undefined;
    assert(isWhole, "Each coordinator type has settings and a driver", { topic: topic.name });
    return new Shard({
      fold,
      driver,
      partition,
      settings,
      metadata: this.#metadata,
      clock,
      warn,
      logFailed,
    });
  }

  #find(partition: PartitionRef): Shard<FoldTypes> {
    const shard = this.#byPartition.get(partition.topicId)?.[partition.partition];
    if (shard === undefined) throw new Refusal("NOT_COORDINATOR");
    return shard;
  }
}

// Has the leaders of partitions write how a transaction has ended. The markers that come up in one
// turn of the event loop go to each broker in one request, and to this broker in one call. What
// fails is retried with a growing backoff for as long as this coordinator serves.

import { Bug, type Clock, Fault, type NodeId, reason } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import { type ClusterImage, topicNamed } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { ErrorName } from "@odradek/protocol/errors";
import { WriteTxnMarkers } from "@odradek/protocol/messages/write_txn_markers";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { BrokerLinks } from "../../cluster/broker_links.ts";
import type { CoordinatorTerm, Driver, OwnBroker } from "../../coordinators/driver.ts";
import type { TransactionCounts } from "../../coordinators/transaction_counts.ts";
import type { MarkersWritten } from "../commands.ts";
import type { WriteMarkers } from "../effects.ts";
import type { TransactionTypes } from "../types.ts";
import { type DuePartition, Ending } from "./ending.ts";
import { type MarkerWrite, writeMarkers } from "./local_markers.ts";
import { markerErrors, markersRequest, verdictOn } from "./request.ts";

export interface MarkerDriverOptions {
  readonly config: () => ResolvedConfig;
  /** The newest metadata. */
  readonly image: () => ClusterImage;
  readonly clock: Clock;
  readonly links: BrokerLinks;
  readonly ownBroker?: OwnBroker | undefined;
  readonly counts?: TransactionCounts;
  readonly warn: (message: string, error: unknown) => void;
}

const VERSION = 2;
/** The first pause before another attempt, and the longest. */
const PAUSE_MS = 20;
const PAUSE_MS_MAX = 1000;

/** So many requests to a broker wait for their answers at most. Later markers gather meanwhile. */
const REQUESTS_MAX = 5;
/** Partitions in one request, well below what a broker accepts. */
const PARTITIONS_MAX = 20_000;

/** A transaction that waits for a partition after so many attempts, some seconds, is told of. */
const TOLD_AFTER = 10;

/** What this coordinator knows of a broker that leads partitions. */
interface Leader {
  /** The number of requests that wait for an answer. */
  underWay: number;
  /** Counts the requests in a row that were not answered. */
  unanswered: number;
  /** Sent with the next request, after the one in flight. */
  held: DuePartition[];
  /** Whether a timer looks again who leads these. */
  isWatched: boolean;
}

function newLeader(): Leader {
  return { underWay: 0, unanswered: 0, held: [], isWatched: false };
}

export class MarkerDriver implements Driver<TransactionTypes> {
  readonly #options: MarkerDriverOptions;
  /** Sent at the end of this turn of the event loop. */
  #due: DuePartition[] = [];
  readonly #leaders = new Map<NodeId, Leader>();

  constructor(options: MarkerDriverOptions) {
    this.#options = options;
  }

  async carryOut(effect: WriteMarkers, term: CoordinatorTerm): Promise<MarkersWritten> {
    const ending = new Ending(effect, term);
    this.#add(ending.partitions);
    await ending.written;
    const { counts } = this.#options;
    if (counts !== undefined) {
      counts[effect.isCommit ? "committedTransactions" : "abortedTransactions"]++;
    }
    const { transactionalId, producerId, epoch } = effect;
    return { type: "markersWritten", transactionalId, producerId, epoch };
  }

  #add(partitions: readonly DuePartition[]): void {
    if (partitions.length === 0) return;
    if (this.#due.length === 0) this.#options.clock.soon(() => this.#sendAll());
    for (const partition of partitions) this.#due.push(partition);
  }

  #sendAll(): void {
    const due = this.#due.filter(({ ending }) => !ending.isDropped);
    this.#due = [];
    const image = this.#options.image();
    const byLeader = Map.groupBy(due, ({ topic, partition }) => leaderOf(image, topic, partition));
    for (const [leader, partitions] of byLeader) {
      if (leader === "gone") for (const { ending } of partitions) ending.settled();
      else if (leader === "nobody") this.#retry(partitions, () => "it has no leader");
      else this.#sendTo(leader, partitions);
    }
  }

  #sendTo(id: NodeId, partitions: readonly DuePartition[]): void {
    const leader = this.#leaders.getOrInsertComputed(id, newLeader);
    if (leader.underWay >= REQUESTS_MAX) {
      for (const partition of partitions) leader.held.push(partition);
      this.#watch(leader);
    } else if (partitions.some(({ failures }) => failures >= leader.unanswered)) {
      void this.#send(id, leader, partitions.slice(0, PARTITIONS_MAX));
      if (partitions.length > PARTITIONS_MAX) this.#sendTo(id, partitions.slice(PARTITIONS_MAX));
    } else {
      // The broker is away. Markers that are new wait for the next attempt to reach it.
      for (const partition of partitions) partition.failures = leader.unanswered;
      this.#pause(partitions);
    }
  }

  /** A broker that has died answers nothing, and others lead its partitions long before that. */
  #watch(leader: Leader): void {
    if (leader.isWatched) return;
    leader.isWatched = true;
    this.#options.clock.schedule(PAUSE_MS_MAX, () => {
      leader.isWatched = false;
      this.#add(leader.held.splice(0));
    });
  }

  async #send(id: NodeId, leader: Leader, due: readonly DuePartition[]): Promise<void> {
    leader.underWay++;
    const { ownBroker } = this.#options;
    const found = await (id === ownBroker?.nodeId
      ? this.#call(ownBroker, due)
      : this.#ask(id, due));
    leader.underWay--;
    leader.unanswered = found === undefined ? leader.unanswered + 1 : 0;
    const failed = new Map<DuePartition, ErrorName | undefined>();
    let next = 0;
    for (const partition of due) {
      const error = found?.[next++];
      const verdict = error === undefined ? "retry" : verdictOn(error);
      if (verdict === "settled") partition.ending.settled();
      else if (verdict === "fenced") partition.ending.fenced();
      else failed.set(partition, error);
    }
    this.#retry([...failed.keys()], (partition) => {
      return failed.get(partition) ?? `its leader, broker ${id}, does not respond`;
    });
    this.#add(leader.held.splice(0));
  }

  /** Undefined: the call has failed as a whole. */
  async #call(own: OwnBroker, due: readonly DuePartition[]): Promise<ErrorName[] | undefined> {
    const { config, warn } = this.#options;
    const image = this.#options.image();
    const writes = due.map(({ ending: { marker }, topic, partition }): MarkerWrite => {
      return { marker, topic: topicNamed(image, topic) ?? "UNKNOWN_TOPIC_OR_PARTITION", partition };
    });
    try {
      return await writeMarkers(own.leaders(), writes, config().value("request.timeout.ms"));
    } catch (error) {
      if (error instanceof Bug) throw error;
      // A Fault is expected during a shutdown, when the reactor of a partition can stop first.
      if (!(error instanceof Fault)) warn(`Cannot write markers: ${reason(error)}`, error);
      return undefined;
    }
  }

  /** Undefined: there is no answer. */
  async #ask(id: NodeId, due: readonly DuePartition[]): Promise<readonly ErrorName[] | undefined> {
    const { links, config } = this.#options;
    const timeoutMs = config().value("request.timeout.ms");
    const request = { version: VERSION, body: markersRequest(due), timeoutMs };
    try {
      return markerErrors(due, await links.ask(id, WriteTxnMarkers, request));
    } catch (error) {
      if (!(error instanceof Fault || error instanceof Malformed)) throw error;
      return undefined;
    }
  }

  #retry(partitions: readonly DuePartition[], why: (partition: DuePartition) => string): void {
    if (partitions.length === 0) return;
    for (const partition of partitions) partition.failures++;
    const late = partitions.filter(({ failures }) => failures === TOLD_AFTER);
    const [first] = late;
    if (first !== undefined) {
      const { ending, topic, partition } = first;
      const { transactionalId } = ending.effect;
      const marker = `the marker of transaction ${transactionalId}`;
      const what = `Cannot write ${marker} to ${topic}-${partition} yet`;
      const count = late.length === 1 ? "" : `; ${late.length} partitions are waiting`;
      this.#options.warn(`${what}: ${why(first)}${count}`, undefined);
    }
    this.#pause(partitions);
  }

  #pause(partitions: readonly DuePartition[]): void {
    const { clock } = this.#options;
    for (const [failures, due] of Map.groupBy(partitions, (one) => one.failures)) {
      const pauseMs = exponentialBackoff(failures - 1, PAUSE_MS, PAUSE_MS_MAX);
      // Pauses of the same length end together, so that one request serves all who wait.
      clock.schedule(pauseMs - (clock.monotonic() % pauseMs), () => this.#add(due));
    }
  }
}

/** `gone`: the partition was deleted. `nobody`: it has no leader now. */
function leaderOf(
  image: ClusterImage,
  topic: string,
  partition: number,
): NodeId | "gone" | "nobody" {
  const found = topicNamed(image, topic)?.partitions[partition];
  if (found === undefined) return "gone";
  return found.leader < 0 ? "nobody" : (found.leader as NodeId);
}

// Collects the logs that brokers report for partitions without a leader, and elects a leader as
// soon as `choice.ts` finds one. Brokers repeat their reports until then, so there is no timer, and
// a new active controller needs no state from its predecessor.

import { type Clock, idKeyOf, NO_NODE, type NodeId, safeInteger } from "@odradek/base";
import { WorkMeter } from "@odradek/base/steps";
import type { ClusterImage, PartitionImage, TopicImage } from "@odradek/metadata";
import type { Logger } from "@odradek/network";
import type {
  AlterPartitionRequest,
  AlterPartitionResponse,
} from "@odradek/protocol/messages/alter_partition";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { Controller } from "../controller.ts";
import type { Circumstances, SlicedDecision } from "../decide/decision.ts";
import { allowsUnclean, type ElectionGround, electionRules } from "../decide/election_rules.ts";
import { awaitsComparison, partitionChange } from "../decide/partition_change.ts";
import { checkBrokerEpoch } from "../decide/register_broker.ts";
import { type ChosenLeader, chooseLeader, laterStarts, type ReportedLog } from "./choice.ts";

export interface LogComparisonsOptions {
  readonly controller: Pick<Controller, "decide">;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn">;
}

export type LogReport = Pick<AlterPartitionRequest, "brokerId" | "brokerEpoch" | "replicaLogs">;

type ReplicaStarts = NonNullable<AlterPartitionResponse["replicaStarts"]>[number];

/** The reports of one partition in one leader epoch. Times are monotonic ms. */
interface Comparison {
  readonly leaderEpoch: number;
  /** When the last replica began to report. The wait for the others begins then. */
  sinceMs: number;
  logs: readonly (ReportedLog & { readonly reportedMs: number })[];
  isLogged: boolean;
}

interface Outcome {
  readonly starts: ReplicaStarts[];
  /** The names of the partitions of one report, by what is logged about them. */
  readonly elected: string[];
  readonly waiting: Map<string, string[]>;
}

/** Brokers repeat a report every few seconds. One that stops may have lost access to its log. */
const REPORT_VALID_MS = 10_000;
const PARTITIONS_LOGGED_MAX = 20;
/** Work units of one comparison. */
const COMPARISON_UNITS = 32;

export class LogComparisons {
  readonly #options: LogComparisonsOptions;
  /** By `idKeyOf` of the partition. */
  readonly #open = new Map<string, Comparison>();
  #sweptMs = -Infinity;

  constructor(options: LogComparisonsOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the resulting elections are committed, with the start offsets that the broker
   * must apply before its other elections. Rejects with Refusal.
   */
  async report(report: LogReport): Promise<ReplicaStarts[]> {
    const { controller, logger } = this.#options;
    const { starts, elected, waiting } = await controller.decide((next, given) =>
      this.#decide(next, report, given),
    );
    if (elected.length > 0) logger.info(`Elected the most complete replica of ${listed(elected)}`);
    for (const [cause, names] of waiting) {
      logger.warn(
        `Cannot elect a leader of ${listed(names)}: ${cause}. To accept a loss of records ` +
          "instead, run `odradek leader-election --election-type most-complete`",
      );
    }
    return starts;
  }

  *#decide(
    image: ClusterImage,
    { brokerId, brokerEpoch, replicaLogs }: LogReport,
    { config }: Circumstances,
  ): SlicedDecision<Outcome> {
    checkBrokerEpoch(image, brokerId, brokerEpoch);
    const nowMs = this.#options.clock.monotonic();
    this.#sweep(nowMs);
    const records: MetadataRecordDraft[] = [];
    const reply: Outcome = { starts: [], elected: [], waiting: new Map() };
    const broker = { id: brokerId as NodeId, brokerEpoch: safeInteger(brokerEpoch) };
    const meter = new WorkMeter();
    const unique = new Map(replicaLogs.map((one) => [idKeyOf(one), one]));
    for (const [key, one] of unique) {
      if (meter.isDue(COMPARISON_UNITS)) yield;
      const topic = image.topics.get(one.topicId);
      const partition = topic?.partitions[one.partition];
      if (topic === undefined || partition?.leader !== NO_NODE) continue;
      if (partition.leaderEpoch !== one.leaderEpoch) continue;
      const isAllowed = allowsUnclean({ image, config }, topic);
      // Otherwise the partition waits for the replica that has stayed in its ISR.
      if (partition.isr.length > 0 && !awaitsComparison(partition) && !isAllowed) continue;
      const comparison = this.#add(key, { ...logOf(one), ...broker }, nowMs);
      const hasWaited = nowMs - comparison.sinceMs >= config.value("broker.session.timeout.ms");
      const evidence = { logs: comparison.logs, hasWaited, allowsUnclean: isAllowed };
      const choice = chooseLeader(image, partition, evidence);
      const name = `${topic.name}-${one.partition}`;
      if ("log" in choice) {
        const later = laterStarts(choice.log, comparison.logs);
        if (later.length > 0) {
          if (choice.log.id === broker.id) reply.starts.push(startsOf(one, later));
          continue;
        }
        records.push(...electionOf({ image, config }, { topic, partition }, choice));
        reply.elected.push(`${name} (leader ${choice.log.id}, end offset ${choice.log.endOffset})`);
        this.#open.delete(key);
      } else if (hasWaited && !comparison.isLogged) {
        comparison.isLogged = true;
        reply.waiting.getOrInsert(causeOf(choice.missing), []).push(name);
      }
    }
    return { records, reply };
  }

  #add(key: string, log: ReportedLog, nowMs: number): Comparison {
    const { leaderEpoch } = log;
    const known = this.#open.get(key);
    const isCurrent = known?.leaderEpoch === leaderEpoch && !hasExpired(known, nowMs);
    const comparison = isCurrent
      ? known
      : { leaderEpoch, sinceMs: nowMs, logs: [], isLogged: false };
    const isKnown = comparison.logs.some(({ id }) => id === log.id);
    if (!isKnown) comparison.sinceMs = nowMs;
    const others = comparison.logs.filter(
      ({ id, reportedMs }) => id !== log.id && nowMs - reportedMs < REPORT_VALID_MS,
    );
    comparison.logs = [...others, { ...log, reportedMs: nowMs }];
    this.#open.set(key, comparison);
    return comparison;
  }

  /** Forgets the partitions that have got a leader in another way, or were deleted. */
  #sweep(nowMs: number): void {
    if (nowMs - this.#sweptMs < REPORT_VALID_MS) return;
    this.#sweptMs = nowMs;
    for (const [key, one] of this.#open) if (hasExpired(one, nowMs)) this.#open.delete(key);
  }
}

function hasExpired({ logs }: Comparison, nowMs: number): boolean {
  return logs.every(({ reportedMs }) => nowMs - reportedMs >= REPORT_VALID_MS);
}

function logOf(one: LogReport["replicaLogs"][number]): Omit<ReportedLog, "id" | "brokerEpoch"> {
  const { leaderEpoch, directoryId, startEpoch, isIncomplete, mayReturn } = one;
  return {
    leaderEpoch,
    startEpoch,
    directoryId,
    isIncomplete,
    mayReturn,
    startOffset: safeInteger(one.startOffset),
    appliedStartOffset: safeInteger(one.appliedStartOffset),
    endOffset: safeInteger(one.endOffset),
    committedOffset: safeInteger(one.committedOffset),
    epochs: one.epochs.map(({ epoch, startOffset }) => ({
      epoch,
      startOffset: safeInteger(startOffset),
    })),
  };
}

function startsOf(
  { topicId, partition, leaderEpoch }: LogReport["replicaLogs"][number],
  logs: readonly ReportedLog[],
): ReplicaStarts {
  const starts = logs.map(({ startOffset, startEpoch }) => ({
    startOffset: BigInt(startOffset),
    startEpoch,
  }));
  return { topicId, partition, leaderEpoch, starts };
}

/** It also assigns a withheld replica to its directory again. */
function electionOf(
  ground: ElectionGround,
  { topic, partition }: { readonly topic: TopicImage; readonly partition: PartitionImage },
  { log, isUnclean }: ChosenLeader,
): MetadataRecordDraft[] {
  const directories = partition.directories.map((directory, i) =>
    partition.replicas[i] === log.id && log.isIncomplete ? log.directoryId : directory,
  );
  const target = { directories, compared: { leader: log.id, isUnclean } };
  const rules = electionRules(ground, topic, partition);
  const record = partitionChange(topic.id, partition, { target, rules });
  return record === undefined ? [] : [record];
}

function causeOf(missing: readonly NodeId[]): string {
  if (missing.length === 0) return "each replica that was in sync is withheld or unregistered";
  const ids = missing.toSorted((a, b) => a - b).join(", ");
  const brokers = `${missing.length === 1 ? "broker" : "brokers"} ${ids}`;
  return (
    `${brokers} may have committed records that the others lack, and must be running with ` +
    "the original log directories and a release that reports its logs"
  );
}

function listed(names: readonly string[]): string {
  const more = names.length - PARTITIONS_LOGGED_MAX;
  return names.slice(0, PARTITIONS_LOGGED_MAX).join(", ") + (more > 0 ? `, and ${more} more` : "");
}

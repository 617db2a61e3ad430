// Finds the mirrors that lack old records which their source keeps. Retention deletes whole
// segments, whose boundaries differ between clusters, so a later log start alone is normal. The
// timestamps that are read here only choose what is reported, and whether a cutover needs a flag.

import { runAtMost } from "@odradek/base/async/at_most";
import { expiresByTimestamp } from "@odradek/metadata/mirroring/retention";
import { startTimeOf } from "@odradek/metadata/mirroring/selection";
import type {
  LinkSettings,
  MirrorProblem,
  OldRecordsVerdict,
} from "@odradek/protocol/messages/odradek/mirrors";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../../../replica/replica.ts";
import { failureText, type MirrorContext, warning } from "../context.ts";
import { fetchBatches, offsetAtTime, type SourcePartition } from "../source/partitions.ts";
import type { SourceCluster } from "../source/source_cluster.ts";
import type { MirrorLeader } from "./mirror_leader.ts";

interface MissingRange {
  readonly from: number;
  /** Exclusive. */
  readonly to: number;
  /** The link need not have earlier records; -1 if it needs all. */
  readonly startTimeMs: number;
  /** Whether the link's settings may omit the start of the range. */
  readonly hasStartTime: boolean;
  /** Whether the source expires records by their timestamps, as the mirror does. */
  readonly isPredictable: boolean;
}

interface RangeFinding {
  /** The end of the range. */
  readonly to: number;
  readonly verdict: OldRecordsVerdict;
  readonly message?: string;
}

interface Sample {
  /** Identifies the `MissingRange`, which is read only once. */
  readonly key: string;
  /** The timestamps of its first and last batch; empty if the link needs none of it. */
  readonly timestamps: readonly number[];
  /** The first offset at or after its start time. */
  readonly first: number;
}

/** Three times Kafka's default `log.retention.check.interval.ms`. */
const DELETION_DELAY_MS = 900_000;
/** A read fails once when the source deletes the range meanwhile. */
const FAILURES_MAX = 3;
const CONCURRENT_PARTITIONS = 8;
const PROBLEMS_MAX = 100;
const REMEDY =
  "To copy them, raise the link's --topic-config retention.ms if they have expired here, and " +
  "resync the topic. To omit them, set --start-time or a limited retention on the link";

export class OldRecords {
  readonly #context: MirrorContext;
  readonly #cluster: SourceCluster;
  readonly #samples = new WeakMap<MirrorLeader, Sample>();
  readonly #failures = new WeakMap<MirrorLeader, number>();
  readonly #findings = new WeakMap<MirrorLeader, RangeFinding>();

  constructor(context: MirrorContext, cluster: SourceCluster) {
    this.#context = context;
    this.#cluster = cluster;
  }

  /** Undefined unless the source has older records. */
  verdictOn(leader: MirrorLeader): OldRecordsVerdict | undefined {
    const [to, found] = [leader.partition.log.logStartOffset, this.#findings.get(leader)];
    if (leader.sourceStart < 0 || leader.sourceStart >= to) return undefined;
    return found?.to === to ? found.verdict : "unchecked";
  }

  /** One for each topic. */
  problems(leaders: Iterable<MirrorLeader>): MirrorProblem[] {
    const byTopic = new Map<string, string>();
    for (const leader of leaders) {
      const message = this.#findings.get(leader)?.message;
      if (message !== undefined) byTopic.set(leader.partition.topic, message);
    }
    return [...byTopic].slice(0, PROBLEMS_MAX).map(([topic, message]) => warning(message, topic));
  }

  /** A partition without a connection keeps its last result. */
  async check(leaders: Iterable<MirrorLeader>, settings: LinkSettings): Promise<void> {
    const tasks: (() => Promise<void>)[] = [];
    const isPredictable = expiresByTimestamp(settings.sourceClusterId);
    for (const leader of leaders) {
      const { source, sourceStart: from, partition, mirror } = leader;
      if (source === undefined || from < 0) continue;
      const to = partition.log.logStartOffset;
      // What a former primary has deleted before its switch was not deleted by the link.
      const switchMs = Math.ceil(mirror.completeMs ?? -1);
      const ownMs = startTimeOf(settings, partition.config.cleanup.compact);
      const range = {
        from,
        to,
        startTimeMs: Math.max(switchMs, ownMs),
        hasStartTime: ownMs >= 0,
        isPredictable,
      };
      if (from >= to) this.#findings.delete(leader);
      else if (limitsRetention(settings)) this.#findings.set(leader, { to, verdict: "omitted" });
      else if (isAtSizeLimit(partition)) this.#findings.set(leader, { to, verdict: "expired" });
      else tasks.push(() => this.#check(leader, source, range));
    }
    await runAtMost(CONCURRENT_PARTITIONS, tasks);
  }

  async #check(leader: MirrorLeader, source: SourcePartition, range: MissingRange): Promise<void> {
    const [key, known] = [JSON.stringify(range), this.#samples.get(leader)];
    const records = `older records of topic ${source.topic} than the mirror`;
    const { from, to, hasStartTime } = range;
    try {
      const { timestamps, first } = known?.key === key ? known : await this.#read(source, range);
      this.#samples.set(leader, { key, timestamps, first });
      this.#failures.delete(leader);
      if (isKept(timestamps, leader.partition, this.#context.clock.now())) {
        const message = `The source keeps ${records}. ${REMEDY}`;
        this.#findings.set(leader, { to, verdict: "kept", message });
      } else if (timestamps.length > 0 && !range.isPredictable) {
        this.#findings.set(leader, { to, verdict: "unproven" });
      } else {
        const verdict = hasStartTime && first > from ? "omitted" : "expired";
        this.#findings.set(leader, { to, verdict });
      }
    } catch (error) {
      const message = `Cannot check why the source has ${records}: ${failureText(error)}`;
      const failures = (this.#failures.get(leader) ?? 0) + 1;
      this.#failures.set(leader, failures);
      if (failures > FAILURES_MAX) this.#findings.set(leader, { to, verdict: "kept", message });
    }
  }

  async #read(
    source: SourcePartition,
    { from, to, startTimeMs }: MissingRange,
  ): Promise<Omit<Sample, "key">> {
    const connection = await this.#cluster.broker(source.leaderId);
    const first = startTimeMs < 0 ? from : await offsetAtTime(connection, source, startTimeMs);
    const timestamps: number[] = [];
    for (const offset of first < to ? [first, to - 1] : []) {
      const [batch] = await fetchBatches(connection, { source, offset, maxBytes: 1 });
      if (batch === undefined) {
        throw new Refusal("OFFSET_NOT_AVAILABLE", `It returned no batch at offset ${offset}`);
      }
      // Compaction may have removed the end of the range.
      if (batch.baseOffset < to) timestamps.push(batch.maxTimestamp);
    }
    return { timestamps, first };
  }
}

function limitsRetention({ topicConfigs }: LinkSettings): boolean {
  return topicConfigs.some(({ name, value }) =>
    name === "cleanup.policy"
      ? value.includes("delete")
      : name.startsWith("retention.") && Number(value) >= 0,
  );
}

/** The size of a tiered log is not known here. */
function isAtSizeLimit({ config: { retentionBytes }, log }: Replica): boolean {
  const isTiered = log.localStartOffset > log.logStartOffset;
  return retentionBytes >= 0 && (isTiered || log.sizeBytes >= retentionBytes);
}

/** False if the records have expired at the source too, and only wait for the rest of a segment. */
function isKept(timestamps: readonly number[], { config, log }: Replica, nowMs: number): boolean {
  if (!config.cleanup.delete || config.retentionMs < 0) return timestamps.length > 0;
  const overdueMs = timestamps.filter((ms) => ms >= 0).map((ms) => nowMs - ms - config.retentionMs);
  // Compaction merges segments, which then span any time.
  const spanMs = config.cleanup.compact ? Infinity : config.segmentMs;
  if (overdueMs.some((ms) => ms < 0 || ms > spanMs + DELETION_DELAY_MS)) return true;
  // Without a newer record, nothing delays the deletion of the source's last segment.
  return log.logStartOffset >= log.endOffset && (overdueMs.at(-1) ?? 0) > DELETION_DELAY_MS;
}

// Tracks which commits of other tasks a commit depends on, like a vector clock. A copy of the
// offsets is consistent only if it has all of those.
//
// Each commit of a task has a higher serial number. Its first record in each repartition partition
// has that number in a header, and the reader commits the last one that it has seen of each writer.

import type { TopicPartition } from "@odradek/base";
import { type ConsumerRecord, headerBytes } from "@odradek/client";
import type { StagedOutput } from "@odradek/client/internal";
import { type CommitHistory, type CommitId, dependOn } from "./commit_metadata.ts";
import type { TaskSpec, TopicContext, TopicLayout } from "./topics.ts";
import { toBinary } from "../storage/row.ts";

type LayoutContext = TopicContext & { readonly layout: TopicLayout };

export interface CommittingTask {
  readonly spec: TaskSpec;
  readonly history: CommitHistory;
}

const HEADER = "__streams.commit";
/** `TOPIC PARTITION SERIAL END,END…` */
const HEADER_VALUE = /^(\S+) (\d{1,6}) (\d{1,15}) ([\d,]*)$/;

export interface CommitHeader extends CommitId {
  /** The ends of earlier transactions in the record's partition, which this one replaces. */
  readonly replacedEnds: readonly number[];
}

export function commitIdOf({ spec, history }: CommittingTask): CommitId {
  const { topic, partition } = spec.inputs[0] as TopicPartition;
  return { topic, partition, serial: history.serial };
}

/** Numbers the commits of a transaction, and adds the headers to their outputs. */
export function numberCommits(
  context: LayoutContext,
  commits: readonly { readonly task: CommittingTask; readonly outputs: StagedOutput[] }[],
): void {
  const nowMs = Math.floor(context.cluster.clock.now());
  for (const { task, outputs } of commits) {
    // The wall clock keeps the numbers increasing if a task has lost its commit.
    task.history.serial = Math.max(task.history.serial + 1, nowMs);
    const id = commitIdOf(task);
    for (const { name } of context.plan.repartitions) {
      for (const [index, partition] of firstRecords(context, name, outputs)) {
        const output = outputs[index] as StagedOutput;
        const ends = commits.flatMap((one) => one.task.history.sent[name]?.[partition] ?? []);
        const header = { key: HEADER, value: `${id.topic} ${id.partition} ${id.serial} ${ends}` };
        outputs[index] = { ...output, headers: [...output.headers, header] };
      }
    }
  }
}

/** Includes every record without a key, with partition -1: the producer places those. */
function* firstRecords(
  { plan, layout }: LayoutContext,
  topic: string,
  outputs: readonly StagedOutput[],
): Generator<[index: number, partition: number]> {
  const count = layout.topics.get(topic)?.partitions ?? 0;
  const { partitioner } = plan.subtopologyOf(topic);
  const found = new Set<number>();
  for (let i = 0; i < outputs.length && found.size < count; i++) {
    const output = outputs[i] as StagedOutput;
    if (output.topic !== topic) continue;
    const key = typeof output.key === "string" ? Buffer.from(output.key) : output.key;
    const partition = output.partition ?? (key === null ? -1 : partitioner(key, count));
    if (!found.has(partition)) yield [i, partition];
    if (partition >= 0) found.add(partition);
  }
}

export function commitHeaderOf(record: ConsumerRecord): CommitHeader | undefined {
  if (record.headers.length === 0) return undefined;
  const [, topic, partition, serial, ends] =
    HEADER_VALUE.exec(toBinary(headerBytes(record, HEADER) ?? "")) ?? [];
  if (topic === undefined) return undefined;
  const replacedEnds = ends ? ends.split(",").map(Number) : [];
  return { topic, partition: Number(partition), serial: Number(serial), replacedEnds };
}

/** Moves the header of a repartitioned record to the history, so that no handler sees it. */
export function takeCommitHeader(record: ConsumerRecord, history: CommitHistory): ConsumerRecord {
  const header = commitHeaderOf(record);
  if (header === undefined) return record;
  dependOn(history, header);
  const { topic, partition, offset, timestamp, timestampType, leaderEpoch, key, value } = record;
  const headers = record.headers.filter((one) => one.key !== HEADER);
  return { topic, partition, offset, timestamp, timestampType, leaderEpoch, key, value, headers };
}

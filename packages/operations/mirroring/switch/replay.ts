// Appends saved records to the topic that they came from. Each transaction also appends its
// position to the saved topic, so a repeated or concurrent replay writes no record twice. Unlike a
// group's offset, that record never expires, and is mirrored and backed up with the topic.

import { unwrap } from "@odradek/client";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { assessChange } from "../../assessment/assess.ts";
import { judgeConsequences, type OverrideOptions } from "../../assessment/change.ts";
import { recordsText } from "../../assessment/expiry.ts";
import { type OperationContext, OperationFailed, type OperationPlan } from "../../operation.ts";
import { type RecordSpan, offsetCount } from "./difference.ts";
import { readSwitchTopics } from "./requests.ts";
import {
  chunksOf,
  originOf,
  PRODUCER_OPTIONS,
  savedTopicName,
  storedRange,
  storedRecords,
} from "./saved_records.ts";

export interface ReplayPlan extends OperationPlan {
  readonly savedTopic: string;
  /** Empty if nothing is left to replay. */
  readonly topic: string;
}

/** The only header of a position record. Its value is the next offset to replay. */
const POSITION_HEADER = "odradek.replayed";
/** Consumers, and the next plan, wait this long for the transaction of a killed replay. */
const TRANSACTION_TIMEOUT_MS = 30_000;

export async function planReplay(
  context: OperationContext,
  savedTopic: string,
  overrides: OverrideOptions = {},
): Promise<ReplayPlan> {
  const { cluster } = context;
  if (!savedTopic.includes(savedTopicName("", ""))) throw notSaved(savedTopic);
  const ranges = await remaining(context, savedTopic);
  const plan = { clusterId: cluster.view.clusterId, savedTopic };
  if (ranges[0] === undefined)
    return { ...plan, topic: "", steps: [], warnings: [], obstacles: [] };
  const first = await storedRecords(context, savedTopic, ranges[0]).next();
  const [topic = ""] = (first.done ? undefined : originOf(first.value))?.split(":") ?? [];
  if (!savedTopic.startsWith(savedTopicName(topic, ""))) throw notSaved(savedTopic);
  const assessment = await assessChange(
    cluster,
    { writeRecord: [{ topic, kind: "copy" }] },
    { isPreview: false },
  );
  const { warnings, obstacles } = judgeConsequences(assessment.consequences, overrides);
  obstacles.push(...assessment.missingPermissions);
  if (topic === SCHEMAS_TOPIC)
    obstacles.push("The saved schemas' ids may be in use: register the schemas again");
  const target = (await readSwitchTopics(context, "")).get(topic);
  if (target !== undefined && (target.mirrorLink !== null || target.fenceId !== null)) {
    obstacles.push(`Topic ${topic} is read-only in this cluster: run the replay at the primary`);
  }
  const needed = (ranges.at(-1)?.partition ?? 0) + 1;
  if ((await partitionsOf(context, topic)).length < needed) {
    obstacles.push(`Topic ${topic} needs ${needed} partitions: add them with odradek topics alter`);
  }
  warnings.push("They follow newer records, and repeat any that producers have sent again");
  warnings.push("They keep their timestamps, so the topic's retention may delete old ones at once");
  return {
    ...plan,
    topic,
    steps: [`Append ${recordsText(offsetCount(ranges))} to topic ${topic}`],
    warnings,
    obstacles,
  };
}

export async function replay(
  context: OperationContext,
  { savedTopic, topic }: ReplayPlan,
): Promise<{ readonly records: number }> {
  await using producer = context.cluster.producer({
    ...PRODUCER_OPTIONS,
    transactionalId: `${savedTopic}-resent`,
    transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
  });
  // This fences any other replay, and ends its transaction before the positions are read.
  await producer.transaction(() => undefined);
  const ranges = await remaining(context, savedTopic);
  let records = 0;
  for (const [done, range] of ranges.entries()) {
    const { partition } = range;
    context.report({ type: "progress", unit: "partitions", done, total: ranges.length });
    for await (const chunk of chunksOf(storedRecords(context, savedTopic, range))) {
      const copies = chunk.map(({ offset: _, ...record }) => ({ ...record, topic, partition }));
      const offset = (chunk.at(-1)?.offset ?? 0) + 1;
      const headers = [{ key: POSITION_HEADER, value: new TextEncoder().encode(String(offset)) }];
      const position = { topic: savedTopic, partition, value: null, headers };
      await producer.transaction((transaction) => transaction.sendAll([...copies, position]));
      records += chunk.length;
    }
  }
  return { records };
}

function notSaved(topic: string): OperationFailed {
  return new OperationFailed(`Topic ${topic} has no saved records: expected TOPIC.diverged-ID`);
}

/** Reads the whole topic, because a resumed failback may save more records after a replay. */
async function remaining(context: OperationContext, topic: string): Promise<RecordSpan[]> {
  const ranges: RecordSpan[] = [];
  for (const { partition } of await partitionsOf(context, topic)) {
    context.showActivity?.(`Reading ${topic}-${partition}`);
    const stored = await storedRange(context, topic, partition);
    const spans: { from: number; to: number }[] = [];
    let position = 0;
    for await (const { offset, headers } of storedRecords(context, topic, stored)) {
      const [header, last] = [headers.at(-1), spans.at(-1)];
      if (header?.key === POSITION_HEADER && header.value) {
        position = Number(new TextDecoder().decode(header.value));
      } else if (last?.to === offset) last.to++;
      else spans.push({ from: offset, to: offset + 1 });
    }
    if (!Number.isSafeInteger(position)) {
      throw new OperationFailed(
        `Invalid header ${POSITION_HEADER} in ${topic}: expected an offset`,
      );
    }
    for (const { from, to } of spans)
      ranges.push({ partition, from: Math.max(from, position), to });
  }
  return ranges.filter(({ from, to }) => from < to);
}

async function partitionsOf({ cluster }: OperationContext, topic: string) {
  return unwrap((await cluster.admin.describeTopics([topic])).get(topic)).partitions;
}

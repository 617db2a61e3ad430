// Previews the deletion of a topic's first records. The preview fixes the offsets, so records that
// arrive afterwards are kept.

import {
  BrokerRefused,
  type Cluster,
  type RecordsToDelete,
  type TopicView,
  unwrap,
} from "@odradek/client";
import { HttpError } from "@odradek/http";
import { previewChange } from "@odradek/operations/assessment/assess";
import { checkPartition } from "@odradek/operations/groups/topics";
import { OperationFailed } from "@odradek/operations/operation";
import { offsetsAt, readBounds } from "@odradek/operations/records/browse";
import { olderRecordWarnings } from "@odradek/operations/records/older_records";
import { counted, placeName } from "@odradek/operations/texts";
import { int32, integer, name, object, oneOf, optional, type ParsedBy } from "../input.ts";
import type { ConsoleOptions } from "../options.ts";
import type { PreparedTask } from "../plans.ts";
import { commandLine, route } from "../route.ts";
import { previewOf } from "./operations.ts";
import { rejectStateTopic } from "./topics.ts";

const ROWS_MAX = 200;
const DELETION = object({
  topic: name,
  partition: optional(int32),
  before: oneOf(["end", "time", "offset"]),
  /** Epoch ms, or the first offset to keep. */
  value: optional(integer()),
});

async function describe({ admin }: Cluster, topic: string): Promise<TopicView> {
  return unwrap((await admin.describeTopics([topic])).get(topic));
}

/** The offsets that each partition keeps. */
async function keptOf(cluster: Cluster, view: TopicView, input: ParsedBy<typeof DELETION>) {
  const { topic, before } = input;
  const value = before === "end" ? -1 : integer().parse(input.value, "value");
  checkPartition(view, input.partition);
  const chosen = view.partitions.filter(
    ({ partition }) => (input.partition ?? partition) === partition,
  );
  const offline = chosen.find(({ leader }) => leader === undefined);
  if (offline !== undefined) {
    const remedy = "start its brokers, or choose another partition";
    throw new HttpError(503, `Partition ${offline.partition} has no leader: ${remedy}`);
  }
  const scope = { topic, partitions: chosen.map(({ partition }) => partition) };
  // The ends are read first: if no record is recent enough, all records before them are older.
  const bounds = await readBounds(cluster, scope);
  const byTime = before === "time" ? await offsetsAt(cluster, scope, value) : undefined;
  return bounds.map((all, i) => {
    const { partition, start, end } = all;
    const found = byTime?.[i] ?? value;
    if (before === "offset" && found > end) {
      throw new HttpError(422, `Invalid offset ${found}: partition ${partition} ends at ${end}`);
    }
    const offset = found < 0 ? end : Math.min(found, end);
    return { ...all, start: Math.max(start, offset), deleted: Math.max(0, offset - start) };
  });
}

function commandOf(
  options: ConsoleOptions,
  topic: string,
  cuts: readonly RecordsToDelete[],
): string {
  const reading = (file: string) =>
    commandLine(options, ["delete-records", "--offset-json-file", file]);
  if (cuts.length > ROWS_MAX) return reading(`offsets-of-${topic}.json`);
  // The name of an existing topic needs no escaping.
  return `echo '${JSON.stringify({ version: 1, partitions: cuts })}' | ${reading("-")}`;
}

async function execute({ admin }: Cluster, cuts: readonly RecordsToDelete[]): Promise<void> {
  const failures = [...(await admin.deleteRecords(cuts))].flatMap(([cut, outcome]) =>
    outcome instanceof BrokerRefused ? { partition: placeName(cut), message: outcome.message } : [],
  );
  if (failures[0] === undefined) return;
  const names = failures.map(({ partition }) => partition);
  const rest = names.length < cuts.length ? ". Those of the other partitions were deleted" : "";
  const what = `Cannot delete the records of ${counted("partition", names)}`;
  throw new OperationFailed(`${what}: ${failures[0].message}${rest}`);
}

const planDeletion = route({
  input: DELETION,
  needs: ({ topic }) => [["Delete", "topic", topic]],
  async run(input, context) {
    const { topic } = input;
    const { cluster } = context;
    rejectStateTopic(topic);
    const view = await describe(cluster, topic);
    const bounds = await keptOf(cluster, view, input);
    const rows = bounds.flatMap(({ partition, start: offset, end, deleted }) =>
      deleted > 0 ? { topic, partition, offset, deleted, kept: end - offset } : [],
    );
    const kept = { topic, bounds, beforeMs: input.value ?? 0, signal: context.signal };
    const older = input.before === "time" ? await olderRecordWarnings(cluster, kept) : [];
    const cuts = rows.map(({ partition, offset }) => ({ topic, partition, offset }));
    const check = async () => {
      const { warnings, obstacles, risks } = await previewChange(cluster, { deleteRecords: cuts });
      if ((await describe(cluster, topic)).topicId !== view.topicId) {
        obstacles.push(`Topic ${topic} was deleted and created again`);
      }
      return { warnings, obstacles, risks };
    };
    const previewed = await check();
    const task: PreparedTask = {
      title: `Delete records of ${topic}`,
      resources: [{ type: "Topic", name: topic }],
      command: commandOf(context.options, topic, cuts),
      async replan() {
        const { obstacles, risks } = await check();
        return { obstacles, warnings: [...new Set(risks).difference(new Set(previewed.risks))] };
      },
      run: (running) => execute(running.cluster, cuts),
    };
    const step = `Raise the log start offset of ${counted("partition", cuts.map(placeName))}`;
    const warnings = [...previewed.warnings, ...older];
    const plan = { steps: cuts.length === 0 ? [] : [step], ...previewed, warnings };
    return { ...previewOf(plan, task, context), rows: rows.slice(0, ROWS_MAX), total: rows.length };
  },
});

export const RECORD_DELETION_ROUTES = { "records.planDeletion": planDeletion };

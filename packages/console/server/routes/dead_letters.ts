// Summarizes the dead letters in a topic and resends them, like `odradek dead-letters`.

import { hash } from "node:crypto";
import type { Cluster } from "@odradek/client";
import { nameWords } from "@odradek/base/texts/shell_word";
import { permissionObstacles } from "@odradek/operations/assessment/permissions";
import { type Assumptions, readTopicIds } from "@odradek/operations/assumptions";
import { type Letter, skippedCallbacksText } from "@odradek/operations/dead_letters/letter";
import { resendChosen } from "@odradek/operations/dead_letters/resend";
import { ResendBatches } from "@odradek/operations/dead_letters/resend_batch";
import { Resending, resentGroup } from "@odradek/operations/dead_letters/resending";
import { storedLetters, stretchesOf } from "@odradek/operations/dead_letters/stored_letters";
import { type OperationContext, OperationFailed } from "@odradek/operations/operation";
import { placeName } from "@odradek/operations/texts";
import { int32, integer, name, object, optional, type ParsedBy, text } from "../input.ts";
import { commandLine, type RouteContext, route } from "../route.ts";
import { previewOf } from "./operations.ts";
import { topicNamed } from "./topics.ts";

/** A larger topic is for the command, which has no such limits. */
const SCAN_MS = 10_000;
const SOURCES_MAX = 100;

const CHOICE = object({
  topic: name,
  sourceTopic: optional(name),
  sourcePartition: optional(int32),
  sourceOffset: optional(integer()),
  reason: optional(text()),
});
type ChoiceInput = ParsedBy<typeof CHOICE>;

function chooser({ sourceTopic, sourcePartition, sourceOffset, reason = "" }: ChoiceInput) {
  return (letter: Letter): boolean =>
    (sourceTopic ?? letter.topic) === letter.topic &&
    (sourcePartition ?? letter.partition) === letter.partition &&
    (sourceOffset ?? letter.offset) === letter.offset &&
    letter.reason.includes(reason);
}

/** Another resend would change which letters are sent. */
async function readAssumptions(cluster: Cluster, topic: string): Promise<Assumptions> {
  const facts = { ...(await readTopicIds(cluster, [topic])) };
  for (const one of await cluster.admin.listGroupOffsets(resentGroup(topic))) {
    const digest = hash("sha256", one.metadata).slice(0, 8);
    facts[`the resend position of ${placeName(one)}`] = `${one.offset} (${digest})`;
  }
  return facts;
}

async function countLetters(input: ChoiceInput, context: RouteContext) {
  const { cluster } = context;
  const { topic } = input;
  await topicNamed(context, topic);
  const assumptions = await readAssumptions(cluster, topic);
  const ranges = await stretchesOf(cluster, topic);
  const batches = new ResendBatches(
    topic,
    await cluster.admin.listGroupOffsets(resentGroup(topic)),
  );
  const isChosen = chooser(input);
  const counts = { pending: new Map<string, number>(), resent: 0, incomplete: 0, callbacks: 0 };
  const limit = new AbortController();
  const timer = cluster.clock.schedule(SCAN_MS, () => limit.abort());
  const signal = AbortSignal.any([limit.signal, context.signal]);
  try {
    for await (const letter of storedLetters(cluster, ranges, { signal })) {
      if (!isChosen(letter)) continue;
      if (batches.isResent(letter)) counts.resent++;
      else if (letter.isCallback) counts.callbacks++;
      else if (letter.isIncomplete) counts.incomplete++;
      else counts.pending.set(letter.topic, (counts.pending.get(letter.topic) ?? 0) + 1);
      if (counts.pending.size > SOURCES_MAX) break;
    }
  } catch (error) {
    if (!limit.signal.aborted) throw error;
  } finally {
    timer.cancel();
  }
  const isPartial = signal.aborted || counts.pending.size > SOURCES_MAX;
  return { ranges, assumptions, ...counts, isPartial };
}

function records(count: number): string {
  return `${count.toLocaleString("en")} ${count === 1 ? "record" : "records"}`;
}

const planResend = route({
  input: CHOICE,
  concurrencyMax: 2,
  needs: ({ topic }) => [
    ["Read", "topic", topic],
    ["Read", "group", resentGroup(topic)],
    ["Write", "transactional-id", resentGroup(topic)],
  ],
  async run(input, context) {
    const { topic } = input;
    const counts = await countLetters(input, context);
    const { ranges, pending, resent, incomplete, callbacks, isPartial } = counts;
    const total = pending.values().reduce((sum, count) => sum + count, 0);
    const flags = Object.entries({
      "--source-topic": input.sourceTopic,
      "--source-partition": input.sourcePartition,
      "--source-offset": input.sourceOffset,
      "--reason": input.reason,
    }).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
    const sourceIds = () => readTopicIds(context.cluster, pending.keys());
    const replan = async () => {
      const assumptions = await readAssumptions(context.cluster, topic);
      return { assumptions: { ...assumptions, ...(await sourceIds()) } };
    };
    const writes = Array.from(pending.keys(), (topic) => ({ operation: "Write", topic }) as const);
    const plan = {
      assumptions: { ...counts.assumptions, ...(await sourceIds()) },
      steps: Array.from(pending, ([source, count]) => `Resend ${records(count)} to ${source}`),
      warnings: [
        total > 0 && "Every group that consumes the source topic receives these records again",
        resent > 0 && `Skipping ${records(resent)} already resent`,
        incomplete > 0 && `Skipping ${records(incomplete)} stored without a value`,
        callbacks > 0 && skippedCallbacksText(callbacks),
      ].filter((warning) => warning !== false),
      obstacles: [
        ...(isPartial ? ["The topic cannot be read in time here: use the command"] : []),
        ...(await permissionObstacles(context.cluster, writes)),
      ],
    };
    const run = async ({ cluster, signal, report }: OperationContext): Promise<void> => {
      await using resending = await Resending.begin(cluster, topic);
      const batches = new ResendBatches(topic, resending.offsets);
      const warn = (message: string): void => report({ type: "warning", message });
      const options = { cluster, warn, isChosen: chooser(input), batches, resending, signal };
      let done = 0;
      for await (const count of resendChosen(storedLetters(cluster, ranges, { signal }), options)) {
        report({ type: "step", message: `Resent ${(done += count)} of ${records(total)}` });
      }
      if (done >= total) return;
      const cause = "the others were deleted or resent since the preview";
      throw new OperationFailed(`Resent ${done} of ${records(total)}: ${cause}`);
    };
    const words = ["dead-letters", "resend", ...nameWords("--topic", topic), ...flags, "--execute"];
    const command = commandLine(context.options, words);
    const title = `Resend dead letters of ${topic}`;
    return previewOf(plan, { title, command, replan, run }, context);
  },
});

export const DEAD_LETTER_ROUTES = { "deadLetters.plan": planResend };

// dead-letters resend: writes records again to the partitions that they come from.

import { reason } from "@odradek/base";
import { BrokerRefused, type Cluster, unwrap } from "@odradek/client";
import { checkPartition } from "@odradek/operations/groups/topics";
import { Failure } from "../failure.ts";
import { ProgressLine } from "../progress.ts";
import { type Choice, choiceOf } from "./choice.ts";
import type { DeadLettersContext } from "./context.ts";
import { resendChosen } from "@odradek/operations/dead_letters/resend";
import { ResendBatches } from "@odradek/operations/dead_letters/resend_batch";
import { Resending, resentGroup } from "@odradek/operations/dead_letters/resending";
import {
  storedLetters,
  type LetterRange,
  stretchesOf,
} from "@odradek/operations/dead_letters/stored_letters";
import { skippedCallbacksText } from "@odradek/operations/dead_letters/letter";
import { Summary } from "./summary.ts";

interface Plan {
  readonly summary: Summary;
  readonly resentBefore: number;
  readonly callbacks: number;
  /** Where letters are of which too little is left. */
  readonly incomplete: readonly string[];
}

/** Shown if nothing is executed. */
export async function resendLetters(context: DeadLettersContext): Promise<void> {
  const { cluster, flags, terminal } = context;
  const { topic, execute = false, dryRun = false, json = false } = flags;
  if (execute && dryRun) throw new Failure("resend takes only one of --execute and --dry-run");
  const isChosen = choiceOf(flags);
  const stretches = await stretchesOf(cluster, topic);
  await using resending = execute ? await Resending.begin(cluster, topic) : undefined;
  const offsets = resending?.offsets ?? (await cluster.admin.listGroupOffsets(resentGroup(topic)));
  const batches = new ResendBatches(topic, offsets, { keepsTimestamps: flags.keepTimestamps });
  const plan = await planOf(context, { stretches, isChosen, batches });
  await checkSources(cluster, plan.summary);
  tellOf(context, plan);
  if (resending !== undefined) {
    await carryOut(context, { stretches, isChosen, batches, resending, total: plan.summary.total });
  } else if (!dryRun) {
    terminal.remark("Dry run: use --execute to resend these records", "warning");
  }
  const { counts, total } = plan.summary;
  if (execute) terminal.remark(`${total} ${total === 1 ? "record is" : "records are"} resent`);
  if (!json) return plan.summary.print(terminal, { withResent: false });
  const records = counts.map(({ resent: _, ...one }) => one);
  terminal.print(JSON.stringify({ isExecuted: execute, records }));
}

interface Way {
  readonly stretches: readonly LetterRange[];
  readonly isChosen: Choice;
  readonly batches: ResendBatches;
}

async function planOf(
  { cluster, terminal }: DeadLettersContext,
  { stretches, isChosen, batches }: Way,
): Promise<Plan> {
  using progress = new ProgressLine(terminal, { unit: "records" });
  const summary = new Summary();
  const incomplete: string[] = [];
  let resentBefore = 0;
  let callbacks = 0;
  for await (const letter of storedLetters(cluster, stretches)) {
    progress.add(1);
    if (!isChosen(letter)) continue;
    const { topic, partition, offset = "?" } = letter;
    if (batches.isResent(letter)) resentBefore++;
    else if (letter.isCallback) callbacks++;
    else if (letter.isIncomplete) incomplete.push(`${topic}-${partition} at offset ${offset}`);
    else summary.add(letter);
  }
  return { summary, resentBefore, callbacks, incomplete };
}

/** Failure if a topic or partition is not there any more. */
async function checkSources({ admin }: Cluster, { counts }: Summary): Promise<void> {
  const described = await admin.describeTopics([...new Set(counts.map(({ topic }) => topic))]);
  for (const { topic, partition } of counts) {
    const known = described.get(topic);
    if (known instanceof BrokerRefused) {
      const remedy = "Use --source-topic to select the records of another topic";
      throw new Failure(`Cannot resend to topic "${topic}": ${known.message}. ${remedy}`);
    }
    checkPartition(unwrap(known), partition);
  }
}

function tellOf(
  { flags, terminal }: DeadLettersContext,
  { summary, resentBefore, callbacks, incomplete }: Plan,
): void {
  if (callbacks > 0) terminal.remark(skippedCallbacksText(callbacks), "warning");
  if (resentBefore > 0) {
    const records = resentBefore === 1 ? "record was" : "records were";
    terminal.remark(`${resentBefore} ${records} already resent: skipped`);
  }
  if (incomplete.length > 0) {
    const places = incomplete.slice(0, 5).join(", ") + (incomplete.length > 5 ? ", …" : "");
    const what = `Skipped ${incomplete.length} records that were dead-lettered without values`;
    terminal.remark(`${what}: they may still be in ${places}`, "warning");
  }
  if (summary.total === 0) return;
  terminal.remark(
    "Resent records are appended to the end of their partitions. Those with the same key keep " +
      "their relative order. Every group that consumes the topic receives them again.",
  );
  terminal.remark(
    flags.keepTimestamps === true
      ? "They keep their timestamps, so retention may delete old ones before they are consumed."
      : "They get new timestamps. If a consumer uses them as event time, add --keep-timestamps.",
  );
}

async function carryOut(
  { cluster, terminal }: DeadLettersContext,
  way: Way & { readonly resending: Resending; readonly total: number },
): Promise<void> {
  const { stretches, resending, total } = way;
  if (!resending.isOnce) {
    const what = "These brokers do not support transactions";
    terminal.remark(
      `${what}: if this command is killed, some records may be resent twice`,
      "warning",
    );
  }
  const interruption = terminal.interruption();
  using progress = new ProgressLine(terminal, { unit: "records", total });
  let done = 0;
  try {
    const letters = storedLetters(cluster, stretches);
    const warn = (message: string): void => terminal.remark(message, "warning");
    const options = { ...way, cluster, warn, signal: interruption };
    for await (const count of resendChosen(letters, options)) {
      done += count;
      progress.reach(done);
    }
  } catch (error) {
    const why = interruption.aborted ? "Interrupted" : reason(error);
    const sofar = `${done} of ${total} records were resent`;
    throw new Failure(`${why}. ${sofar}: run the same command again to resend the rest`, {
      cause: error,
    });
  }
}

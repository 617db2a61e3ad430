// Reverses a link between two clusters. Each round reads the state of both (`state.ts`) and takes
// the next step for every topic, so a resumed switch runs the same code as an uninterrupted one.

import { idKeyOf, sleep, type Uuid, ZERO_UUID } from "@odradek/base";
import { TRUNCATIONS_MAX } from "@odradek/metadata/extensions/formats";
import type { SwitchTopic } from "@odradek/protocol/messages/odradek/switches";
import { judgeConsequences } from "../../assessment/change.ts";
import { recordsText } from "../../assessment/expiry.ts";
import { type OperationContext, OperationFailed } from "../../operation.ts";
import { planPromotion, promote } from "../cutover.ts";
import { forEachTopic } from "../each_topic.ts";
import { waitForLeaders } from "../leader_wait.ts";
import { alterLink } from "../requests.ts";
import { abortSwitch } from "./abort.ts";
import { assessDeletedOffsets } from "./deleted_offsets.ts";
import { fenceTopics, settleTopics, topicNames } from "./fences.ts";
import { resetDivergedGroups } from "./group_resets.ts";
import { divergenceObstacle, lostRecordsWarning, pairObstacles, planAbort } from "./plan.ts";
import { failureOf, readSwitchTopics, sendStep } from "./requests.ts";
import { type SavedRecords, saveRecords } from "./saved_records.ts";
import {
  type ComparedTopic,
  comparePair,
  oldTopics,
  readReversal,
  readSources,
  type Reversal,
  reversalOf,
  type ReversalRequest,
  type ReversalState,
} from "./state.ts";

export interface ReversalResult {
  /** What this run has saved, or has found saved before it truncated. */
  readonly saved: readonly SavedRecords[];
  /** What the old primary had deleted before it could be saved. */
  readonly lost: readonly { readonly topic: string; readonly offsets: number }[];
}

/** By topic. */
interface Totals {
  readonly saved: Map<string, SavedRecords>;
  readonly lost: Map<string, number>;
}

export const DRAIN_TIMEOUT_MS = 120_000;
const BACKOFF_MS = 1000;
const FAILED_ROUNDS_MAX = 5;

/** `context` is that of the new primary. Call it only if `planReversal` has no obstacles. */
export async function reverseLink(
  context: OperationContext,
  request: ReversalRequest,
): Promise<ReversalResult> {
  const reversal = reversalOf(context, request);
  const { old, next, link, sourceLink } = reversal;
  const { settings, promoted, link: status } = await promoteAll(reversal);
  await fenceTopics(old, oldTopics(promoted));
  const usedTopics = promoted.map(({ name, next: { topicId } }) => ({ name, topicId }));
  await sendStep(old, { action: "link", link: sourceLink, settings, usedTopics });
  const totals: Totals = { saved: new Map(), lost: new Map() };
  for (let failedRounds = 0; ;) {
    const state = await checkedState(reversal);
    if (state.mirrored.length > 0) {
      const cause = `A resync has made this cluster mirror ${topicNames(state.mirrored)} again`;
      throw new OperationFailed(`${cause}: run the command again`);
    }
    if (state.promoted.length === 0) break;
    const failures = await demoteAll(reversal, state, totals);
    if (failures.length === 0) continue;
    if (++failedRounds === FAILED_ROUNDS_MAX) {
      const progress =
        "The new primary accepts writes, but the old one does not mirror all topics yet";
      throw new OperationFailed(`${failures.join(". ")}. ${progress}: run the command again`);
    }
    await sleep(next.cluster.clock, BACKOFF_MS, next.signal);
  }
  // A link that was paused before its failover would stay unhealthy.
  if (status.isPaused) await alterLink(next, { link, action: "resume" });
  await sendStep(next, { action: "finish", link });
  await waitForLeaders(
    next,
    promoted.map(({ name }) => name),
  );
  const lost = Array.from(totals.lost, ([topic, offsets]) => ({ topic, offsets }));
  return { saved: [...totals.saved.values()], lost };
}

async function checkedState(reversal: Reversal): Promise<ReversalState> {
  const state = await readReversal(reversal);
  const obstacles = pairObstacles(state);
  if (obstacles.length > 0) throw new OperationFailed(obstacles.join(". "));
  return state;
}

/** Returns the state once the new primary mirrors nothing, and can create no more mirrors. */
async function promoteAll(reversal: Reversal): Promise<ReversalState> {
  const { next, link, timeoutMs = DRAIN_TIMEOUT_MS } = reversal;
  const { clock } = next.cluster;
  const deadlineMs = clock.monotonic() + timeoutMs;
  const fenced = new Set<Uuid>();
  for (let failures = 0; ;) {
    const state = await checkedState(reversal);
    await restoreFences(reversal, liftedOf(oldTopics(state.promoted), fenced));
    checkFences(oldTopics(state.mirrored), fenced);
    if (state.mirrored.length === 0) {
      if (state.link.isClosed) return state;
      await alterLink(next, { link, action: "close" });
      continue;
    }
    const failure = await drain(reversal, state, fenced).catch((error: unknown) =>
      failureOf(next, error),
    );
    if (failure === undefined) continue;
    if (clock.monotonic() > deadlineMs) throw await giveUp(reversal, failure);
    // The first attempts usually fail, since the fence has begun new leader epochs.
    if (++failures % 5 === 0) next.report({ type: "step", message: `Waiting: ${failure}` });
    await sleep(clock, BACKOFF_MS, next.signal);
  }
}

function liftedOf(topics: readonly SwitchTopic[], fenced: ReadonlySet<Uuid>): SwitchTopic[] {
  return topics.filter(({ topicId, fenceId }) => fenceId === null && fenced.has(topicId));
}

/** An unfence does not reach the new primary, so it cannot cancel a promotion in flight. */
async function restoreFences({ old }: Reversal, lifted: readonly SwitchTopic[]): Promise<void> {
  if (lifted.length === 0) return;
  const message =
    `Another command lifted the fence of ${topicNames(lifted)} during the promotion, ` +
    "so both clusters have accepted writes";
  old.report({ type: "warning", message });
  await fenceTopics(old, lifted);
}

function checkFences(topics: readonly SwitchTopic[], fenced: ReadonlySet<Uuid>): void {
  const lifted = liftedOf(topics, fenced);
  if (lifted.length === 0) return;
  throw new OperationFailed(
    `Another command has lifted the fence of ${topicNames(lifted)}, so the switch has stopped: ` +
      "run it again, or add --abort to lift any other fences",
  );
}

/** Promotes only fenced topics. One that the link adds meanwhile is left to the next round. */
async function drain(
  { old, next, link, allowDataLoss, timeoutMs, drained }: Reversal,
  { mirrored }: ReversalState,
  fenced: Set<Uuid>,
): Promise<string | undefined> {
  await fenceTopics(old, oldTopics(mirrored));
  for (const { topicId } of oldTopics(mirrored)) fenced.add(topicId);
  await settleTopics(old, oldTopics(mirrored), timeoutMs);
  const plan = await planPromotion(next, {
    link,
    allowDataLoss,
    isSwitch: true,
    topics: mirrored.map(({ name }) => name),
  });
  if (plan.obstacles.length > 0) return plan.obstacles.join(". ");
  const epochs = new Map(plan.partitions.map((one) => [idKeyOf(one), one.leaderEpoch]));
  // An abort begins new epochs, and then lifts the fences: see abort.ts.
  await promote(next, plan, async (partitions) => {
    if (partitions.some((one) => one.leaderEpoch !== epochs.get(idKeyOf(one)))) {
      throw new OperationFailed("The mirrors have changed their leaders");
    }
    const current = await readSwitchTopics(old, "");
    const topics = mirrored.flatMap(({ name }) => current.get(name) ?? []);
    checkFences(topics, fenced);
  });
  for (const { topicId } of oldTopics(mirrored)) drained.add(topicId);
  return undefined;
}

async function giveUp(reversal: Reversal, failure: string): Promise<OperationFailed> {
  const { topics, obstacles } = await planAbort(reversal.next, reversal);
  if (obstacles.length > 0) {
    return new OperationFailed(
      `${failure}. No cluster accepts writes to ${topicNames(topics)}: run the command again`,
    );
  }
  await abortSwitch(reversal.next, reversal, topics);
  return new OperationFailed(
    `${failure}. The switch was aborted, and the source accepts writes again`,
  );
}

/** Returns the failures. That of one topic does not hold back the others. */
async function demoteAll(
  reversal: Reversal,
  state: ReversalState,
  totals: Totals,
): Promise<string[]> {
  const { old, sourceLink: link } = reversal;
  const failures: string[] = [];
  const attempt = (name: string, step: () => Promise<void>): Promise<void> =>
    step().catch((error: unknown) => void failures.push(`Topic ${name}: ${failureOf(old, error)}`));
  // Each topic may wait for minutes, for its transactions or replicas.
  const settled = new Set<string>();
  await forEachTopic(state.promoted, ({ name, old: topic }) =>
    attempt(name, async () => {
      if (topic?.fenceId === null) throw new OperationFailed("Its fence was lifted meanwhile");
      if (topic !== undefined) await settleTopics(old, [topic]);
      settled.add(name);
    }),
  );
  const sourceOf = await readSources(reversal, state);
  const compared: ComparedTopic[] = [];
  for (const pair of state.promoted.filter(({ name }) => settled.has(name))) {
    await attempt(pair.name, async () => {
      const source = sourceOf(pair.name);
      if (pair.old === undefined) {
        return await sendStep(old, {
          action: "replace",
          link,
          source,
          topic: pair.name,
          topicId: ZERO_UUID,
        });
      }
      const topic = await comparePair(reversal, { ...pair, old: pair.old }, source);
      if (!topic.logs.every((log) => log.isSettled && !log.isSourceMirror)) {
        throw new OperationFailed("Its leaders have changed meanwhile");
      }
      await save(reversal, topic, totals);
      compared.push(topic);
    });
  }
  await checkDeletedOffsets(reversal, state, compared);
  // The link corrects only the groups that the new primary has too.
  await resetDivergedGroups(reversal, compared);
  for (const topic of compared) {
    const truncations = topic.truncations.slice(0, TRUNCATIONS_MAX);
    await attempt(topic.name, async () => {
      if (truncations.length === 0) return await demote(reversal, topic);
      await sendStep(old, { action: "truncate", link, truncations }, topic.old);
      old.report({ type: "step", message: `Truncated topic ${topic.name} at the old primary` });
    });
  }
  return failures;
}

/** Retention and compaction at the new primary can require a copy that the plan did not have. */
async function checkDeletedOffsets(
  reversal: Reversal,
  { settings }: ReversalState,
  topics: readonly ComparedTopic[],
): Promise<void> {
  const deleted = topics.flatMap(({ name, recopyCause }) => (recopyCause ? name : []));
  const losses = await assessDeletedOffsets(reversal, settings, new Set(deleted));
  const { obstacles } = judgeConsequences(losses, reversal);
  if (obstacles.length > 0) throw new OperationFailed(obstacles.join(". "));
}

async function save(
  reversal: Reversal,
  topic: ComparedTopic,
  { saved, lost }: Totals,
): Promise<void> {
  // Retention runs until the fence, so this can be more than the plan has counted.
  if (topic.lostOffsets > 0 && !lost.has(topic.name)) {
    lost.set(topic.name, topic.lostOffsets);
    reversal.old.report({ type: "warning", message: lostRecordsWarning(topic) });
  }
  if (topic.ranges.length === 0) return;
  if (!reversal.saveDiverged) throw new OperationFailed(divergenceObstacle(topic));
  const result = await saveRecords(reversal, topic);
  if (result.records === 0 || saved.has(topic.name)) return;
  saved.set(topic.name, result);
  const message = `Saved ${recordsText(result.records)} in topic ${result.savedTopic}`;
  reversal.next.report({ type: "step", message });
}

async function demote({ old, sourceLink: link }: Reversal, topic: ComparedTopic): Promise<void> {
  const { name, recopyCause, source, next } = topic;
  const action = recopyCause === undefined ? "demote" : "replace";
  const truncations = topic.logs.flatMap(({ endOffset, sourceEndOffset }, partition) =>
    endOffset === 0 && sourceEndOffset > 0 ? [{ partition, endOffset }] : [],
  );
  await sendStep(old, { action, link, source, truncations, cutoverMs: next.cutoverMs }, topic.old);
  const how = recopyCause === undefined ? "" : ` from its start, because ${recopyCause}`;
  old.report({ type: "step", message: `The old primary mirrors topic ${name}${how}` });
}

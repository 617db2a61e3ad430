// Aborts a switch that may still be running. A promotion reads the leader epochs of the mirrors,
// checks the fences, and is valid only in those epochs. New epochs therefore cancel one in flight.

import type { SwitchTopic } from "@odradek/protocol/messages/odradek/switches";
import { type OperationContext, OperationFailed } from "../../operation.ts";
import { forEachTopic } from "../each_topic.ts";
import { waitForLeaders } from "../leader_wait.ts";
import { fenceTopics, unfenceTopics } from "./fences.ts";
import { lateAbortObstacle } from "./plan.ts";
import { readSwitchTopics, sendStep } from "./requests.ts";
import { type Reversal, reversalOf, type ReversalRequest } from "./state.ts";

/** `topics` are those of `planAbort`. */
export async function abortSwitch(
  context: OperationContext,
  request: ReversalRequest,
  topics: readonly SwitchTopic[],
): Promise<void> {
  const reversal = reversalOf(context, request);
  let promoted = await cancelPromotions(reversal, topics);
  if (promoted.length === 0) {
    await unfenceTopics(reversal.old, topics);
    // If this command has stalled, a later attempt may have found the fences still in place.
    promoted = await cancelPromotions(reversal, topics);
    const writable = promoted.map((one) => ({ ...one, fenceId: null }));
    await fenceTopics(reversal.old, writable);
  }
  if (promoted.length > 0) throw new OperationFailed(lateAbortObstacle(promoted));
  await waitForLeaders(
    reversal.old,
    topics.map(({ name }) => name),
  );
}

/** Returns the topics for which it was too late. */
async function cancelPromotions(
  { next, link }: Reversal,
  topics: readonly SwitchTopic[],
): Promise<SwitchTopic[]> {
  await forEachTopic(topics, ({ name }) => sendStep(next, { action: "cancel", link, topic: name }));
  const current = await readSwitchTopics(next, link);
  return topics.filter(({ name }) => current.get(name)?.isPromoted);
}

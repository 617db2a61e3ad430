// The subcommands of `odradek mirror`, without the flags that allow a loss. Only `unfence`,
// which deletes nothing, gets its flag.

import type { Random } from "@odradek/base";
import {
  failOver,
  planFailover,
  planPromotion,
  promote,
} from "@odradek/operations/mirroring/cutover";
import { planDeletion, planLink, planResume } from "@odradek/operations/mirroring/links";
import { alterLink } from "@odradek/operations/mirroring/requests";
import { abortSwitch } from "@odradek/operations/mirroring/switch/abort";
import { planUnfence, unfenceTopics } from "@odradek/operations/mirroring/switch/fences";
import { planAbort, planReversal } from "@odradek/operations/mirroring/switch/plan";
import { planResync, resync } from "@odradek/operations/mirroring/switch/resync";
import { reverseLink } from "@odradek/operations/mirroring/switch/reverse";
import {
  type OperationContext,
  OperationFailed,
  type OperationPlan,
} from "@odradek/operations/operation";
import type { Site } from "../mirroring/site.ts";
import { oneOf } from "../workload/chances.ts";
import { TOPIC_NAMES } from "./writers.ts";

export interface Invocation {
  readonly site: Site;
  readonly source: Site;
  readonly signal: AbortSignal;
  readonly random: Random;
  /** Receives the warnings of executed plans and of their commands. */
  readonly warn: (message: string) => void;
}

export type CommandName = keyof ReturnType<typeof commandsOf>;

export function commandsOf({ site, source, signal, random, warn }: Invocation) {
  const report: OperationContext["report"] = (event) => {
    if ("message" in event) site.world.transcript.note(site.name, event.type, event.message);
    if (event.type === "warning") warn(event.message);
  };
  const context = { ...site.context, signal, report };
  const [link, topic] = [source.name, oneOf(random, TOPIC_NAMES)];
  const cutover = { link, topics: random.below(2) === 0 ? [topic] : undefined };
  const reversal = {
    ...site.reversalOf(source),
    saveDiverged: random.below(4) > 0,
    timeoutMs: 40_000,
  };
  const approved = async <Plan extends Partial<OperationPlan>>(planning: Promise<Plan>) => {
    const plan = await planning;
    if (plan.obstacles?.length || plan.steps?.length === 0) {
      throw new OperationFailed(plan.obstacles?.join(". ") || "Nothing to do");
    }
    // The clusters change between a plan and its execution.
    await site.pass(oneOf(random, [0, 0, 3000]));
    signal.throwIfAborted();
    for (const message of plan.warnings ?? []) warn(message);
    return plan;
  };
  const alter = (action: "pause" | "resume" | "delete") => alterLink(context, { link, action });
  return {
    create: async () => {
      const { settings } = await approved(planLink(context, link, {}));
      await alterLink(context, { link, action: "create", settings });
    },
    pause: () => alter("pause"),
    resume: () => approved(planResume(context, link)).then(() => alter("resume")),
    delete: () => approved(planDeletion(context, link)).then(() => alter("delete")),
    promote: async () => await promote(context, await approved(planPromotion(context, cutover))),
    failover: async () => await failOver(context, await approved(planFailover(context, cutover))),
    resync: async () => await resync(context, await approved(planResync(context, link, { topic }))),
    reverse: () =>
      approved(planReversal(context, reversal)).then(() => reverseLink(context, reversal)),
    abort: async () => {
      const { topics } = await approved(planAbort(context, reversal));
      await abortSwitch(context, reversal, topics);
    },
    unfence: async () =>
      await unfenceTopics(
        context,
        (await approved(planUnfence(context, { allowDataLoss: true }))).topics,
      ),
  };
}

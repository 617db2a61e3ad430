// Reads the state of a switch, compares logs, and sends single steps.

import { reason, unlessAborted } from "@odradek/base";
import { atMost } from "@odradek/base/async/at_most";
import { BrokerRefused } from "@odradek/client";
import { mayRetry } from "@odradek/client/refused";
import {
  AlterSwitch,
  CompareMirror,
  DescribeSwitch,
  type LogComparison,
  type SwitchAction,
  type SwitchTopic,
} from "@odradek/protocol/messages/odradek/switches";
import type { RequestDraft } from "@odradek/protocol/schema/mod";
import { type OperationContext, OperationFailed, waitUntil } from "../../operation.ts";
import { listExtensionState } from "../../snapshot/extension_state.ts";
import { send } from "../requests.ts";

export interface LinkSource {
  readonly link: string;
  readonly sourceClusterId: string;
}

type Step = Partial<RequestDraft<typeof AlterSwitch>> & { readonly action: SwitchAction };

/** With this source, a comparison only describes the local logs. */
export const NO_SOURCE: LinkSource = { link: "", sourceClusterId: "" };

const COMPARISONS_MAX = 8;
const EPOCH_TIMEOUT_MS = 30_000;

/** By name. Throws OperationFailed unless all nodes implement fences. */
export async function readSwitchTopics(
  context: OperationContext,
  link: string,
): Promise<Map<string, SwitchTopic>> {
  const { cluster, signal } = context;
  // Kafka would close the connection, like one that has failed.
  const nodes = await cluster.persist(() => cluster.nodes(), { signal });
  const listings = nodes.map(({ id }) => listExtensionState(cluster, [id], "fences"));
  if ((await unlessAborted(Promise.race(listings), signal)) === null) {
    throw new OperationFailed(`Cluster ${cluster.view.clusterId} runs Kafka or an older release`);
  }
  const { topics, problem } = await send(context, DescribeSwitch, { link });
  if (problem !== null) throw new OperationFailed(problem);
  return new Map(topics.map((one) => [one.name, one]));
}

export async function sendStep(
  context: OperationContext,
  step: Step,
  topic?: SwitchTopic,
): Promise<void> {
  const empty = {
    link: "",
    leaderEpochs: [],
    truncations: [],
    usedTopics: [],
    settings: null,
    source: null,
  };
  const subject = topic && {
    topic: topic.name,
    topicId: topic.topicId,
    leaderEpochs: topic.leaderEpochs,
  };
  await send(context, AlterSwitch, { ...empty, ...subject, ...step });
}

/** By partition. No result is from before the topic's `leaderEpochs`. */
export function compareTopic(
  context: OperationContext,
  { name: topic, topicId, leaderEpochs }: SwitchTopic,
  { link, sourceClusterId }: LinkSource,
): Promise<LogComparison[]> {
  const gate = atMost(COMPARISONS_MAX);
  const comparisons = leaderEpochs.map((leaderEpoch, partition) => {
    const leader = { ...context, target: { leaderOf: { topic, partition } } };
    const compare = async (): Promise<LogComparison | undefined> => {
      const found = await send(leader, CompareMirror, {
        link,
        sourceClusterId,
        topicId,
        partition,
      });
      return found.leaderEpoch >= leaderEpoch ? found : undefined;
    };
    const timeoutMessage = `The leader of ${topic}-${partition} cannot compare its log`;
    return gate(() => waitUntil(context, compare, { timeoutMs: EPOCH_TIMEOUT_MS, timeoutMessage }));
  });
  return Promise.all(comparisons);
}

/** The message of an expected failure. Throws any other error, and an interruption. */
export function failureOf({ signal }: OperationContext, error: unknown): string {
  signal.throwIfAborted();
  if (error instanceof BrokerRefused || error instanceof OperationFailed || mayRetry(error))
    return reason(error);
  throw error;
}

// DeleteTopics: from brokers that hand it on, or from tools that ask the controller itself.

import { ZERO_UUID } from "@odradek/base";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import {
  CLUSTER,
  type Endpoint,
  endpoint,
  type Hooks,
  type RequestContext,
} from "@odradek/network";
import { DeleteTopics } from "@odradek/protocol/messages/delete_topics";
import { Refusal } from "@odradek/protocol/refusal";
import { decideDeleteTopics, type TopicRights } from "../decide/delete_topics.ts";
import type { PartitionChanges } from "../partition_changes.ts";

/** Clients know THROTTLING_QUOTA_EXCEEDED from here on (KIP-599). */
const THROTTLES_SINCE = 5;

export function deleteTopicsEndpoint(
  changes: PartitionChanges,
  hooks: Hooks,
  config: ResolvedConfig,
): Endpoint {
  return endpoint(DeleteTopics, {
    async handle(request, context) {
      if (!config.value("delete.topic.enable")) throw new Refusal("TOPIC_DELETION_DISABLED");
      const rightsOn = topicRights(hooks, context);
      const { reply: responses, throttleTimeMs } = await changes.decide(
        context,
        THROTTLES_SINCE,
        (next, given, budget) => decideDeleteTopics(next, { request, rightsOn, budget }, given),
      );
      return { responses, throttleTimeMs };
    },
    refuse: ({ topics, topicNames }, { code: errorCode }) => ({
      responses: [
        ...topics.map(({ name, topicId }) => ({ name, topicId, errorCode })),
        ...topicNames.map((name) => ({ name, topicId: ZERO_UUID, errorCode })),
      ],
    }),
  });
}

/** Asks once for each topic. Delete on the cluster is enough for all of them. */
function topicRights(hooks: Hooks, context: RequestContext): (name: string) => TopicRights {
  const isOpen = hooks.allows(context, "Delete", CLUSTER);
  const known = new Map<string, TopicRights>();
  return (name) => {
    if (isOpen) return { mayDescribe: true, mayDelete: true };
    const resource = { type: "Topic", name } as const;
    return known.getOrInsertComputed(name, () => ({
      mayDescribe: hooks.authorize(context, "Describe", resource),
      mayDelete: hooks.authorize(context, "Delete", resource),
    }));
  };
}

// VerifyRemoteLog: checks the objects of a tiered partition for a few seconds. It changes nothing,
// but needs Alter on the cluster because downloads cost money.

import { safeInteger } from "@odradek/base";
import { storedTopicConfigs, tieringIdOf, topicNamed } from "@odradek/metadata";
import { CLUSTER, type Endpoint, endpoint } from "@odradek/network";
import { VerifyRemoteLog } from "@odradek/protocol/messages/odradek/verify_remote_log";
import { Refusal } from "@odradek/protocol/refusal";
import type { Services } from "./services.ts";

export function verifyRemoteLogEndpoint({
  hooks,
  image,
  tiered,
}: Pick<Services, "hooks" | "image" | "tiered">): Endpoint {
  return endpoint(VerifyRemoteLog, {
    async handle({ topic, partition, fromOffset, isDeep }, context) {
      if (!hooks.authorize(context, "Alter", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      const found = topicNamed(image(), topic);
      const tieringId = tieringIdOf(storedTopicConfigs(image(), topic));
      if (!found?.partitions[partition] || tieringId === undefined || tiered === undefined) {
        throw new Refusal("UNKNOWN_TOPIC_OR_PARTITION", "The partition is deleted or not tiered");
      }
      const outcome = await tiered.verify({
        partition: { topic, topicId: found.id, tieringId, partition },
        fromOffset: Math.max(0, safeInteger(fromOffset)),
        isDeep,
      });
      if (!outcome.ok) throw new Refusal("KAFKA_STORAGE_ERROR", outcome.message);
      const { segments, bytes, problems, nextOffset, endOffset } = outcome.value;
      const offsets = { nextOffset: BigInt(nextOffset), endOffset: BigInt(endOffset) };
      return { segments, bytes: BigInt(bytes), problems, ...offsets };
    },
    refuse: (_, { code, message }) => ({ errorCode: code, errorMessage: message, problems: [] }),
  });
}

// The state of a tiered replica in a DescribeLogDirs response.

import type { PartitionRef } from "@odradek/base";
import { storedTopicConfigs, tieringIdOf } from "@odradek/metadata";
import { topicSetting } from "@odradek/metadata/configs/topic_config";
import type { DescribeLogDirsResponse } from "@odradek/protocol/messages/describe_log_dirs";
import type { LocatedAnswer } from "../partitions/service.ts";
import type { Services } from "./services.ts";

type TopicResult = DescribeLogDirsResponse["results"][number]["topics"][number];
export type TieringDraft = Exclude<TopicResult["partitions"][number]["tiering"], undefined>;

/** A store's error can quote a response of any size, and every partition repeats it. */
const MESSAGE_LENGTH_MAX = 1000;

export function tieringDraft(
  { topicId, partition, sizeBytes, tiering }: PartitionRef & LocatedAnswer,
  { image, nodeId, config }: Pick<Services, "image" | "nodeId" | "config">,
): TieringDraft {
  const topic = tiering && image().topics.get(topicId);
  const configs = topic && storedTopicConfigs(image(), topic.name);
  const tieringId = tieringIdOf(configs);
  if (tiering === undefined || configs === undefined || tieringId === undefined) return null;
  // A new replica skips uploaded records only after OFFSET_MOVED_TO_TIERED_STORAGE.
  const skipsUploaded =
    tiering.logStartOffset < tiering.localStartOffset &&
    config.value("follower.fetch.last.tiered.offset.enable");
  return {
    topicId,
    tieringId,
    isLeader: topic?.partitions[partition]?.leader === nodeId,
    isConfirmed: tiering.isConfirmed,
    isCopyDisabled: topicSetting("remote.log.copy.disable", configs, config),
    logStartOffset: BigInt(tiering.logStartOffset),
    localStartOffset: BigInt(tiering.localStartOffset),
    uploadedOffset: BigInt(tiering.uploadedOffset),
    remoteBytes: BigInt(tiering.remoteBytes),
    remoteSegments: tiering.remoteSegments,
    localOnlyBytes: BigInt(tiering.localOnlyBytes),
    copyBytes: BigInt(skipsUploaded ? tiering.localOnlyBytes : sizeBytes),
    lagBytes: BigInt(tiering.lagBytes),
    lagSegments: tiering.lagSegments,
    lagMs: BigInt(Math.round(tiering.lagMs)),
    haltReason: tiering.haltReason?.slice(0, MESSAGE_LENGTH_MAX) ?? null,
    storeError: tiering.storeError?.slice(0, MESSAGE_LENGTH_MAX) ?? null,
  };
}

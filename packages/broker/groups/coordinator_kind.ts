// The group coordinator: its topic, state machine and settings.

import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { SIZE_LIMIT_MIN } from "@odradek/metadata/guards/state_topics";
import { OFFSETS_TOPIC } from "../cluster/internal_topics/definitions.ts";
import type { CoordinatorKind } from "../coordinators/kinds.ts";
import type { CoordinatorSettings } from "../coordinators/runtime/settings.ts";
import { groupDriver } from "./driver.ts";
import { groupsFold, type GroupTypes } from "./fold.ts";
import { consumerGroupSettings, type GroupSettings } from "./settings.ts";
import { shareGroupSettings } from "./share/settings.ts";
import { streamsGroupSettings } from "./streams/settings.ts";

const MINUTE_MS = 60_000;
/** Bounds the offsets that abandoned groups have in idle and compacted topics. */
const RETENTION_MS_MAX = 365 * 24 * 60 * MINUTE_MS;

/**
 * The least time that a new group waits for more members. Consumers that start together are some
 * milliseconds apart: the first would get all partitions, and have to give most of them back.
 */
const GATHERING_MS = 20;

/** The coordinators of groups, whose keys are group ids. */
export const GROUPS: CoordinatorKind<GroupTypes> = {
  keyType: 0,
  lookup: {
    since: 0,
    operation: "Describe",
    resource: (name) => ({ type: "Group", name }),
    denial: "GROUP_AUTHORIZATION_FAILED",
  },
  topic: OFFSETS_TOPIC,
  fold: groupsFold,
  driver: groupDriver,
  settings: groupSettings,
};

export function groupSettings(config: ResolvedConfig): CoordinatorSettings<GroupSettings> {
  const retentionMs = config.value("offsets.retention.minutes") * MINUTE_MS;
  return {
    lingerMs: config.value("group.coordinator.append.linger.ms"),
    commitTimeoutMs: config.value("offsets.commit.timeout.ms"),
    loadBytes: config.value("offsets.load.buffer.size"),
    codec: config.value("offsets.topic.compression.codec"),
    choresMs: config.value("offsets.retention.check.interval.ms"),
    decisions: {
      initialRebalanceDelayMs: Math.max(
        config.value("group.initial.rebalance.delay.ms"),
        GATHERING_MS,
      ),
      membersMax: config.value("group.max.size"),
      metadataLengthMax: config.value("offset.metadata.max.bytes"),
      retentionMs,
      retentionMsMax: config.isSet("offsets.retention.minutes") ? retentionMs : RETENTION_MS_MAX,
      batchBytesMax: Math.max(SIZE_LIMIT_MIN, config.value("message.max.bytes")),
      consumer: consumerGroupSettings(config),
      share: shareGroupSettings(config),
      streams: streamsGroupSettings(config),
    },
  };
}

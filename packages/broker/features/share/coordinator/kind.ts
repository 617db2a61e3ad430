// The share coordinator: its topic, state machine and settings.

import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { CLUSTER } from "@odradek/network";
import { SHARE_STATE_TOPIC } from "../../../cluster/internal_topics/definitions.ts";
import type { CoordinatorKind } from "../../../coordinators/kinds.ts";
import type { CoordinatorSettings } from "../../../coordinators/runtime/settings.ts";
import { parseShareKey, shareKeyOf } from "../key.ts";
import { shareDriver } from "./driver.ts";
import { shareFold } from "./fold.ts";
import type { ShareCoordinatorSettings, ShareTypes } from "./types.ts";

/** The share coordinators, whose keys name share partitions. Only brokers use them. */
export const SHARE_STATE: CoordinatorKind<ShareTypes> = {
  keyType: 2,
  lookup: {
    since: 6,
    operation: "ClusterAction",
    resource: () => CLUSTER,
    denial: "CLUSTER_AUTHORIZATION_FAILED",
    normalize: (key) => shareKeyOf(parseShareKey(key)),
  },
  topic: SHARE_STATE_TOPIC,
  fold: shareFold,
  driver: () => shareDriver,
  settings: shareStateSettings,
};

function shareStateSettings(config: ResolvedConfig): CoordinatorSettings<ShareCoordinatorSettings> {
  const coldSnapshotMs = config.value("share.coordinator.cold.partition.snapshot.interval.ms");
  return {
    lingerMs: config.value("share.coordinator.append.linger.ms"),
    commitTimeoutMs: config.value("share.coordinator.write.timeout.ms"),
    loadBytes: config.value("share.coordinator.load.buffer.size"),
    codec: config.value("share.coordinator.state.topic.compression.codec"),
    choresMs: coldSnapshotMs,
    decisions: {
      updatesPerSnapshot: config.value("share.coordinator.snapshot.update.records.per.snapshot"),
      coldSnapshotMs,
      pruneMs: config.value("share.coordinator.state.topic.prune.interval.ms"),
    },
  };
}

// The broker configuration that the decisions of streams groups follow.

import {
  type OverridableSetting,
  overridableSetting,
  type ResolvedConfig,
} from "@odradek/metadata/configs/mod";
import { type EpochGroupSettings, epochGroupSettings } from "../epochs/settings.ts";

export interface StreamsGroupSettings extends EpochGroupSettings {
  readonly initialRebalanceDelay: OverridableSetting;
  readonly standbyReplicas: OverridableSetting;
  readonly taskOffsetInterval: OverridableSetting;
  readonly acceptableRecoveryLag: OverridableSetting;
  /** The client tags that members are expected to have, unless their group overrides the list. */
  readonly requiredTags: readonly string[];
}

export function streamsGroupSettings(config: ResolvedConfig): StreamsGroupSettings {
  return {
    ...epochGroupSettings("streams", config),
    initialRebalanceDelay: overridableSetting("streams.initial.rebalance.delay.ms", config),
    standbyReplicas: overridableSetting("streams.num.standby.replicas", config),
    taskOffsetInterval: overridableSetting("streams.task.offset.interval.ms", config),
    acceptableRecoveryLag: overridableSetting("streams.acceptable.recovery.lag", config),
    requiredTags: config.value("group.streams.rack.aware.assignment.tags"),
  };
}

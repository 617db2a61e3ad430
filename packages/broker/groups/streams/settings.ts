// The broker configuration that the decisions of streams groups follow.

import {
  type OverridableSetting,
  overridableSetting,
  type ResolvedConfig,
} from "@odradek/metadata/configs/mod";

export interface StreamsGroupSettings {
  readonly sessionTimeout: OverridableSetting;
  readonly heartbeatInterval: OverridableSetting;
  /** The heartbeat interval around a rebalance; null: the same as at other times. */
  readonly rebalanceHeartbeatMs: number | null;
  readonly assignmentInterval: OverridableSetting;
  readonly initialRebalanceDelay: OverridableSetting;
  readonly standbyReplicas: OverridableSetting;
  readonly taskOffsetInterval: OverridableSetting;
  readonly acceptableRecoveryLag: OverridableSetting;
  /** The client tags that members are expected to have, unless their group overrides the list. */
  readonly requiredTags: readonly string[];
  readonly membersMax: number;
}

export function streamsGroupSettings(config: ResolvedConfig): StreamsGroupSettings {
  return {
    sessionTimeout: overridableSetting("streams.session.timeout.ms", config),
    heartbeatInterval: overridableSetting("streams.heartbeat.interval.ms", config),
    rebalanceHeartbeatMs: config.value("odradek.group.rebalance.heartbeat.interval.ms"),
    assignmentInterval: overridableSetting("streams.assignment.interval.ms", config),
    initialRebalanceDelay: overridableSetting("streams.initial.rebalance.delay.ms", config),
    standbyReplicas: overridableSetting("streams.num.standby.replicas", config),
    taskOffsetInterval: overridableSetting("streams.task.offset.interval.ms", config),
    acceptableRecoveryLag: overridableSetting("streams.acceptable.recovery.lag", config),
    requiredTags: config.value("group.streams.rack.aware.assignment.tags"),
    membersMax: config.value("group.streams.max.size"),
  };
}

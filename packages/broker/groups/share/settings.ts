// The broker configuration that the decisions of share groups follow.

import {
  type OverridableSetting,
  overridableSetting,
  type ResolvedConfig,
} from "@odradek/metadata/configs/mod";

export interface ShareGroupSettings {
  readonly sessionTimeout: OverridableSetting;
  readonly heartbeatInterval: OverridableSetting;
  /** The heartbeat interval around a rebalance; null: the same as at other times. */
  readonly rebalanceHeartbeatMs: number | null;
  readonly assignmentInterval: OverridableSetting;
  readonly membersMax: number;
  /** The longest backoff after a failed call to the share coordinator. */
  readonly stateBackoffMaxMs: number;
}

export function shareGroupSettings(config: ResolvedConfig): ShareGroupSettings {
  return {
    sessionTimeout: overridableSetting("share.session.timeout.ms", config),
    heartbeatInterval: overridableSetting("share.heartbeat.interval.ms", config),
    rebalanceHeartbeatMs: config.value("odradek.group.rebalance.heartbeat.interval.ms"),
    assignmentInterval: overridableSetting("share.assignment.interval.ms", config),
    membersMax: config.value("group.share.max.size"),
    stateBackoffMaxMs: config.value("group.share.initialize.retry.interval.ms"),
  };
}

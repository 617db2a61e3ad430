// The broker configuration that consumer, share and streams groups each have under their prefix.

import {
  type OverridableSetting,
  overridableSetting,
  type ResolvedConfig,
} from "@odradek/metadata/configs/mod";
import type { EpochGroupRef } from "./group.ts";

export interface EpochGroupSettings {
  readonly sessionTimeout: OverridableSetting;
  readonly heartbeatInterval: OverridableSetting;
  /** The heartbeat interval around a rebalance; null: the same as at other times. */
  readonly rebalanceHeartbeatMs: number | null;
  readonly assignmentInterval: OverridableSetting;
  readonly membersMax: number;
}

export function epochGroupSettings(
  type: EpochGroupRef["type"],
  config: ResolvedConfig,
): EpochGroupSettings {
  return {
    sessionTimeout: overridableSetting(`${type}.session.timeout.ms`, config),
    heartbeatInterval: overridableSetting(`${type}.heartbeat.interval.ms`, config),
    rebalanceHeartbeatMs: config.value("odradek.group.rebalance.heartbeat.interval.ms"),
    assignmentInterval: overridableSetting(`${type}.assignment.interval.ms`, config),
    membersMax: config.value(`group.${type}.max.size`),
  };
}

// The broker configuration that the decisions of share groups follow.

import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { type EpochGroupSettings, epochGroupSettings } from "../epochs/settings.ts";

export interface ShareGroupSettings extends EpochGroupSettings {
  /** The longest backoff after a failed call to the share coordinator. */
  readonly stateBackoffMaxMs: number;
}

export function shareGroupSettings(config: ResolvedConfig): ShareGroupSettings {
  return {
    ...epochGroupSettings("share", config),
    stateBackoffMaxMs: config.value("group.share.initialize.retry.interval.ms"),
  };
}

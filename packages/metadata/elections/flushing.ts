// Features of a broker's registration that say whether a crash can cost it confirmed records. The
// registration, unlike the broker's disk, cannot return from a snapshot. They are never finalized.

import type { RegisteredFeature } from "../compatibility.ts";
import type { ResolvedConfig } from "../configs/mod.ts";
import type { BrokerImage } from "../image.ts";

const RANGE = { minSupportedVersion: 0, maxSupportedVersion: 1 };

/** The broker confirms an offset only when it is on disk. */
export const FLUSHING_FEATURE: RegisteredFeature = { name: "odradek.flushing", ...RANGE };

/**
 * The controller adds it to the registration of a flushing broker that was also flushing at each
 * crash that has cost one of its replicas the eligibility to lead.
 */
export const FLUSHED_FEATURE: RegisteredFeature = { name: "odradek.flushed", ...RANGE };

export function flushingFeatures(config: ResolvedConfig): RegisteredFeature[] {
  return config.value("odradek.fsync") === "kafka" ? [] : [FLUSHING_FEATURE];
}

/** Whether the broker's last known ELR replicas had all confirmed records on disk. */
export function wasFlushed(broker: BrokerImage | undefined): boolean {
  return broker?.features.has(FLUSHED_FEATURE.name) === true;
}

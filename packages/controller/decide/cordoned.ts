// Validates changes of `cordoned.log.dirs` (KIP-1066). Lifting a cordon is always allowed.

import { type ClusterImage, hasCordonedDirectories } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import type { Configs } from "./compatible_configs.ts";

export const CORDON_KEY = "cordoned.log.dirs";

export interface BrokerConfigChange {
  readonly before: Configs;
  readonly after: Configs;
  readonly isForwarded: boolean;
}

/** Throws Refusal INVALID_CONFIG if a new cordon would have no effect or cannot be validated. */
export function checkCordon(image: ClusterImage, change: BrokerConfigChange): void {
  const cordoned = new Set(cordonedIn(change.before));
  const addsPath = cordonedIn(change.after).some((path) => !cordoned.has(path));
  const addsKey = change.after.has(CORDON_KEY) && !change.before.has(CORDON_KEY);
  if ((addsPath || addsKey) && !hasCordonedDirectories(image)) {
    throw new Refusal(
      "INVALID_CONFIG",
      `${CORDON_KEY} requires metadata.version >= 4.3-IV0: raise it with odradek features upgrade`,
    );
  }
  if (!addsPath || change.isForwarded) return;
  throw new Refusal(
    "INVALID_CONFIG",
    `A controller can only remove entries from ${CORDON_KEY}, because it does not know a ` +
      "broker's paths: send the change to the broker, with --bootstrap-server",
  );
}

function cordonedIn(configs: Configs): string[] {
  const entries = configs.get(CORDON_KEY)?.split(",") ?? [];
  return entries.map((entry) => entry.trim()).filter((entry) => entry !== "");
}

// Lets the backup coordinator find a broker with another bucket or secret, without disclosing it.

import { createHmac, timingSafeEqual } from "node:crypto";
import type { Uuid } from "@odradek/base";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { backupStoreId } from "@odradek/metadata/configs/node/object_store";

export interface SettingsProof {
  readonly storeId: string;
  /** Null without a secret. */
  readonly secretProof: Uint8Array | null;
}

export function settingsProof(config: ResolvedConfig, runId: Uuid): SettingsProof {
  const secret = config.value("odradek.backup.secret");
  const secretProof = secret
    ? createHmac("sha256", secret).update(`proof ${runId}`).digest()
    : null;
  return { storeId: backupStoreId(config), secretProof };
}

export function hasOtherSecret(
  { secretProof: own }: SettingsProof,
  { secretProof: other }: SettingsProof,
): boolean {
  if (own === null || other === null) return false;
  return own.length !== other.length || !timingSafeEqual(own, other);
}

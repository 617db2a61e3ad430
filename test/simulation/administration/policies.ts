// The cleanup settings that the administrator chooses from.

import type { Random } from "@odradek/base";
import { between, oneOf } from "../workload/chances.ts";

/**
 * The only finite `retention.ms`. Records are much younger or twice as old, whatever clocks do.
 * That age is below `producer.id.expiration.ms`, beyond which a retry can be appended twice.
 */
export const RETENTION_MS = 21_600_000;
export const DELETE_RETENTION_MS = 3000;

export interface Policy {
  readonly cleanup: { readonly compact: boolean; readonly delete: boolean };
  readonly retentionMs: number;
  readonly retentionBytes: number;
}

export function anyPolicy(random: Random): Policy {
  const compact = random.below(3) > 0;
  return {
    cleanup: { compact, delete: !compact || random.below(2) === 0 },
    retentionMs: oneOf(random, [RETENTION_MS, RETENTION_MS, -1]),
    retentionBytes: oneOf(random, [-1, between(random, 5000, 20_000)]),
  };
}

/** The topic configs of a policy, with random segment settings. */
export function configsOf(policy: Policy, random: Random): Record<string, string> {
  const names = (["compact", "delete"] as const).filter((name) => policy.cleanup[name]);
  return {
    "cleanup.policy": names.join(),
    "retention.ms": String(policy.retentionMs),
    "retention.bytes": String(policy.retentionBytes),
    "internal.segment.bytes": String(between(random, 2000, 4000)),
    // Segments roll by record time, so only the long interval mixes expired and new records.
    "segment.ms": String(oneOf(random, [5000, 7 * RETENTION_MS, 7 * RETENTION_MS])),
    "min.cleanable.dirty.ratio": "0",
    "delete.retention.ms": String(DELETE_RETENTION_MS),
  };
}

export function describePolicy({ cleanup, retentionMs, retentionBytes }: Policy): string {
  const retention = `retention.ms=${retentionMs} retention.bytes=${retentionBytes}`;
  return `compact=${cleanup.compact} delete=${cleanup.delete} ${retention}`;
}

// The seeded configuration of tiered storage. A segment rolls every few seconds.

import type { Random } from "@odradek/base";
import type { Properties } from "../../node/properties.ts";
import { between, oneOf } from "../../workload/chances.ts";

export const UNCLEAN_TOPIC = "tiered-unclean";
/** The time between two sweeps of a deleted topic. */
export const SWEEP_DELAY_MS = 5000;

export function nodeProperties(random: Random): Properties {
  return {
    "remote.log.storage.system.enable": true,
    "rsm.config.storage.s3.bucket.name": "simulated",
    "remote.log.manager.task.interval.ms": between(random, 500, 2500),
    "follower.fetch.last.tiered.offset.enable": random.below(3) > 0,
    "odradek.tiered.delete.delay.ms": SWEEP_DELAY_MS,
    // Outages restore volumes from copies, and no other cluster uses the bucket.
    "odradek.tiered.copies.confirmed.until.ms": Number.MAX_SAFE_INTEGER,
    "share.coordinator.state.topic.num.partitions": 1,
    "group.share.min.session.timeout.ms": 8000,
    "group.share.session.timeout.ms": 8000,
    "group.share.min.record.lock.duration.ms": 5000,
    "group.share.record.lock.duration.ms": 5000,
  };
}

/** Retention by time also rolls segments, which each replica then does at other offsets. */
export function tieredConfigs(random: Random): Record<string, string> {
  return {
    "remote.storage.enable": "true",
    "remote.log.copy.disable": "false",
    "internal.segment.bytes": `${oneOf(random, [1200, 2000])}`,
    "local.retention.bytes": `${oneOf(random, [1, 1, 2500])}`,
    "local.retention.ms": `${oneOf(random, [-2, between(random, 2000, 10_000)])}`,
  };
}

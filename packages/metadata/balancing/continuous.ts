// What the brokers and the controller share for continuous balancing.

import { safeInteger } from "@odradek/base";
import type { BrokerLoad } from "@odradek/protocol/messages/odradek/broker_load";
import type { RequestDraft } from "@odradek/protocol/schema/mod";
import type { ResolvedConfig } from "../configs/mod.ts";
import type { BalanceDirectory } from "./types.ts";

export interface BalancingSettings {
  readonly isEnabled: boolean;
  readonly stableMs: number;
  readonly deadBrokerMs: number;
  readonly bytesPerSecond: number;
  readonly maxDiskUsage: number;
  /** The interval at which brokers report their load. */
  readonly reportMs: number;
}

const REPORTS_PER_STABLE_PERIOD = 5;

export function balancingSettings(config: ResolvedConfig): BalancingSettings {
  const stableMs = config.value("odradek.balancing.stable.ms");
  return {
    isEnabled: config.value("odradek.balancing.enable"),
    stableMs,
    deadBrokerMs: config.value("odradek.balancing.dead.broker.ms"),
    bytesPerSecond: config.value("odradek.balancing.bytes.per.second"),
    maxDiskUsage: config.value("odradek.balancing.max.disk.usage.percent") / 100,
    reportMs: stableMs / REPORTS_PER_STABLE_PERIOD,
  };
}

export function reportedDirectories(
  reported: RequestDraft<typeof BrokerLoad>["directories"],
): BalanceDirectory[] {
  return reported.map(({ path, isCordoned, totalBytes, usableBytes, topics }) => ({
    path,
    isCordoned,
    totalBytes: safeInteger(totalBytes),
    usableBytes: safeInteger(usableBytes),
    replicas: topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((one) => ({
        topic,
        partition: one.partitionIndex,
        sizeBytes: safeInteger(one.partitionSize),
        isFuture: one.isFutureKey,
      })),
    ),
  }));
}

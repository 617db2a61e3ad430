// Computes which share of the machine's resources this process uses, and how much its clients get.

import { readFileSync } from "node:fs";
import { Fault, systemRandom } from "@odradek/base";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { NodeBounds, type RateTerms, type UsageTerms } from "@odradek/network";

/** The reserved descriptors if the process's limit is unknown. */
const KEPT_DESCRIPTORS_DEFAULT = 8192;

/** The parts of the memory plan for the connections of one role. */
export interface NetworkMemory {
  readonly requestBytes: number;
  readonly responseBytes: number;
}

/** The limits for all connections of one role together. */
export function nodeBounds(config: ResolvedConfig, memory: NetworkMemory): NodeBounds {
  return NodeBounds.of({
    requestBytesMax: memory.requestBytes,
    responseBytesMax: memory.responseBytes,
    connectionsMax: connectionsMax(descriptorsMax()),
    usage: usageTerms(config),
  });
}

/** Names that quotas count for. The system provides only as much memory as is used. */
const USAGE_PLACES = 16_384;
/** With more samples than this a quota would be slow to count. */
const QUOTA_SAMPLES_MAX = 1000;

/** How the use of quotas is measured. Fault "configuration" for too many samples. */
export function usageTerms(config: ResolvedConfig): UsageTerms {
  const terms = (number: SampleNumber, seconds: SampleSeconds): RateTerms => {
    const samples = config.value(number);
    if (samples > QUOTA_SAMPLES_MAX) {
      const most = `at most ${QUOTA_SAMPLES_MAX} samples are supported`;
      throw new Fault("configuration", `${number} is ${samples}: ${most}`);
    }
    return { samples, windowMs: config.value(seconds) * S };
  };
  return {
    clients: terms("quota.window.num", "quota.window.size.seconds"),
    mutations: terms("controller.quota.window.num", "controller.quota.window.size.seconds"),
    replication: {
      ...terms("replication.quota.window.num", "replication.quota.window.size.seconds"),
      isSimple: true,
    },
    places: USAGE_PLACES,
    secret: systemRandom.bytes(SECRET_BYTES),
  };
}

const S = 1000;
const SECRET_BYTES = 16;
type QuotaWindow = "quota.window" | "controller.quota.window" | "replication.quota.window";
type SampleNumber = `${QuotaWindow}.num`;
type SampleSeconds = `${QuotaWindow}.size.seconds`;

/** The number of connections that the system's descriptors allow, without the reserved ones. */
export function connectionsMax(descriptors: number): number {
  return Math.floor(descriptors - keptDescriptors(descriptors));
}

/** The number of log files that each reactor may keep open. */
export function logDescriptorsMax(reactors: number, descriptors = descriptorsMax()): number {
  return Math.floor(keptDescriptors(descriptors) * LOGS_PART / Math.max(1, reactors));
}

const LOGS_PART = 3 / 4;

/** Descriptors that are reserved for log files, connections to other nodes and the rest. */
function keptDescriptors(descriptors: number): number {
  return Number.isFinite(descriptors) ? descriptors / 4 : KEPT_DESCRIPTORS_DEFAULT;
}

/** The system's limit of open files for this process; Infinity where it is unknown. */
export function descriptorsMax(): number {
  try {
    const limits = readFileSync("/proc/self/limits", "utf8");
    const [, soft] = /^Max open files\s+(\d+)/m.exec(limits) ?? [];
    return soft === undefined ? Number.POSITIVE_INFINITY : Number(soft);
  } catch {
    // Other systems have no such file.
    return Number.POSITIVE_INFINITY;
  }
}

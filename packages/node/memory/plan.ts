// Divides the memory of a node among everything that uses it. Each part gets its minimum, or its
// configured size. The rest is shared by weight, up to each part's maximum, and the page cache gets
// what remains.

import { Fault } from "@odradek/base/fault";
import type { NodeConfig, ResolvedConfig } from "@odradek/metadata/configs/mod";

const MIB = 2 ** 20;
const GIB = 2 ** 30;

/** The parts, with their names in logs and in the manual. */
const LABELS = {
  runtime: "runtime",
  heaps: "heaps",
  requests: "requests",
  responses: "responses",
  controllerRequests: "controller requests",
  controllerResponses: "controller responses",
  httpProduce: "HTTP produce",
  replication: "replication",
  compaction: "compaction",
  journals: "journals",
  jobs: "jobs",
  clientMetrics: "client metrics",
  tieredCache: "tiered cache",
  tieredUploads: "tiered uploads",
  kernel: "kernel",
  pageCache: "page cache",
} as const;

export type MemoryPart = keyof typeof LABELS;

export interface MemoryPlan {
  readonly totalBytes: number;
  /** In bytes. They add up to `totalBytes`, and are 0 for what the node does not run. */
  readonly parts: Readonly<Record<MemoryPart, number>>;
  /** The limit on a dynamic `log.cleaner.dedupe.buffer.size`, which takes from the page cache. */
  readonly compactionBytesMax: number;
  /** For each log directory. */
  readonly recoveryThreads: number;
  /** For tiering, and as many for backups. */
  readonly concurrentUploads: number;
  readonly uploadPartBytes: number;
}

export interface MemoryDemand extends Pick<NodeConfig, "config" | "roles" | "logDirs"> {
  readonly reactors: number;
  readonly isTiered: boolean;
  /** The names of the enabled HTTP services. */
  readonly services: readonly string[];
}

interface Claim {
  readonly min: number;
  readonly max?: number;
  /** Its fraction of the memory above all minimums. The weights of a node add up to less than 1. */
  readonly weight?: number;
  /** The setting that determines `min`, if the user has set it. */
  readonly key?: string;
}

type Claims = Partial<Record<MemoryPart, Claim>>;

// The resident memory of idle threads: their code, stacks, young generations and initial heaps.
const MAIN_AND_QUORUM_BYTES = 60 * MIB;
const REACTOR_BYTES = 24 * MIB;
const HELPER_THREAD_BYTES = 20 * MIB;
/** With its parser thread. */
const REGISTRY_BYTES = 54 * MIB;
const JOB_THREAD_BYTES = 12 * MIB;

/** One frame, and the zeros by which the file grows. */
const JOURNAL_BYTES = 5 * MIB;
/** More spare buffers make the fetchers of a reactor no faster. */
const FETCHER_SPARE_BYTES_MAX = 96 * MIB;
const PAGE_CACHE_BYTES_MIN = 8 * MIB;
const UPLOADS_MAX = 4;
/** For page tables, inodes and socket buffers, which a cgroup is charged for. */
const KERNEL_SHARE = 1 / 10;
/** The smallest part that S3 accepts. */
const UPLOAD_PART_BYTES_MIN = 5 * MIB;

/** Its weight comes out of that of the requests. */
const HTTP_PRODUCE = { min: 2 * MIB, max: 128 * MIB, weight: 0.04 };

/** Throws Fault "configuration" if the minimums and the configured sizes exceed `totalBytes`. */
export function planMemory(totalBytes: number, demand: MemoryDemand): MemoryPlan {
  const claims = claimsOf(totalBytes, demand);
  const unclaimed = totalBytes - sum(Object.values(claims).map(({ min }) => min));
  if (unclaimed < 0) throw new Fault("configuration", describeShortage(totalBytes, claims));
  // The kernel needs little for a node with little load, so its part does not prevent a start.
  claims.kernel = { min: wholeMib(Math.min(unclaimed, totalBytes * KERNEL_SHARE, GIB)) };
  const spare = unclaimed - claims.kernel.min;
  const sizes = (Object.keys(LABELS) as MemoryPart[]).map((part) => {
    const { min = 0, max = Number.POSITIVE_INFINITY, weight = 0 } = claims[part] ?? {};
    return [part, Math.min(Math.max(min, max), min + wholeMib(spare * weight))];
  });
  const parts = Object.fromEntries(sizes) as Record<MemoryPart, number>;
  parts.pageCache += totalBytes - sum(Object.values(parts));
  const threadsPerDirectory = parts.jobs / JOB_THREAD_BYTES / demand.logDirs.length;
  return {
    totalBytes,
    parts,
    compactionBytesMax: parts.compaction + parts.pageCache - PAGE_CACHE_BYTES_MIN,
    recoveryThreads: Math.min(
      demand.config.value("num.recovery.threads.per.data.dir"),
      Math.max(1, Math.floor(threadsPerDirectory)),
    ),
    concurrentUploads: Math.floor(parts.tieredUploads / uploadBytes(totalBytes, demand.config)),
    uploadPartBytes: uploadPartBytesOf(totalBytes, demand.config),
  };
}

/** The line that a node logs at its start. */
export function describePlan({ totalBytes, parts }: MemoryPlan): string {
  return `Memory plan for ${mib(totalBytes)} MiB: ${listParts(Object.entries(parts))}`;
}

function claimsOf(totalBytes: number, demand: MemoryDemand): Claims {
  const { roles, reactors, isTiered, services } = demand;
  const helpers = services.map((name) =>
    name === "registry" ? REGISTRY_BYTES : HELPER_THREAD_BYTES,
  );
  if (isTiered) helpers.push(HELPER_THREAD_BYTES);
  return {
    runtime: { min: MAIN_AND_QUORUM_BYTES + reactors * REACTOR_BYTES + sum(helpers) },
    heaps: heapsClaim(demand),
    ...networkClaims(demand),
    ...(services.includes("registry") && { httpProduce: HTTP_PRODUCE }),
    ...(roles.broker ? brokerClaims(demand) : {}),
    ...(isTiered ? tieredClaims(totalBytes, demand.config) : {}),
    pageCache: { min: PAGE_CACHE_BYTES_MIN },
  };
}

function heapsClaim({ config, roles, reactors }: MemoryDemand): Claim {
  const key = "odradek.thread.heap.max.bytes";
  const [limit, weight] = [config.value(key), roles.broker ? 0.28 : 0.5];
  if (limit === null) return { min: 24 * MIB, weight };
  // The limit applies to each reactor and to the quorum thread, and the main thread needs as much.
  return { min: limit, max: limit * (reactors + 2), weight, key };
}

/** As in Kafka, a controller has its own budget, so that a flood at the broker does not stop it. */
function networkClaims({ config, roles, services }: MemoryDemand): Claims {
  const key = "queued.max.request.bytes";
  const max = Math.max(GIB, 2 * config.value("socket.request.max.bytes"));
  const given = config.value(key);
  const weight = 0.28 - (services.includes("registry") ? HTTP_PRODUCE.weight : 0);
  const requests = given > 0 ? { min: given, key } : { min: 16 * MIB, max, weight };
  const responses = { min: 8 * MIB, max: given > 0 ? Math.min(given, GIB) : GIB, weight: 0.1 };
  if (!roles.broker) return { controllerRequests: requests, controllerResponses: responses };
  if (!roles.controller) return { requests, responses };
  return {
    requests,
    responses,
    controllerRequests: { min: 4 * MIB, max: given > 0 ? given : max / 4, weight: 0.03 },
    controllerResponses: { min: 2 * MIB, max: GIB / 4, weight: 0.01 },
  };
}

function brokerClaims({ config, reactors, logDirs }: MemoryDemand): Claims {
  const key = "num.recovery.threads.per.data.dir";
  const recovering = logDirs.length * config.value(key);
  // A directory has one scrubber thread. Compaction and scrubbing begin after recovery.
  const steady = logDirs.length + config.value("log.cleaner.threads");
  const max = Math.max(recovering, steady) * JOB_THREAD_BYTES;
  const isRaised = config.isSet(key) && recovering > steady;
  return {
    replication: { min: 0, max: reactors * FETCHER_SPARE_BYTES_MAX, weight: 0.015 },
    compaction: upToDefault(config, "log.cleaner.dedupe.buffer.size", {
      min: 4 * MIB,
      weight: 0.1,
    }),
    journals: { min: reactors * logDirs.length * JOURNAL_BYTES },
    jobs: isRaised ? { min: max, key } : { min: steady * JOB_THREAD_BYTES, max, weight: 0.03 },
    clientMetrics: upToDefault(config, "odradek.client.metrics.max.bytes", {
      min: MIB,
      weight: 0.02,
    }),
  };
}

function tieredClaims(totalBytes: number, config: ResolvedConfig): Claims {
  const key = "rsm.config.fetch.chunk.cache.size";
  const cache = upToDefault(config, key, { min: 8 * MIB, weight: 0.08 });
  const upload = uploadBytes(totalBytes, config);
  return {
    // A configuration for Aiven's plugin may have the size of its cache on disk.
    tieredCache: { ...cache, min: Math.min(cache.min, wholeMib(totalBytes / 2)) },
    tieredUploads: { min: upload, max: UPLOADS_MAX * upload, weight: 0.05 },
  };
}

type SizeKey =
  | "log.cleaner.dedupe.buffer.size"
  | "odradek.client.metrics.max.bytes"
  | "rsm.config.fetch.chunk.cache.size";

/** The key's value if it is set. Otherwise its default is the maximum. */
function upToDefault(config: ResolvedConfig, key: SizeKey, claim: Claim): Claim {
  const bytes = Math.max(0, config.value(key));
  return config.isSet(key) ? { min: bytes, key } : { ...claim, max: bytes };
}

/** Aiven's plugin allows parts of 2 GiB. */
function uploadPartBytesOf(totalBytes: number, config: ResolvedConfig): number {
  const bytes = config.value("rsm.config.storage.s3.multipart.upload.part.size");
  return Math.min(bytes, Math.max(UPLOAD_PART_BYTES_MIN, Math.floor(totalBytes / 64)));
}

/** An upload fills one part while it sends another, and has a window for reading. */
function uploadBytes(totalBytes: number, config: ResolvedConfig): number {
  const uploaders = config.value("odradek.backup.enable") ? 2 : 1;
  return uploaders * (2 * uploadPartBytesOf(totalBytes, config) + 2 * MIB);
}

function describeShortage(totalBytes: number, claims: Claims): string {
  const minimums = Object.entries(claims).map(([part, { min }]) => [part, min] as const);
  const neededMib = Math.ceil(sum(minimums.map(([, min]) => min)) / MIB);
  const keys = Object.values(claims).flatMap(({ key }) => key ?? []);
  const settings = keys.length > 0 ? `, or lower or remove ${keys.join(", ")}` : "";
  return (
    `The node needs ${neededMib} MiB of memory, but may use only ${mib(totalBytes)} MiB ` +
    `(${listParts(minimums)}). Raise the memory limit of its container or cgroup${settings}. ` +
    "Fewer reactors, log directories and HTTP services also need less"
  );
}

function listParts(sizes: readonly (readonly [part: string, bytes: number])[]): string {
  return sizes
    .filter(([, bytes]) => bytes > 0)
    .map(([part, bytes]) => `${LABELS[part as MemoryPart]} ${mib(bytes)}`)
    .join(", ");
}

function mib(bytes: number): number {
  return Math.round((10 * bytes) / MIB) / 10;
}

function wholeMib(bytes: number): number {
  return Math.floor(bytes / MIB) * MIB;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

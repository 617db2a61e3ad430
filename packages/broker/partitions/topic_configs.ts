// Computes the configuration of partitions and their logs from that of the node and their topic.
// Partitions with the same configuration share one object, which saves memory.

import type { Random } from "@odradek/base";
import type { LogConfig } from "@odradek/log";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  tieringOf,
  type TopicTiering,
} from "@odradek/metadata";
import { type ResolvedConfig, type TopicConfig, topicConfig } from "@odradek/metadata/configs/mod";
import { safeDefaults } from "@odradek/metadata/guards/state_topics";
import type { ConversionMemory } from "../replica/batches/conversion_memory.ts";

/** What the node's memory plan has for the offset maps of all compactions together. */
export interface CompactionMemory {
  /** Applies unless `log.cleaner.dedupe.buffer.size` is set. */
  readonly defaultBytes: number;
  /** Limits a value that is set dynamically, and so was not checked at the start. */
  readonly bytesMax: number;
}

export interface LogConfigContext {
  /** Returns the node's current configuration. */
  readonly config: () => ResolvedConfig;
  readonly random: Random;
  /** Absent: only the configuration applies. */
  readonly compactionMemory?: CompactionMemory | undefined;
  /** Its limit is also that of one request. Absent: unlimited. */
  readonly conversionMemory?: ConversionMemory | undefined;
  readonly warn?: (message: string, error: unknown) => void;
}

type Overrides = ReadonlyMap<string, string>;

const DEDUPE_KEY = "log.cleaner.dedupe.buffer.size";
const NO_OVERRIDES: Overrides = new Map();

export class TopicConfigs {
  readonly #context: LogConfigContext;
  #node: ResolvedConfig;
  #topics = new WeakMap<Overrides, TopicConfig>();
  #logs = new WeakMap<TopicConfig, LogConfig>();
  readonly #tierings = new WeakMap<TopicConfig, TopicTiering | undefined>();
  /** The values of `max.message.bytes` that were reported as too large. */
  readonly #unreachable = new Set<number>();

  constructor(context: LogConfigContext) {
    this.#context = context;
    this.#node = context.config();
    this.#warnIfLimited(this.#node);
    this.#warnIfUnreachable("message.max.bytes", this.#node.value("message.max.bytes"));
  }

  #warnIfUnreachable(setting: string, bytes: number): void {
    const { conversionMemory, warn } = this.#context;
    const bytesMax = conversionMemory?.bytesMax ?? Number.POSITIVE_INFINITY;
    const isLimited = Math.min(bytes, this.#node.value("socket.request.max.bytes")) > bytesMax;
    if (!isLimited || this.#unreachable.has(bytes)) return;
    this.#unreachable.add(bytes);
    warn?.(
      `${setting} is ${bytes}, but this node has only ${bytesMax} bytes for requests, and closes ` +
        "the connection of a larger one. Lower it, give the node more memory, or raise " +
        "queued.max.request.bytes",
      undefined,
    );
  }

  #warnIfLimited(node: ResolvedConfig): void {
    const { compactionMemory, warn } = this.#context;
    const [bytes, used] = [node.value(DEDUPE_KEY), dedupeBytes(node, compactionMemory)];
    if (!node.isSet(DEDUPE_KEY) || bytes <= used) return;
    const problem = `${DEDUPE_KEY}=${bytes} is too large for the node's memory`;
    warn?.(`${problem}, so ${used} is used; lower it`, undefined);
  }

  of({ configs }: ClusterImage, topic: string): TopicConfig {
    const overrides = configs.get(configKey(CONFIG_RESOURCE.topic, topic)) ?? NO_OVERRIDES;
    const node = this.#context.config();
    if (node !== this.#node) {
      if (node.value(DEDUPE_KEY) !== this.#node.value(DEDUPE_KEY)) this.#warnIfLimited(node);
      this.#node = node;
      this.#topics = new WeakMap();
    }
    const known = this.#topics.get(overrides);
    if (known !== undefined) return known;
    // All topics without overrides share one entry of the cache.
    const defaults = overrides === NO_OVERRIDES ? [] : safeDefaults(topic, node);
    const made = topicConfig(new Map([...defaults, ...overrides]), node);
    this.#warnIfUnreachable(`max.message.bytes of topic ${topic}`, made.messageBytesMax);
    this.#topics.set(overrides, made);
    this.#tierings.set(made, tieringOf(overrides, node));
    return made;
  }

  logOf(topic: TopicConfig): LogConfig {
    const known = this.#logs.get(topic);
    if (known !== undefined) return known;
    const made = withTiering(logConfig(topic, this.#context), this.#tierings.get(topic));
    // With a jitter each partition has an object of its own.
    if (topic.segmentJitterMs === 0) this.#logs.set(topic, made);
    return made;
  }
}

/** The leader applies a tiered topic's retention through the manifest, so the log must not. */
function withTiering(config: LogConfig, tiering: TopicTiering | undefined): LogConfig {
  if (tiering === undefined) return config;
  const { retention } = config;
  // A broker's default cleanup.policy may have changed, but uploaded segments must never change.
  const unchanging = { retention: undefined, compaction: undefined };
  return { ...config, ...unchanging, tiering: { ...tiering, retention } };
}

/** Draws a new jitter each time, so that partitions do not all roll at the same time. */
function logConfig(topic: TopicConfig, context: LogConfigContext): LogConfig {
  const { config, random, compactionMemory } = context;
  const node = config();
  const keepsAll = topic.isCopying || topic.isFenced || !node.value("odradek.log.cleanup.enable");
  const cleanup = keepsAll ? { delete: false, compact: false } : topic.cleanup;
  const isCompacted = cleanup.compact && node.value("log.cleaner.enable");
  // In Kafka the cleaner also expires compacted topics. Without it they keep everything.
  const isExpired = cleanup.delete && isCompacted === cleanup.compact;
  // The last segment is never compacted, so it must be closed before its records are due.
  const lagMaxMs = isCompacted ? topic.compactionLagMaxMs : Number.POSITIVE_INFINITY;
  const segmentMs = Math.min(topic.segmentMs, lagMaxMs);
  const jitterMs = Math.min(topic.segmentJitterMs, segmentMs);
  return {
    segmentBytes: topic.segmentBytes,
    segmentMs,
    segmentJitterMs: jitterMs > 0 ? random.below(jitterMs) : 0,
    indexBytes: topic.segmentIndexBytes,
    indexIntervalBytes: topic.indexIntervalBytes,
    flushMessages: topic.flushMessages,
    flushMs: topic.flushMs,
    producerIdleMsMax: node.value("producer.id.expiration.ms"),
    recordBytesMax: topic.decompressedBytesMax,
    retention: isExpired ? { ms: topic.retentionMs, bytes: topic.retentionBytes } : undefined,
    deleteDelayMs: topic.deleteDelayMs,
    compaction: isCompacted
      ? {
          dirtyRatioMin: topic.cleanableRatioMin,
          lagMinMs: topic.compactionLagMinMs,
          lagMaxMs: topic.compactionLagMaxMs,
          deleteRetentionMs: topic.deleteRetentionMs,
          ...cleanerMemory(node, compactionMemory),
        }
      : undefined,
  };
}

/** With a smaller buffer compaction would read and write single batches. */
const BUFFER_BYTES_MIN = 4096;

function dedupeBytes(node: ResolvedConfig, memory: CompactionMemory | undefined): number {
  const bytes = node.value(DEDUPE_KEY);
  if (memory === undefined) return bytes;
  return node.isSet(DEDUPE_KEY) ? Math.min(bytes, memory.bytesMax) : memory.defaultBytes;
}

/** Returns the memory for one compaction: its share of what the node has for all. */
function cleanerMemory(node: ResolvedConfig, memory: CompactionMemory | undefined) {
  const threads = Math.max(1, node.value("log.cleaner.threads"));
  const keyBytes = dedupeBytes(node, memory) / threads;
  // One half for reading, one for writing.
  const bufferBytes = Math.floor(node.value("log.cleaner.io.buffer.size") / threads / 2);
  return {
    mapBytesMax: Math.floor(keyBytes),
    mapLoadFactor: node.value("log.cleaner.io.buffer.load.factor"),
    bufferBytes: Math.max(BUFFER_BYTES_MIN, bufferBytes),
  };
}

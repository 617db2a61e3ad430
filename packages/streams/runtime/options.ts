// The options of an instance, and the context that its components share.

import type { Cluster, ProcessorOptions, ProcessorRunOptions } from "@odradek/client";
import {
  consumerSettings,
  PROCESSOR_NAMES,
  pickOptions,
  type GroupConsumerSettings,
  type ProcessorSettings,
  processorSettings,
  type RecordEvents,
  type RunSettings,
} from "@odradek/client/internal";
import type { InternalTopicOptions, TopicContext, TopicLayout } from "../group/topics.ts";
import {
  type ArgumentRule,
  checkFields,
  FUNCTION,
  integerFrom,
  OBJECT,
  optional,
  STRING,
} from "../operators/arguments.ts";
import type { StreamsMeter } from "./meter.ts";

export interface RestoreProgress {
  readonly task: string;
  /** Changelog offsets read so far. It equals `total` only in the last call. */
  readonly restored: number;
  readonly total: number;
}

/** The instances assign tasks themselves. */
const UNSUPPORTED = ["groupProtocol", "serverAssignor", "assignors", "onRebalance"] as const;

export interface StreamsOptions
  extends Omit<ProcessorOptions, (typeof UNSUPPORTED)[number]>,
    InternalTopicOptions {
  /** Keeps state in SQLite, in a directory that no other instance uses. Default: in memory. */
  readonly stateDirectory?: string | undefined;
  /** The approximate memory for cached rows, with `stateDirectory`. Default: 32 MiB. */
  readonly cacheBytes?: number;
  /** How many other instances keep a copy of each task's state. Default: 0. */
  readonly standbys?: number;
  /** The address of this instance, which the queries of other instances return. */
  readonly endpoint?: string | undefined;
  /**
   * Until this time, such as "2026-01-31T12:00Z", state that does not match the committed offsets
   * causes only a warning. Records may then count twice or not at all.
   */
  readonly acceptStateUntil?: string | undefined;
  /** Called at the start and end of a task's restore, and every second in between. */
  readonly onRestore?: ((progress: RestoreProgress) => void) | undefined;
  /** Maximum number of records, timers and expired rows per transaction. Default: 1,000,000. */
  readonly maxRecords?: number;
  /**
   * How many records a task may read ahead of the slowest task's event time, if they lead to a
   * repartition. It limits the open windows after it. Default: 25,000.
   */
  readonly maxLeadRecords?: number;
}

export interface StreamsRunOptions extends ProcessorRunOptions {
  /** With "key", `concurrency` also applies to different keys of one task. Default: "partition". */
  readonly order?: "partition" | "key";
}

type OwnOptions = Omit<StreamsOptions, keyof ProcessorOptions>;

export interface StreamsSettings extends OwnOptions, ProcessorSettings {
  readonly cacheBytes: number;
  readonly standbys: number;
  readonly maxLeadRecords: number;
  readonly consumer: GroupConsumerSettings;
}

export interface InstanceContext extends TopicContext {
  readonly settings: StreamsSettings;
  readonly run: RunSettings;
  readonly layout: TopicLayout;
  readonly events: RecordEvents;
  readonly meter: StreamsMeter;
  /** Aborts when the instance begins to stop. */
  readonly signal: AbortSignal;
  /** Stops the instance, whose `run` throws the error. */
  readonly failed: (error: unknown) => void;
}

const DEFAULT_CACHE_BYTES = 32 * 1024 * 1024;
/** Higher than a processor's: a transaction writes a key once, however many records change it. */
const DEFAULT_MAX_RECORDS = 1_000_000;
const DEFAULT_LEAD_RECORDS = 25_000;

const OWN_RULES: Record<keyof OwnOptions, ArgumentRule> = {
  stateDirectory: optional(STRING),
  cacheBytes: optional(integerFrom(0)),
  standbys: optional(integerFrom(0)),
  maxLeadRecords: optional(integerFrom(1)),
  endpoint: optional(STRING),
  replicationFactor: optional(integerFrom(1)),
  topicConfigs: optional(OBJECT),
  onRestore: optional(FUNCTION),
  acceptStateUntil: optional({
    expected: 'a time such as "2026-01-31T12:00Z"',
    accepts: (value) => /^\d{4}-/.test(`${value}`) && !Number.isNaN(Date.parse(`${value}`)),
  }),
};

/** The client validates the values of these options. */
const PROCESSOR_RULES = Object.fromEntries(
  Object.keys(PROCESSOR_NAMES.known)
    .filter((name) => !UNSUPPORTED.some((other) => other === name))
    .map((name) => [name, { expected: "", accepts: () => true }]),
);

/** Throws Fault "configuration" for an invalid option. */
export function streamsSettings(
  cluster: Cluster,
  id: string,
  options: StreamsOptions,
): StreamsSettings {
  checkFields<OwnOptions>("streams()", options, { ...OWN_RULES, ...PROCESSOR_RULES });
  const {
    cacheBytes = DEFAULT_CACHE_BYTES,
    standbys = 0,
    maxLeadRecords = DEFAULT_LEAD_RECORDS,
    maxRecords = DEFAULT_MAX_RECORDS,
  } = options;
  const processor = processorSettings(cluster, id, {
    ...pickOptions(options, PROCESSOR_NAMES.known),
    maxRecords,
  });
  const consumer = consumerSettings(processor.consumer);
  return {
    ...pickOptions(options, OWN_RULES),
    ...processor,
    consumer,
    cacheBytes,
    standbys,
    maxLeadRecords,
  };
}

/** Tables and repartition topics must be read completely. */
export function resetOf(
  { plan, settings }: InstanceContext,
  topic: string,
): "earliest" | "latest" | "fail" {
  const isStream = plan.externalInputs.includes(topic) && !plan.inputs.get(topic)?.isTable;
  return isStream ? settings.consumer.reset : "earliest";
}

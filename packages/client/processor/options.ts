// The options of a processor and of its run, with their defaults.

import type { Connections } from "../cluster/connections.ts";
import { CONSUMER_NAMES, type GroupConsumerOptions } from "../groups/options.ts";
import { RUN_NAMES, type RunOptions } from "../groups/running/run_options.ts";
import { checkOptions, type OptionNames } from "../options/check_options.ts";
import type { ProducerSettings } from "../producer/producer.ts";
import { withDefaults, wrongArgument } from "../settings.ts";

/** The consumer options that exactly-once processing determines. */
type FixedOptions = "groupId" | "autoCommitMs" | "isolationLevel";
type OutputOptions = Pick<ProducerSettings, "compression" | "batchBytesMax" | "requestBytesMax">;

export interface ProcessorOptions extends Omit<GroupConsumerOptions, FixedOptions>, OutputOptions {
  /** The longest that processed records wait for their transaction. Default: 100 ms. */
  readonly commitIntervalMs?: number;
  /** Maximum number of input records per transaction. Default: 10,000. */
  readonly maxRecords?: number;
  /**
   * How long failed transactions are retried before `run` throws. Infinity retries forever.
   * Default: 5 minutes.
   */
  readonly commitTimeoutMs?: number;
  /**
   * The time after which an open transaction is aborted. Handlers run before it begins, so they do
   * not count. Default: 10 s.
   */
  readonly transactionTimeoutMs?: number;
  /**
   * Precedes the transactional id, which is the group id, a hyphen, and the `instanceId` or a
   * random string. Default: empty.
   */
  readonly transactionalIdPrefix?: string;
}

export type ProcessorRunOptions = Omit<RunOptions, "order" | "deadLetterTimeoutMs">;

export interface CommitSettings {
  readonly commitIntervalMs: number;
  readonly maxRecords: number;
  readonly commitTimeoutMs: number;
  readonly transactionTimeoutMs: number;
}

export interface ProcessorSettings {
  readonly commits: CommitSettings;
  readonly consumer: GroupConsumerOptions;
  readonly producer: ProducerSettings;
}

const DEFAULTS = {
  commitIntervalMs: 100,
  maxRecords: 10_000,
  commitTimeoutMs: 300_000,
  transactionTimeoutMs: 10_000,
  transactionalIdPrefix: "",
};

const CONSUMER_OPTIONS = without(CONSUMER_NAMES.known, [
  "groupId",
  "autoCommitMs",
  "isolationLevel",
]);
const OUTPUT_OPTIONS = { compression: true, batchBytesMax: true, requestBytesMax: true } as const;

export const PROCESSOR_NAMES: OptionNames<ProcessorOptions> = {
  of: "processor()",
  known: {
    ...(CONSUMER_OPTIONS as OptionNames<Omit<GroupConsumerOptions, FixedOptions>>["known"]),
    ...OUTPUT_OPTIONS,
    commitIntervalMs: true,
    maxRecords: true,
    commitTimeoutMs: true,
    transactionTimeoutMs: true,
    transactionalIdPrefix: true,
  },
  foreign: {
    ...CONSUMER_NAMES.foreign,
    autoCommit: "commitIntervalMs",
    autoCommitMs: "commitIntervalMs",
    autoCommitInterval: "commitIntervalMs",
    maxPollRecords: "maxRecords",
    concurrency: "concurrency in run()",
    deadLetters: "deadLetters in run()",
    transactionalId: "instanceId or transactionalIdPrefix",
  },
};

export const PROCESSOR_RUN_NAMES: OptionNames<ProcessorRunOptions> = {
  of: "run() of a processor",
  known: without(RUN_NAMES.known, [
    "order",
    "deadLetterTimeoutMs",
  ]) as OptionNames<ProcessorRunOptions>["known"],
  foreign: { ...RUN_NAMES.foreign, deadLetterTimeoutMs: "commitTimeoutMs of processor()" },
};

/** Throws Fault "configuration" for an invalid option. */
export function processorSettings(
  cluster: Connections,
  groupId: string,
  given: ProcessorOptions,
): ProcessorSettings {
  const options = checkOptions(given, PROCESSOR_NAMES);
  const own = pickOptions(options, DEFAULTS);
  const { transactionalIdPrefix, ...commits } = withDefaults(DEFAULTS, own);
  const { maxRecords, transactionTimeoutMs } = commits;
  if (!(Number.isInteger(maxRecords) && maxRecords >= 1)) {
    throw wrongArgument("maxRecords", maxRecords, "an integer >= 1");
  }
  if (transactionTimeoutMs < 1) {
    throw wrongArgument("transactionTimeoutMs", transactionTimeoutMs, "a number >= 1");
  }
  // The group's generation fences former owners (KIP-447), so the id only has to be unique.
  const instance = options.instanceId ?? cluster.random.below(2 ** 48).toString(36);
  // A write fails before its transaction times out, so that the error names the cause.
  const writeTimeoutMs = 0.8 * transactionTimeoutMs;
  return {
    commits,
    consumer: {
      ...pickOptions(options, CONSUMER_OPTIONS),
      groupId,
      autoCommitMs: false,
      isolationLevel: "read_committed",
    },
    producer: {
      ...pickOptions(options, OUTPUT_OPTIONS),
      transactionalId: `${transactionalIdPrefix}${groupId}-${instance}`,
      transactionTimeoutMs,
      deliveryTimeoutMs: writeTimeoutMs,
      topicTimeoutMs: writeTimeoutMs,
    },
  };
}

export function pickOptions<T extends object, Names extends object>(
  options: T,
  names: Names,
): Pick<T, keyof T & keyof Names> {
  const entries = Object.entries(options).filter(([name]) => Object.hasOwn(names, name));
  return Object.fromEntries(entries) as T;
}

function without<T extends object, Name extends keyof T>(
  object: T,
  names: readonly Name[],
): Omit<T, Name> {
  const entries = Object.entries(object).filter(([name]) => !names.includes(name as Name));
  return Object.fromEntries(entries) as T;
}

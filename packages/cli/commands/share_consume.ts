// odradek share-consume: prints the records that a member of a share group acquires
// (kafka-console-share-consumer).

import { shellWord } from "@odradek/base/texts/shell_word";
import { bytes, Rejected, topic } from "@odradek/client";
import { ShareConsumer } from "@odradek/client/queue/share_consumer";
import { Option } from "commander";
import { consumerProperties } from "../client_properties/consumer.ts";
import type { CliCommand } from "../command.ts";
import {
  addFormatFlags,
  checkFormatFlags,
  type FormatFlags,
  formatterOf,
  type PrintOptions,
  printRecord,
} from "../console/formatters.ts";
import type { PrintedRecord } from "../console/formatter.ts";
import { untilIdle } from "../console/idle.ts";
import { readable } from "../console/readable.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection, reach } from "../flags/connection.ts";
import { milliseconds } from "../flags/units.ts";
import { integer } from "../flags/values.ts";
import { addNameArgument } from "../grammar/names.ts";
import { Silence } from "../silence.ts";
import type { Terminal } from "../terminal.ts";

interface ShareConsumeFlags extends FormatFlags {
  readonly topic: string;
  readonly group?: string;
  readonly maxMessages?: number;
  readonly timeoutMs?: number;
  readonly fromBeginning?: boolean;
  readonly release?: boolean;
  readonly reject?: boolean;
  readonly rejectMessageOnError?: boolean;
}

/** The default of both the client id and the group. */
const NAME = "console-share-consumer";
/** The default of the Java client's `max.poll.records`. */
const RECORDS_MAX = 500;
/** Kafka's share consumer rejects the properties of both lists too. */
const GROUP_CONFIGS = [
  "auto.offset.reset",
  "isolation.level",
  "session.timeout.ms",
  "heartbeat.interval.ms",
];
const CONSUMER_GROUP_ONLY = [
  "enable.auto.commit",
  "group.instance.id",
  "group.protocol",
  "group.remote.assignor",
  "partition.assignment.strategy",
];

export const shareConsume: CliCommand = {
  name: "share-consume",
  examples: [
    "odradek share-consume mails --group mailers",
    "odradek share-consume mails --group mailers --max-messages 1 --release --json",
  ],
  describe(program, terminal) {
    const oldProperty = "--consumer-property";
    addConnectionFlags(program, { oldConfig: "--consumer-config", oldProperty });
    program
      .option("--topic <name>", "the topic to consume")
      .option("--group <name>", `the share group to join (default: ${NAME})`)
      .option("--max-messages <n>", "exit after this many records", integer)
      .option("--timeout-ms <ms>", "exit if no record arrives for this long", milliseconds)
      .option("--release", "release records instead of accepting them; this uses up a delivery")
      .option("--reject", "reject records instead of accepting them")
      .option("--reject-message-on-error", "reject records that cannot be formatted");
    program.addOption(new Option("--from-beginning").hideHelp());
    addFormatFlags(program);
    addNameArgument(program, { usage: "<topic>", flag: "--topic" });
    program.action((flags: ShareConsumeFlags) => run(flags, terminal));
  },
};

async function run(flags: ShareConsumeFlags, terminal: Terminal): Promise<void> {
  checkFlags(flags);
  const name = flags.topic;
  const isLenient = flags.rejectMessageOnError === true;
  const printer = new Printer(flags, { formatter: await formatterOf(flags), isLenient, terminal });
  const defaults = { terminal, clientId: NAME, isConsumer: true };
  const { cluster, properties: given } = await connection({ ...flags }, defaults);
  await using _ = cluster;
  const properties = consumerProperties(given, flags);
  const group = properties["group.id"] ?? NAME;
  rejectGroupSettings({ ...flags, group }, given);
  const member = new ShareConsumer(cluster, group);
  await reach(cluster, terminal, flags.timeoutMs);
  const idle = untilIdle(flags.timeoutMs);
  const signal = AbortSignal.any([terminal.interruption(), idle.signal, printer.signal]);
  try {
    const found = await readable(cluster, { topic: name }, signal);
    if (found instanceof Error && idle.signal.aborted) throw found;
    using silence = new Silence(terminal, () =>
      awaited(member, { ...flags, group }, printer.count),
    );
    await member.run(
      topic(name, { key: bytes }),
      (record, { deliveryCount }) => {
        idle.postpone();
        silence.break();
        return printer.handle({ ...record, deliveryCount });
      },
      { concurrency: printer.concurrency, rack: properties["client.rack"], signal },
    );
    printer.throwIfFailed();
    if (idle.signal.aborted) terminal.remark(idle.message, "warning");
  } finally {
    idle.end();
    await terminal.flush();
    terminal.remark(`Processed a total of ${printer.count} messages`);
  }
}

/** Throws Failure if the flags are incomplete or contradict each other. */
function checkFlags(flags: ShareConsumeFlags): void {
  if (flags.release === true && flags.reject === true) {
    throw new Failure("At most one of --reject and --release may be specified.");
  }
  checkFormatFlags(flags);
}

/** Throws Failure for a consumer's setting that a share group takes from its own configs. */
function rejectGroupSettings(
  { group = NAME, fromBeginning }: ShareConsumeFlags,
  properties: ReadonlyMap<string, string>,
): void {
  const reject = (what: string, config: string): never => {
    const change = `--group ${shellWord(group)} ${shellWord(config)}`;
    const remedy = `use \`odradek configs alter ${change}\``;
    throw new Failure(`${what} does not apply to a share group: ${remedy}`);
  };
  if (fromBeginning === true) reject("--from-beginning", "share.auto.offset.reset=earliest");
  for (const key of GROUP_CONFIGS) {
    if (properties.has(key)) reject(key, `share.${key}=${properties.get(key)?.trim()}`);
  }
  const key = CONSUMER_GROUP_ONLY.find((one) => properties.has(one));
  if (key !== undefined) throw new Failure(`${key} does not apply to a share group: remove it`);
}

/** Explains why no record arrives. */
function awaited(
  member: ShareConsumer,
  flags: ShareConsumeFlags,
  count: number,
): string | undefined {
  if (member.health === "joining") return `Waiting for group ${flags.group} to assign partitions`;
  if (member.health !== "reading" || flags.timeoutMs !== undefined) return undefined;
  if (count > 0) return "Waiting for more records; exit with Ctrl-C, or use --timeout-ms";
  const note = "a new group skips existing records unless its share.auto.offset.reset is earliest";
  return `Waiting for records from ${flags.topic}; ${note}`;
}

/** The handler: it prints a record, and then returns or throws as the flags say. */
class Printer {
  count = 0;
  readonly #flags: ShareConsumeFlags;
  readonly #options: PrintOptions;
  readonly #done = new AbortController();
  readonly #countMax: number;
  #failure: { readonly error: unknown } | undefined;
  #flushing: Promise<void> | undefined;

  constructor(flags: ShareConsumeFlags, options: PrintOptions) {
    const { maxMessages = -1 } = flags;
    this.#flags = flags;
    this.#options = options;
    // As in Kafka's tool, -1 means no limit.
    this.#countMax = maxMessages === -1 ? Number.POSITIVE_INFINITY : maxMessages;
    if (this.#countMax <= 0) this.#done.abort();
  }

  /** Aborts after the last record, or a record that cannot be formatted. */
  get signal(): AbortSignal {
    return this.#done.signal;
  }

  get concurrency(): number {
    return Math.max(1, Math.min(this.#countMax, RECORDS_MAX));
  }

  async handle(record: PrintedRecord): Promise<void> {
    if (++this.count >= this.#countMax) this.#done.abort();
    const isPrinted = await this.#print(record);
    if (!isPrinted || this.#flags.reject === true) throw new Rejected("Rejected on request");
    if (this.#flags.release === true) throw new Error("Released on request");
  }

  throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** Resolves when the output is written. The records of one fetch share a write. */
  async #print(record: PrintedRecord): Promise<boolean> {
    try {
      const isPrinted = printRecord(record, this.#options);
      await (this.#flushing ??= Promise.resolve().then(() => {
        this.#flushing = undefined;
        return this.#options.terminal.flush();
      }));
      return isPrinted;
    } catch (error) {
      this.#failure ??= { error };
      this.#done.abort();
      throw error;
    }
  }
}

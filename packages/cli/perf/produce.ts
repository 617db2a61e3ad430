// odradek perf produce: sends records as fast as they are taken, or so many a second, and tells how
// long the answers took (kafka-producer-perf-test).

import { randomUUID } from "node:crypto";
import {
  type Delivery,
  Producer,
  type ProducerRecord,
  type ProducerSettings,
} from "@odradek/client";
import { Option } from "commander";
import { producerSettings } from "../client_properties/producer.ts";
import type { CliCommand } from "../command.ts";
import { sendFailure } from "../console/send_failure.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection, reach } from "../flags/connection.ts";
import { byteCount, milliseconds } from "../flags/units.ts";
import { NO_CLIENT_METRICS, rejectFlag } from "../flags/unsupported.ts";
import { gatherProperty, integer } from "../flags/values.ts";
import { ProgressLine } from "../progress.ts";
import type { Terminal } from "../terminal.ts";
import { KEY_DISTRIBUTIONS, type KeyFlags, keysOf } from "./keys.ts";
import { type PayloadFlags, payloadOf } from "./payload.ts";
import { Sending } from "./sending.ts";
import { Sent } from "./sent.ts";

interface PerfProduceFlags extends PayloadFlags, KeyFlags {
  readonly topic: string;
  readonly numRecords: number;
  readonly throughput: number;
  readonly warmupRecords: number;
  readonly reportingInterval: number;
  readonly producerProps?: ReadonlyMap<string, string>;
  readonly transactionalId?: string;
  readonly transactionDurationMs?: number;
  readonly json?: boolean;
}

/** As Kafka's producer waits for more records if nothing else is said. */
const LINGER_MS = 5;
/** How long a transaction gathers records if nothing else is said. */
const TRANSACTION_MS = 3000;

export const perfProduce: CliCommand = {
  name: "produce",
  describe(program, terminal) {
    program.summary("measure producer throughput and latency");
    addConnectionFlags(program, { oldConfig: "--producer.config", withPropertyList: true });
    program
      .requiredOption("--topic <name>", "the topic to produce to")
      .requiredOption("--num-records <n>", "number of records", integer)
      .option("--record-size <bytes>", "value size; values are random letters", byteCount)
      .option("--payload-file <file>", "file with values to choose from, one per line")
      .option("--payload-delimiter <text>", "delimiter of the payload file", "\\n")
      .option("--payload-monotonic", "use increasing integers as values")
      .addOption(
        new Option("--key-distribution <kind>", "no keys, sequential keys, or random keys")
          .choices(KEY_DISTRIBUTIONS)
          .default("none"),
      )
      .option("--record-key-range <n>", "keys are integers below this value", integer)
      .option("--random-seed <n>", "seed for reproducible random keys and values", integer)
      .option("--throughput <n>", "records per second; -1: no limit", integer, -1)
      .option("--warmup-records <n>", "records excluded from steady-state results", integer, 0)
      .option("--reporting-interval <ms>", "reporting interval", milliseconds, 5000)
      .option("--transactional-id <id>", "produce in transactions with this transactional id")
      .option("--transaction-duration-ms <ms>", "how long each transaction lasts", milliseconds)
      .option("--json", "print only the totals, as JSON");
    program.addOption(
      new Option("--producer-props <key=value...>").argParser(gatherProperty).hideHelp(),
    );
    rejectFlag(program, "--print-metrics", NO_CLIENT_METRICS);
    program.action((flags: PerfProduceFlags) => run(flags, terminal));
  },
};

async function run(flags: PerfProduceFlags, terminal: Terminal): Promise<void> {
  check(flags);
  const payload = await payloadOf(flags);
  const keyOf = keysOf(flags);
  const defaults = { terminal, clientId: "perf-producer-client", autoCreateTopics: true };
  const given = { ...flags, commandProperty: propertiesOf(flags) };
  const { cluster, properties } = await connection(given, defaults);
  await using _ = cluster;
  const settings = producerSettings(properties, { lingerMs: LINGER_MS, hasTransactions: true });
  const { durationMs, ...transactional } = transactionsOf(flags, settings);
  await reach(cluster, terminal);
  await using producer = new Producer(cluster, { ...settings, ...transactional });
  // What the first transaction takes to get an id is not measured.
  if (durationMs !== undefined) await producer.transaction(() => undefined);
  const { warmupRecords, reportingInterval: intervalMs } = flags;
  const print = (line: string): void => {
    if (flags.json !== true) terminal.print(line);
  };
  if (warmupRecords > 0) {
    print(
      `Warmup first ${warmupRecords} records. ` +
        "Steady state results will print after the complete test summary.",
    );
  }
  const all = new Sent(print, { intervalMs });
  let steady: Sent | undefined;
  using progress = new ProgressLine(terminal, { unit: "records", total: flags.numRecords });
  const sendBy: SendBy = (write) => (index) => {
    if (index > 0 && index === warmupRecords) {
      steady = new Sent(() => undefined, { intervalMs, what: " steady state" });
    }
    const value = payload(index);
    return timed(write({ topic: flags.topic, key: keyOf(index), value }), (latencyMs) => {
      progress.add(1);
      all.answered(value.length, latencyMs);
      if (index >= warmupRecords) steady?.answered(value.length, latencyMs);
    });
  };
  const sending = new Sending({
    count: flags.numRecords,
    throughput: flags.throughput,
    failed: (error) => {
      terminal.remark(sendFailure(flags.topic, error), "bad");
    },
  });
  await sendAll(sending, { producer, durationMs, sendBy });
  print(all.summary());
  if (steady !== undefined) print(steady.summary());
  if (flags.json === true) {
    terminal.print(JSON.stringify({ all: all.totals, steady: steady?.totals ?? null }));
  }
  if (sending.failures > 0) throw new Failure(`${sending.failures} records could not be written`);
}

function check(flags: PerfProduceFlags): void {
  const { numRecords, throughput, warmupRecords } = flags;
  if (flags.transactionDurationMs !== undefined && flags.transactionDurationMs <= 0) {
    throw new Failure("--transaction-duration-ms must be larger than 0");
  }
  if (numRecords <= 0) throw new Failure("--num-records must be larger than 0");
  if (throughput === 0) throw new Failure("--throughput must not be 0; -1: no limit");
  if (warmupRecords >= numRecords) {
    throw new Failure("--warmup-records must be smaller than --num-records");
  }
}

/** Sends a record by its number, with the producer's or a transaction's `send`. */
type SendBy = (
  write: (record: ProducerRecord) => Promise<Delivery>,
) => (index: number) => Promise<void>;

interface Writing extends PerfTransactions {
  readonly producer: Producer;
  readonly sendBy: SendBy;
}

async function sendAll(
  sending: Sending,
  { producer, durationMs, sendBy }: Writing,
): Promise<void> {
  if (durationMs === undefined) {
    const send = sendBy((record) => producer.send(record));
    return await sending.sendFor(Number.POSITIVE_INFINITY, send);
  }
  while (!sending.isDone) {
    await producer.transaction(({ send }) => sending.sendFor(durationMs, sendBy(send)));
  }
}

interface PerfTransactions extends Pick<ProducerSettings, "transactionalId"> {
  /** How long a transaction gathers records; undefined: there are none. */
  readonly durationMs?: number | undefined;
}

/** An id or a duration is enough to ask for transactions, as with Kafka's tool. */
function transactionsOf(
  { transactionalId, transactionDurationMs }: PerfProduceFlags,
  settings: ProducerSettings,
): PerfTransactions {
  const id = transactionalId ?? settings.transactionalId;
  if (id === undefined && transactionDurationMs === undefined) return {};
  return {
    transactionalId: id ?? `performance-producer-${randomUUID()}`,
    durationMs: transactionDurationMs ?? TRANSACTION_MS,
  };
}

async function timed(sent: Promise<unknown>, took: (ms: number) => void): Promise<void> {
  const beganMs = performance.now();
  await sent;
  took(performance.now() - beganMs);
}

/** The old flag for properties, and the present one. */
function propertiesOf(flags: PerfProduceFlags): ReadonlyMap<string, string> {
  const { commandProperty } = flags as { commandProperty?: ReadonlyMap<string, string> };
  return new Map([...flags.producerProps ?? [], ...commandProperty ?? []]);
}

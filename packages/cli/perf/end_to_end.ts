// odradek perf e2e: one record at a time, from the producer through the broker to the consumer
// (kafka-e2e-latency).

import { setTimeout as pause } from "node:timers/promises";
import {
  Consumer,
  type ConsumerRecord,
  Producer,
  type ProducerRecord,
} from "@odradek/client";
import { consumerProperties, fetchSettings } from "../client_properties/consumer.ts";
import { producerSettings } from "../client_properties/producer.ts";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection, reach } from "../flags/connection.ts";
import { byteCount } from "../flags/units.ts";
import { integer } from "../flags/values.ts";
import { ProgressLine } from "../progress.ts";
import type { Terminal } from "../terminal.ts";
import { Histogram } from "./histogram.ts";
import { checkRecordSize, letters } from "./payload.ts";

interface EndToEndFlags {
  readonly topic: string;
  readonly numRecords: number;
  readonly producerAcks: string;
  readonly recordSize: number;
  readonly recordKeySize: number;
  readonly numHeaders: number;
  readonly recordHeaderKeySize: number;
  readonly recordHeaderSize: number;
  readonly json?: boolean;
}

/** Records between two lines. */
const TELL_RECORDS = 1000;
/** How long a record may take. */
const TIMEOUT_MS = 60_000;
/** Between the records by which both ends find each other. */
const GREETING_MS = 500;
const ENVELOPE_BYTES_MAX = 4 * 1024 * 1024;

export const perfEndToEnd: CliCommand = {
  name: "e2e",
  describe(program, terminal) {
    program.summary("measure end-to-end latency from producer to consumer");
    addConnectionFlags(program);
    program
      .requiredOption("--topic <name>", "the topic to use")
      .requiredOption("--num-records <n>", "number of records, sent one at a time", integer)
      .option("--producer-acks <acks>", "1 or all", "all")
      .requiredOption("--record-size <bytes>", "value size; values are random letters", byteCount)
      .option("--record-key-size <bytes>", "key size", byteCount, 0)
      .option("--num-headers <n>", "number of headers per record", integer, 0)
      .option("--record-header-key-size <bytes>", "size of each header's key", byteCount, 0)
      .option("--record-header-size <bytes>", "size of each header's value; -1: null", byteCount, 0)
      .option("--json", "print only the totals, as JSON");
    program.action((flags: EndToEndFlags) => run(flags, terminal));
  },
};

async function run(flags: EndToEndFlags, terminal: Terminal): Promise<void> {
  if (!["1", "all"].includes(flags.producerAcks)) {
    throw new Failure(`--producer-acks must be 1 or all, not "${flags.producerAcks}"`);
  }
  checkRecordSize(flags.recordSize);
  const envelope = envelopeOf(flags);
  const clientId = "e2e-latency";
  const defaults = { terminal, clientId, autoCreateTopics: true };
  const { cluster, properties } = await connection({ ...flags }, defaults);
  await using _ = cluster;
  await reach(cluster, terminal);
  const given = new Map([...properties, ["acks", flags.producerAcks]]);
  await using producer = new Producer(cluster, producerSettings(given, { lingerMs: 0 }));
  const stop = new AbortController();
  const consumer = new Consumer(cluster, fetchSettings(consumerProperties(properties, {})));
  const line = new Line({ consumer, producer, topic: flags.topic, signal: stop.signal });
  try {
    await line.open();
    const latencies = new Histogram();
    using progress = new ProgressLine(terminal, { unit: "records", total: flags.numRecords });
    for (let i = 0; i < flags.numRecords; i++) {
      const ms = await line.pass(letters(flags.recordSize), envelope);
      const isTold = i % TELL_RECORDS === 0 && flags.json !== true;
      if (isTold) terminal.print(`${i}\t${Number(ms.toFixed(6))}`);
      latencies.add(ms);
      progress.add(1);
    }
    tell(latencies, flags, terminal);
  } finally {
    stop.abort();
  }
}

/** What all measured records have in common. */
type Envelope = Required<Pick<ProducerRecord, "key" | "headers">>;

function envelopeOf(flags: EndToEndFlags): Envelope {
  const { recordKeySize, numHeaders, recordHeaderKeySize, recordHeaderSize } = flags;
  for (const [flag, value, min] of [
    ["--record-key-size", recordKeySize, 0],
    ["--num-headers", numHeaders, 0],
    ["--record-header-key-size", recordHeaderKeySize, 0],
    ["--record-header-size", recordHeaderSize, -1],
  ] as const) {
    if (value < min) throw new Failure(`${flag} must be at least ${min}, not ${value}`);
  }
  // A header also has two lengths of at least a byte each.
  const headerBytes = 2 + recordHeaderKeySize + Math.max(0, recordHeaderSize);
  const bytes = recordKeySize + numHeaders * headerBytes;
  if (bytes > ENVELOPE_BYTES_MAX) {
    throw new Failure(`Key and headers have ${bytes} bytes; the limit is ${ENVELOPE_BYTES_MAX}`);
  }
  const headers = Array.from({ length: numHeaders }, () => ({
    key: new TextDecoder().decode(letters(recordHeaderKeySize)),
    value: recordHeaderSize < 0 ? null : letters(recordHeaderSize),
  }));
  return { key: letters(recordKeySize), headers };
}

function tell(latencies: Histogram, { json }: EndToEndFlags, terminal: Terminal): void {
  const { p50 = 0, p99 = 0, p999 = 0 } = latencies.percentiles ?? {};
  if (json === true) {
    const { count: records, average, max } = latencies;
    const latencyMs = { average, max, p50, p99, p999 };
    return terminal.print(JSON.stringify({ records, latencyMs }));
  }
  const [half, most, nearlyAll] = [p50, p99, p999].map(Math.trunc);
  terminal.print(`Avg latency: ${latencies.average.toFixed(4)} ms`);
  terminal.print(`Percentiles: 50th = ${half}, 99th = ${most}, 99.9th = ${nearlyAll}`);
}

/** Empty, as that of Kafka's tool: all records go to one partition. */
const KEY = new Uint8Array(0);

/** A producer and a consumer that wait for each other's records. */
class Line {
  readonly #producer: Producer;
  readonly #topic: string;
  readonly #records: AsyncIterator<ConsumerRecord, void>;

  constructor({ consumer, producer, topic, signal }: {
    readonly consumer: Consumer;
    readonly producer: Producer;
    readonly topic: string;
    readonly signal: AbortSignal;
  }) {
    this.#producer = producer;
    this.#topic = topic;
    this.#records = consumer.consume({ topic, signal })[Symbol.asyncIterator]();
  }

  /** What comes before the consumer knows the log's end is lost on it: greets until it hears. */
  async open(): Promise<void> {
    const deadlineMs = performance.now() + TIMEOUT_MS;
    const first = this.#records.next();
    // Its failure is seen by who waits for it below, or by nobody.
    first.catch(() => undefined);
    let greeting: Uint8Array;
    let isHeard = false;
    do {
      greeting = letters(32);
      await this.#producer.send({ topic: this.#topic, key: KEY, value: greeting });
      isHeard = await Promise.race([first.then(() => true), pause(GREETING_MS, false)]);
    } while (!isHeard && performance.now() < deadlineMs);
    if (!isHeard) throw new Failure(`No records received from topic ${this.#topic}`);
    for (let next = await first; !next.done; next = await this.#records.next()) {
      if (isSame(next.value.value, greeting)) return;
    }
  }

  /** How long it took, ms. */
  async pass(value: Uint8Array, envelope: Envelope): Promise<number> {
    const beganMs = performance.now();
    const next = this.#records.next();
    next.catch(() => undefined);
    await this.#producer.send({ topic: this.#topic, ...envelope, value });
    const timeout = new AbortController();
    const { signal } = timeout;
    const late = pause(TIMEOUT_MS, undefined, { signal }).catch(() => undefined);
    const got = await Promise.race([next, late]);
    timeout.abort();
    if (got === undefined) throw new Failure(`A record did not arrive within ${TIMEOUT_MS} ms`);
    if (got.done === true || !isSame(got.value.value, value)) {
      throw new Failure("Received an unexpected record: another client is producing to the topic");
    }
    return performance.now() - beganMs;
  }
}

function isSame(a: Uint8Array | null, b: Uint8Array): boolean {
  return a !== null && a.length === b.length && a.every((byte, i) => byte === b[i]);
}

// odradek produce: writes the lines of standard input to a topic (kafka-console-producer).

import { Admin, type Cluster, Producer, type ProducerSettings } from "@odradek/client";
import { CODECS } from "@odradek/protocol/records/compression";
import { Option } from "commander";
import { producerSettings } from "../client_properties/producer.ts";
import type { CliCommand } from "../command.ts";
import { checkFixedParts, type FixedParts, gatherHeader } from "../console/fixed_parts.ts";
import { LineReader, lineReaderOptions } from "../console/line_reader.ts";
import { LineSender, withoutTrailingBlanks } from "../console/line_sender.ts";
import { type LineLimit, readByteLines } from "../console/lines.ts";
import { JsonRecordReader } from "../console/record_json.ts";
import { Failure } from "../failure.ts";
import { failureText } from "../failure_text.ts";
import { addConnectionFlags, connection, reach } from "../flags/connection.ts";
import { readProperties } from "../flags/text_file.ts";
import { byteCount, milliseconds } from "../flags/units.ts";
import { gatherProperty } from "../flags/values.ts";
import { addNameArgument } from "../grammar/names.ts";
import { ProgressLine } from "../progress.ts";
import {
  addEncodingFlags,
  type EncodingFlags,
  encodedParts,
  wantsEncoding,
} from "../schemas/encoding_flags.ts";
import { Silence } from "../silence.ts";
import type { Terminal } from "../terminal.ts";
import { isMissingTopic } from "../topics/missing.ts";

interface ProduceFlags extends EncodingFlags {
  readonly topic: string;
  readonly key?: string;
  readonly value?: string;
  readonly header?: FixedParts["header"];
  readonly sync?: boolean;
  readonly binary?: boolean;
  readonly json?: boolean;
  readonly compressionCodec?: string | true;
  readonly batchSize?: number;
  readonly maxPartitionMemoryBytes?: number;
  readonly maxMemoryBytes?: number;
  readonly timeout?: number;
  readonly requestTimeoutMs?: number;
  readonly requestRequiredAcks?: string;
  readonly maxBlockMs?: number;
  readonly messageSendMaxRetries?: string;
  readonly lineReader?: string;
  readonly readerConfig?: string;
  readonly readerProperty?: ReadonlyMap<string, string>;
  readonly property?: ReadonlyMap<string, string>;
}

type ReadLines = (input: AsyncIterable<Uint8Array>) => AsyncIterable<Iterable<Buffer>>;

/** Long enough to gather what comes at once, and too short to be noticed. */
const LINGER_MS = 5;
/** The default `buffer.memory`, which also limits a record of Kafka's producer. */
const LINE_BYTES_MAX = 32 * 1024 * 1024;
const PROMPT = ">";
const LINE_READER = "LineMessageReader";

export const produce: CliCommand = {
  name: "produce",
  hasProgress: true,
  examples: [
    "odradek produce orders < orders.txt",
    "odradek produce orders --key 17 --value paid --header source=shop",
    "odradek produce orders --json < saved.jsonl",
    "odradek produce orders --schema-registry http://localhost:8081 < orders.jsonl",
  ],
  describe(program, terminal) {
    const oldProperty = "--producer-property";
    addConnectionFlags(program, { oldConfig: "--producer.config", oldProperty });
    program
      .option("--topic <name>", "the topic to produce to")
      .option("--key <text>", "the key of every record")
      .option("--value <text>", "send this single record instead of reading stdin")
      .option("--header <name=value>", "header to add to every record; repeatable", gatherHeader)
      .option("--json", "read keys, values and headers from the lines of consume --json")
      .option("--binary", "send lines byte for byte, even after a byte-order mark")
      .option("--sync", "send records synchronously, one at a time")
      .option("--compression-codec [codec]", `${CODECS.join(", ")}; gzip without a value`)
      .option("--batch-size <bytes>", "maximum batch size before compression", byteCount)
      .option("--max-memory-bytes <bytes>", "buffer memory for unacknowledged records", byteCount)
      .option("--timeout <ms>", "how long a batch waits for more records", milliseconds)
      .option("--request-required-acks <acks>", "0, 1, or all (-1)")
      .option("--request-timeout-ms <ms>", "how long a leader waits for its replicas", milliseconds)
      .option("--max-block-ms <ms>", "how long to wait for topic metadata", milliseconds)
      .option("--reader-property <key=value>", "such as parse.key=true; repeatable", gatherProperty)
      .option("--reader-config <file>", "file with reader properties")
      .option("--line-reader <name>", `only ${LINE_READER}`);
    addEncodingFlags(program);
    for (const old of ["--message-send-max-retries <n>", "--retry-backoff-ms <ms>"]) {
      program.addOption(new Option(old).hideHelp());
    }
    for (const old of ["--metadata-expiry-ms <ms>", "--socket-buffer-size <bytes>"]) {
      program.addOption(new Option(old).hideHelp());
    }
    program.addOption(
      new Option("--max-partition-memory-bytes <bytes>").argParser(byteCount).hideHelp(),
    );
    program.addOption(new Option("--property <key=value>").argParser(gatherProperty).hideHelp());
    addNameArgument(program, { usage: "<topic>", flag: "--topic" });
    program.action((flags: ProduceFlags) => run(flags, terminal));
  },
};

async function run(flags: ProduceFlags, terminal: Terminal): Promise<void> {
  const given = await readerProperties(flags);
  if (flags.json === true && (given.size > 0 || flags.key !== undefined)) {
    throw new Failure("--json cannot be used with --key or reader properties");
  }
  const readerOptions = lineReaderOptions(given);
  checkFixedParts(flags, readerOptions);
  const reader = flags.json === true
    ? new JsonRecordReader(encodedParts(flags))
    : new LineReader(readerOptions);
  if (flags.lineReader !== undefined && !flags.lineReader.endsWith(LINE_READER)) {
    throw new Failure(`Unknown line reader ${flags.lineReader}: only ${LINE_READER} is supported`);
  }
  const clientId = "console-producer";
  const defaults = { terminal, clientId, autoCreateTopics: true };
  const { cluster, properties, profile } = await connection({ ...flags }, defaults);
  await using _ = cluster;
  const settings = settingsOf(flags, properties);
  await reach(cluster, terminal);
  const encode = wantsEncoding(flags)
    ? await (await import("../schemas/encoding.ts")).lineEncoder(flags, profile)
    : undefined;
  await tellOfNewTopic(cluster, flags.topic, terminal);
  await using producer = new Producer(cluster, settings);
  const recordBytesMax = settings.requestBytesMax;
  const sender = new LineSender({ producer, reader, encode, terminal, flags, recordBytesMax });
  const [limit, encoding] = [lineLimit(settings), { isBinary: flags.binary === true }];
  const linesOf: ReadLines = (input) => {
    const lines = readByteLines(input, limit, encoding);
    // In JSON a blank line is an error, unless it stands for null.
    const isJson = encode !== undefined || flags.json === true;
    const isBlankInvalid = isJson && readerOptions.nullMarker?.trim() !== "";
    return isBlankInvalid && !terminal.isInputTyped ? withoutTrailingBlanks(lines) : lines;
  };
  try {
    if (flags.value === undefined) await sendLines(terminal, sender, linesOf);
    else await sender.send([Buffer.from(flags.value)]);
  } catch (cause) {
    if (flags.value !== undefined) throw cause;
    await sender.flush();
    const problem = failureText(cause).replace(/\.$/, "");
    throw new Failure(`${problem}. ${sender.summary()}`, { cause });
  }
  await sender.flush();
  if (sender.failures > 0) throw new Failure(sender.partialSummary());
}

function lineLimit({ bufferBytesMax = 0 }: ProducerSettings): LineLimit {
  const remedy = "each line is one record, so split it or raise --max-memory-bytes";
  return { bytesMax: Math.max(LINE_BYTES_MAX, bufferBytesMax), remedy };
}

/** A typing error creates a topic, too: as with Kafka's tool, but not without a word. */
async function tellOfNewTopic(cluster: Cluster, topic: string, terminal: Terminal): Promise<void> {
  const outcome = (await new Admin(cluster).describeTopics([topic])).get(topic);
  if (!isMissingTopic(outcome)) return;
  terminal.notice(`Topic ${topic} does not exist yet: the first record creates it if ` +
    "auto.create.topics.enable is true");
}

async function sendLines(terminal: Terminal, sender: LineSender, lines: ReadLines): Promise<void> {
  const { input, inputBytes, isInputTyped } = terminal;
  if (isInputTyped) {
    terminal.write(PROMPT);
    for await (const typed of lines(input)) {
      for (const line of typed) {
        await sender.send([line]);
        terminal.write(PROMPT);
      }
    }
    return;
  }
  const unit = inputBytes === undefined ? "records" : "bytes";
  using progress = new ProgressLine(terminal, { unit, total: inputBytes });
  const given = unit === "bytes" ? counted(input, progress) : input;
  let hasRead = false;
  const notice = "Waiting for lines on standard input; use --value to send a single record instead";
  using _ = new Silence(terminal, () => hasRead ? undefined : notice);
  for await (const some of lines(given)) {
    hasRead = true;
    await sender.send(some);
    if (unit === "records") progress.reach(sender.lines);
  }
}

/** The bytes that were taken. */
async function* counted(
  input: AsyncIterable<Uint8Array>,
  progress: ProgressLine,
): AsyncGenerator<Uint8Array> {
  for await (const bytes of input) {
    yield bytes;
    progress.add(bytes.length);
  }
}

async function readerProperties(flags: ProduceFlags): Promise<Map<string, string>> {
  const { readerConfig, property = [], readerProperty = [] } = flags;
  const fromFile = readerConfig === undefined ? [] : await readProperties(readerConfig);
  return new Map([...fromFile, ...property, ...readerProperty]);
}

/** Flags first, then client properties, then what is usual. */
function settingsOf(
  flags: ProduceFlags,
  properties: ReadonlyMap<string, string>,
): ProducerSettings {
  const { compressionCodec: codec, requestTimeoutMs: replicationTimeoutMs } = flags;
  const given = new Map(properties);
  for (
    const [name, value] of Object.entries({
      "acks": flags.requestRequiredAcks,
      "compression.type": codec === true ? "gzip" : codec,
      "linger.ms": flags.timeout,
      "batch.size": flags.batchSize ?? flags.maxPartitionMemoryBytes,
      "buffer.memory": flags.maxMemoryBytes,
      "max.block.ms": flags.maxBlockMs,
      "retries": flags.messageSendMaxRetries,
    })
  ) if (value !== undefined) given.set(name, String(value));
  const settings = producerSettings(given, { lingerMs: LINGER_MS });
  return replicationTimeoutMs === undefined ? settings : { ...settings, replicationTimeoutMs };
}

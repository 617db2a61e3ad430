// The formatters of `consume` and `share-consume`, and the flags that select them: lines, JSON, or
// the records of an internal topic.

import { Fault, reason } from "@odradek/base";
import type { JsonObject } from "@odradek/protocol/schema/json";
import { encodeText } from "@odradek/protocol/wire/writer";
import { type Command, Option } from "commander";
import type { CoordinatorLog } from "../dump/decoders/coordinator_decoder.ts";
import { groupLog, shareLog, transactionLog } from "../dump/decoders/coordinator_logs.ts";
import { javaJsonText } from "../dump/java_json.ts";
import { Failure } from "../failure.ts";
import { readProperties } from "../flags/text_file.ts";
import { gatherProperty } from "../flags/values.ts";
import type { Terminal } from "../terminal.ts";
import {
  type Formatter,
  formatterOptions,
  lineFormatter,
  type PrintedRecord,
} from "./formatter.ts";
import { jsonFormatter } from "./record_json.ts";

export type { Formatter } from "./formatter.ts";

const NAMES =
  "line, json, offsets, group-metadata, transaction-log, share-group, share-group-state";

const SHARE_GROUP_RECORDS = [
  "ShareGroupMetadata",
  "ShareGroupMemberMetadata",
  "ShareGroupTargetAssignmentMetadata",
  "ShareGroupTargetAssignmentMember",
  "ShareGroupCurrentMemberAssignment",
  "ShareGroupStatePartitionMetadata",
];

/** By a short name or that of Kafka's class. Failure if there is none. */
export function formatterNamed(name: string, properties: ReadonlyMap<string, string>): Formatter {
  const short = name
    .replace(/^.*[.$]/, "")
    .replace(/MessageFormatter$/, "")
    .toLowerCase();
  switch (short.replaceAll("-", "")) {
    case "line":
    case "default":
      return lineFormatter(formatterOptions(properties));
    case "json":
      return jsonFormatter(properties);
    case "offsets":
      return coordinatorFormatter(groupLog, ["OffsetCommit", "LegacyOffsetCommit"]);
    case "groupmetadata":
      return coordinatorFormatter(groupLog, ["GroupMetadata"]);
    case "transactionlog":
      return coordinatorFormatter(transactionLog, ["TransactionLog"]);
    case "sharegroup":
      return coordinatorFormatter(groupLog, SHARE_GROUP_RECORDS);
    case "sharegroupstate":
      return coordinatorFormatter(shareLog, ["ShareSnapshot", "ShareUpdate"]);
    case "noop":
      return () => new Uint8Array(0);
    default:
      throw new Failure(`Unknown formatter ${name}: use one of ${NAMES}`);
  }
}

/** Records of other types than these are left out. */
function coordinatorFormatter<R extends { readonly type: string }>(
  { decode, toJson }: CoordinatorLog<R>,
  types: readonly string[],
): Formatter {
  return ({ key, value }) => {
    const record = key === null ? undefined : decode({ key, value });
    if (record === undefined || !types.includes(record.type)) return new Uint8Array(0);
    const json = toJson(record);
    const shown = { key: withNumber(json.key), value: json.value && withNumber(json.value) };
    return encodeText(`${javaJsonText(shown)}\n`);
  };
}

/** Types and versions are numbers here. */
function withNumber(json: JsonObject): JsonObject {
  return Object.fromEntries(
    Object.entries(json).map(([name, value]) => [name, name === "data" ? value : Number(value)]),
  );
}

export interface FormatFlags {
  readonly keyDeserializer?: string;
  readonly valueDeserializer?: string;
  readonly formatter: string;
  readonly json?: boolean;
  readonly formatterConfig?: string;
  readonly formatterProperty?: ReadonlyMap<string, string>;
  readonly property?: ReadonlyMap<string, string>;
}

export function addFormatFlags(program: Command): void {
  program
    .option("--key-deserializer <name>", "key format: string, json, hex, integer, long, …")
    .option("--value-deserializer <name>", "value format; same choices as for keys")
    .option("--json", "print each record as a JSON line, with key, headers, timestamp and offset")
    .option("--formatter <name>", NAMES, "line")
    .option(
      "--formatter-property <key=value>",
      "formatter property, such as print.key=true; repeatable",
      gatherProperty,
    )
    .option("--formatter-config <file>", "file with formatter properties");
  program.addOption(new Option("--property <key=value>").argParser(gatherProperty).hideHelp());
  program.addOption(new Option("--enable-systest-events").hideHelp());
}

/** Throws Failure if the flags contradict each other. */
export function checkFormatFlags({ json, formatter }: FormatFlags): void {
  if (json === true && !["line", "json"].includes(formatter)) {
    throw new Failure(`--json and --formatter ${formatter} cannot be used together`);
  }
}

/** Throws Failure for an unknown formatter or deserializer. */
export async function formatterOf(flags: FormatFlags): Promise<Formatter> {
  const name = flags.json === true ? "json" : flags.formatter;
  return formatterNamed(name, await formatterProperties(flags));
}

export async function formatterProperties(flags: FormatFlags): Promise<Map<string, string>> {
  const { formatterConfig, property = [], formatterProperty = [] } = flags;
  const fromFile = formatterConfig === undefined ? [] : await readProperties(formatterConfig);
  const properties = new Map([...fromFile, ...property, ...formatterProperty]);
  const { keyDeserializer, valueDeserializer } = flags;
  if (keyDeserializer !== undefined) properties.set("key.deserializer", keyDeserializer);
  if (valueDeserializer !== undefined) properties.set("value.deserializer", valueDeserializer);
  return properties;
}

export interface PrintOptions {
  readonly formatter: Formatter;
  /** Whether a record that cannot be formatted is a warning instead of a Failure. */
  readonly isLenient: boolean;
  readonly terminal: Terminal;
}

/** Returns whether the record was printed. */
export function printRecord(record: PrintedRecord, options: PrintOptions): boolean {
  try {
    options.terminal.write(options.formatter(record));
    return true;
  } catch (error) {
    if (!(error instanceof Failure) && !(error instanceof Fault)) throw error;
    reportUnformatted(record, error, options);
    return false;
  }
}

/** Warns of a record that cannot be formatted, or throws Failure. */
export function reportUnformatted(
  { topic, partition, offset }: PrintedRecord,
  error: unknown,
  { isLenient, terminal }: PrintOptions,
): void {
  const message = `Cannot format ${topic}-${partition} at offset ${offset}: ${reason(error)}`;
  if (!isLenient) throw new Failure(message);
  terminal.remark(message, "warning");
}

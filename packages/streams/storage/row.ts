// The one data model behind stores, tables, timers, windows and joins, and its changelog format:
//
//   key     KEY@TIME,SEQUENCE
//   value   TIMESTAMP,DUE,FIRES:VALUE     DUE is empty for "never"; FIRES is 0 or 1

import type { ConsumerRecord, Content, TypedRecord } from "@odradek/client";
import { checkWellFormed } from "@odradek/client/internal";
import { checkVersion, VERSION_TAG } from "./formats.ts";

/** Bytes as a Latin-1 string, which is compact, immutable and usable as the key of a Map. */
export type Binary = string;

export const NEVER = Number.POSITIVE_INFINITY;

/** The rows of a key are ordered by `time`, then `sequence`. Both are 0 if a key has one row. */
export interface RowId {
  readonly key: Binary;
  readonly time: number;
  readonly sequence: number;
}

export interface RowEntry {
  readonly value: Binary;
  readonly timestamp: number;
  /** The time at which the row is deleted. */
  readonly due: number;
  /** Whether a callback is owed at that time. */
  readonly fires: boolean;
}

export interface StateRow extends RowId {
  readonly entry: RowEntry;
}

/** A write, or without an entry a deletion. */
export interface RowChange extends RowId {
  readonly entry: RowEntry | undefined;
}

export function onlyRowOf(key: Binary): RowId {
  return { key, time: 0, sequence: 0 };
}

export function compareIds(a: RowId, b: RowId): number {
  if (a.key !== b.key) return a.key < b.key ? -1 : 1;
  return a.time - b.time || a.sequence - b.sequence;
}

export function compareDue(a: StateRow, b: StateRow): number {
  return a.entry.due - b.entry.due || compareIds(a, b);
}

const NOT_ASCII = /[\u0080-\uffff]/;

/** An ASCII string is its own binary form. */
export function isAscii(string: string): boolean {
  // Starting a regular expression costs as much as a short loop.
  if (string.length > 16) return !NOT_ASCII.test(string);
  for (let i = 0; i < string.length; i++) if (string.charCodeAt(i) > 0x7f) return false;
  return true;
}

/** Throws Fault "configuration" for a string that UTF-8 cannot represent. */
export function toBinary(content: string | Uint8Array): Binary {
  if (typeof content !== "string") {
    return Buffer.from(content.buffer, content.byteOffset, content.byteLength).toString("latin1");
  }
  if (isAscii(content)) return content;
  checkWellFormed("key or state value", content);
  return Buffer.from(content).toString("latin1");
}

export function toBytes(binary: Binary): Uint8Array {
  return Buffer.from(binary, "latin1");
}

/** Checks only `variable`, because scanning a concatenation would first copy it. */
function toContent(whole: Binary, variable: Binary): Content {
  return isAscii(variable) ? whole : toBytes(whole);
}

const decimals = new Map<number, string>();
const DECIMALS_MAX = 4096;

/** V8 formats epoch ms slowly, as floating-point numbers, and the rows of a commit share them. */
function decimal(integer: number): string {
  if ((integer | 0) === integer) return `${integer | 0}`;
  const known = decimals.get(integer);
  if (known !== undefined) return known;
  if (decimals.size >= DECIMALS_MAX) decimals.clear();
  const digits = `${integer}`;
  decimals.set(integer, digits);
  return digits;
}

export function encodeChange(change: RowChange, partition: number): TypedRecord {
  const { time, sequence, entry } = change;
  const suffix = time === 0 && sequence === 0 ? "@0,0" : `@${decimal(time)},${decimal(sequence)}`;
  const key = toContent(change.key + suffix, change.key);
  if (entry === undefined) return { partition, key, value: null };
  const { timestamp, due, fires, value } = entry;
  const times =
    timestamp === 0 && due === NEVER
      ? "0,"
      : `${decimal(timestamp)},${due === NEVER ? "" : decimal(due)}`;
  return { partition, key, value: toContent(times + (fires ? ",1:" : ",0:") + value, value) };
}

const KEY_SUFFIX = /@(-?\d+),(\d+)$/;
const VALUE_PREFIX = /^(-?\d+),(\d*),([01]):/;

/** Undefined for the record of another producer. Throws Fault for a newer format. */
export function decodeChange(
  record: Pick<ConsumerRecord, "topic" | "key" | "value">,
): RowChange | undefined {
  const id = KEY_SUFFIX.exec(toBinary(record.key ?? ""));
  const head = record.value === null ? undefined : VALUE_PREFIX.exec(toBinary(record.value));
  if (id === null || head === null) {
    const [, version = 0] = VERSION_TAG.exec(toBinary(record.value ?? "")) ?? [];
    checkVersion("changelog", Number(version), `A record of ${record.topic}`);
    return undefined;
  }
  const entry = head && {
    value: head.input.slice(head[0].length),
    timestamp: Number(head[1]),
    due: head[2] === "" ? NEVER : Number(head[2]),
    fires: head[3] === "1",
  };
  return { key: id.input.slice(0, id.index), time: Number(id[1]), sequence: Number(id[2]), entry };
}

// Formats records as CSV (RFC 4180) and as JSON Lines.

import { csvCell, needsFormulaGuard } from "@odradek/base/texts/csv_cell";
import type { ContentView, RecordView } from "./view.ts";

const JSON_NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?$/i;

/** `fields` are the paths of the columns that follow the fixed ones. */
export function csvHeader(fields: readonly string[] = []): string {
  const fixed = "topic,partition,offset,timestamp,state,key,value,headers";
  return `${[fixed, ...fields.map(csvCell)].join(",")}\r\n`;
}

function isJsonContainer(text: string): boolean {
  try {
    return /^\s*[{[]/.test(text) && JSON.parse(text) !== undefined;
  } catch {
    return false;
  }
}

/**
 * An apostrophe would corrupt JSON, so JSON gets an equivalent form that needs none. Its tabs and
 * line breaks are all outside of strings, and its semicolons inside.
 */
function contentCell(text: string | null): string {
  if (text === null) return "";
  if (!needsFormulaGuard(text) || !isJsonContainer(text)) return csvCell(text);
  return csvCell(text.replace(/[\t\r\n] */g, "").replaceAll(";", "\\u003b"));
}

/** A number is no formula, and an apostrophe would keep a spreadsheet from adding it up. */
function fieldCell(text: string | null): string {
  return text !== null && JSON_NUMBER.test(text) ? text : contentCell(text);
}

function textOf(content: ContentView | null): string | null {
  return content && (content.encoding === "hex" ? `0x${content.text}` : content.text);
}

export function csvLine(topic: string, record: RecordView): string {
  const { partition, offset, timestamp, state, key, value, headers, fields = [] } = record;
  const time = new Date(timestamp).toJSON() ?? "";
  const pairs = JSON.stringify(headers.map((one) => [one.key, textOf(one.value)]));
  const contents = [textOf(key), textOf(value), pairs]
    .map(contentCell)
    .concat(fields.map(fieldCell));
  return `${[csvCell(topic), partition, offset, time, state, ...contents].join(",")}\r\n`;
}

/** Contents stay strings, so that no number loses precision. */
export function jsonLine(topic: string, record: RecordView): string {
  const { partition, offset, timestamp, state, key, value } = record;
  const fields = (name: string, content: ContentView | null) => ({
    [name]: content?.text ?? null,
    ...(content?.format && { [`${name}Format`]: content.format }),
    ...(content?.isTruncated && { [`${name}Truncated`]: true }),
    ...(content && content.encoding !== "text" && { [`${name}Encoding`]: content.encoding }),
  });
  const headers = record.headers.map((one) => ({ key: one.key, ...fields("value", one.value) }));
  const contents = { ...fields("key", key), ...fields("value", value), headers };
  return `${JSON.stringify({ topic, partition, offset, timestamp, state, ...contents })}\n`;
}

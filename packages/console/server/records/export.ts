// Formats records as CSV (RFC 4180) and as JSON Lines.

import { csvCell } from "@odradek/base/texts/csv_cell";
import type { ContentView, RecordView } from "./view.ts";

export const CSV_HEADER = "topic,partition,offset,timestamp,state,key,value,headers\r\n";

function textOf(content: ContentView | null): string | null {
  return content && (content.encoding === "hex" ? `0x${content.text}` : content.text);
}

export function csvLine(topic: string, record: RecordView): string {
  const { partition, offset, timestamp, state, key, value, headers } = record;
  const time = new Date(timestamp).toJSON() ?? "";
  const pairs = JSON.stringify(headers.map((one) => [one.key, textOf(one.value)]));
  const contents = [textOf(key), textOf(value), pairs].map((one) =>
    one === null ? "" : csvCell(one),
  );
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

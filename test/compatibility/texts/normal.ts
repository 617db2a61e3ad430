// Masks what differs from run to run, such as ids and times. Column widths are kept.

import type { Text } from "./recording.ts";

type Change = readonly [RegExp, string];

const CHANGES: readonly Change[] = [
  [/\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g, "00000000-uuid"],
  [/\bconsole-consumer-\d+\b/g, "console-consumer-N"],
  [/(?<![\w-])(?=[\w-]*[A-Z\d])[\w-]{22}(?![\w(-])/g, "AAAAAAAAAAAAAAAAAAAAAA"],
  [/\b1[789]\d{11}\b/g, "1700000000000"],
  [/\b\d{4}-\d\d-\d\d \d\d:\d\d:\d\d[:,]\d{3}\b/g, "2026-01-01 00:00:00:000"],
  [/\bcrc: \d+/g, "crc: N"],
  [/\bproducerId: \d+/g, "producerId: N"],
  [/\bEpoch: \d{2,}$/g, "Epoch: N"],
  [/^(HighWatermark: +)\d+/g, "$1N"],
  [/\b[A-Z]{32,50}\b/g, "RANDOM"],
  [/^(No records received for )\d+/g, "$1N"],
];

export function normal({ out, err, code }: Text): Text {
  const mask = (line: string): string =>
    CHANGES.reduce((text, [from, to]) => text.replaceAll(from, to), line)
      // kafka-log-dirs lists partitions in no particular order.
      .replace(/(?<="partitions":\[\{)"partition".*?(?=\}\])/, (all) =>
        all.split("},{").sort().join("},{"),
      );
  return { out: out.map(mask), err: err.map(mask), code };
}

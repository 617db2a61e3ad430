// The flags that select new offsets, which all commands that reset offsets share.

import { parseQuantity } from "@odradek/base/texts/units";
import type { Command } from "commander";
import { integer } from "./values.ts";

const OPTIONS = [
  ["--to-earliest", "reset to the earliest offset"],
  ["--to-latest", "reset to the latest offset"],
  ["--to-offset <offset>", "reset to this offset", integer],
  ["--shift-by <n>", "shift by this many records; negative shifts back", integer],
  ["--to-datetime <time>", "reset to a UTC time: YYYY-MM-DDThh:mm:ss.sss"],
  ["--by-duration <duration>", "reset to this long ago, such as 2h, 7d or PT2H", isoDuration],
  ["--from-file <file>", "reset to the offsets in a CSV file: topic,partition,offset"],
] as const;

export const RESET_TARGET_FLAGS = OPTIONS.map(([usage]) => usage.replace(/ .*/, ""));

export function addResetTargetFlags(command: Command): void {
  for (const [usage, help, parse] of OPTIONS) {
    if (parse === undefined) command.option(usage, help);
    else command.option<unknown>(usage, help, parse);
  }
}

/** Converts a duration with a unit to the ISO 8601 form of Kafka's tools. */
function isoDuration(text: string): string {
  const ms = parseQuantity("ms", text);
  return ms === undefined ? text : `PT${Number(ms) / 1000}S`;
}

// The flags that select new offsets, which all commands that reset offsets share.

import type { Command } from "commander";
import { integer } from "./values.ts";

export function addResetTargetFlags(command: Command): void {
  command
    .option("--to-earliest", "reset to the earliest offset")
    .option("--to-latest", "reset to the latest offset")
    .option("--to-offset <offset>", "reset to this offset", integer)
    .option("--shift-by <n>", "shift by this many records; negative shifts back", integer)
    .option("--to-datetime <time>", "reset to a UTC time: YYYY-MM-DDThh:mm:ss.sss")
    .option("--by-duration <duration>", "reset to this long ago: PnDTnHnMnS")
    .option("--from-file <file>", "reset to the offsets in a CSV file: topic,partition,offset");
}

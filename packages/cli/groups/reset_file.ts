// The CSV file that `--export` writes and `--from-file` reads: topic, partition and offset, with
// the group before them if there are several groups.

import type { TopicPartition } from "@odradek/base";
import { csvCell } from "@odradek/base/texts/csv_cell";
import { PARTITION_FILE_BYTES_MAX } from "@odradek/base/texts/size_limits";
import { Failure } from "../failure.ts";
import { readText } from "../flags/text_file.ts";
import { excerpt } from "../input/excerpt.ts";
import { type OffsetRow, parseOffsetsCsv } from "../input/offsets_csv.ts";
import type { Terminal } from "../terminal.ts";

/** The new offset of a group in a partition. */
export interface Planned extends TopicPartition {
  readonly groupId: string;
  readonly offset: number;
}

/** The offsets that a file has for a group. */
export type OffsetsOfGroup = (groupId: string) => readonly OffsetRow[];

/** Groups that a message lists. */
const LISTED_MAX = 5;

export function exportText(planned: readonly Planned[], hasSeveral: boolean): string {
  // Kafka's tool leaves ordinary names unquoted.
  const cell = (name: string): string => (/^[\w.][\w.:/-]*$/.test(name) ? name : csvCell(name));
  return planned.map(({ groupId, topic, partition, offset }) =>
    `${[...(hasSeveral ? [cell(groupId)] : []), cell(topic), partition, offset].join(",")}\n`
  ).join("");
}

/**
 * Reads the file once, since it may be a pipe. `named`: the groups of `--group`; undefined for all
 * groups. Throws Fault or Failure for an invalid file. The result throws Failure for a named group
 * that the file lacks, which is probably mistyped.
 */
export async function readOffsets(
  path: string,
  named: readonly string[] | undefined,
  terminal: Pick<Terminal, "remark">,
): Promise<OffsetsOfGroup> {
  const { rows, titles } = parse(await readText(path, PARTITION_FILE_BYTES_MAX), path);
  for (const { line, text } of titles) {
    terminal.remark(`Skipped line ${line} of "${path}" as a header: "${excerpt(text)}"`, "warning");
  }
  if (rows.length === 0 && named === undefined) {
    terminal.remark(`"${path}" has no offsets: nothing was reset`, "warning");
  }
  const byGroup = Map.groupBy(rows, ({ groupId }) => groupId);
  if (byGroup.has(undefined) && named !== undefined && named.length > 1) {
    const remedy = "with several groups, each row must be group,topic,partition,offset";
    throw new Failure(`Cannot use "${path}": it has no group column; ${remedy}`);
  }
  return (groupId) => {
    const found = byGroup.get(groupId) ?? byGroup.get(undefined);
    if (found !== undefined || named === undefined) return found ?? [];
    const others = [...byGroup.keys()];
    const more = others.length > LISTED_MAX ? ", …" : "";
    const listed = others.slice(0, LISTED_MAX).join(", ") + more;
    const only = others.length === 0 ? "" : `, only for ${listed}`;
    const problem = `"${path}" has no line for group ${groupId}${only}: nothing was reset`;
    throw new Failure(problem + splitOffsetHint(rows));
  };
}

/** An unquoted thousands separator makes `topic,0,1,234` a valid row of four columns. */
function splitOffsetHint(rows: readonly OffsetRow[]): string {
  const row = rows.find(({ topic }) => /^\d+$/.test(topic));
  if (row === undefined) return "";
  const read = `Line ${row.line} has four columns, so it means group ${row.groupId}`;
  return `. ${read} and topic ${row.topic}; if its offset has a thousands separator, remove that`;
}

function parse(text: string, path: string) {
  try {
    return parseOffsetsCsv(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new Failure(`Cannot use "${path}", ${error.message}`, { cause: error });
  }
}

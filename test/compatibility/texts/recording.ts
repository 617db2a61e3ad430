// Reads and writes the transcript of Kafka's tools. Each step has `== NAME`, `$ COMMAND`, standard
// output, standard error and the exit status. A step `+NAME` is an action of `session.ts`.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { FIXTURES } from "../../harness/folders.ts";

/** The transcript, and the files that its commands read. */
export const TOOL_FIXTURES: string = join(FIXTURES, "kafka/tools");
const TRANSCRIPT = join(TOOL_FIXTURES, "session.txt");

/** The output lines and the exit status of a command. */
export interface Text {
  readonly out: readonly string[];
  readonly err: readonly string[];
  readonly code: number;
}

export interface Recording {
  readonly name: string;
  readonly command: string;
  readonly text: Text;
}

export async function readRecordings(): Promise<Recording[]> {
  const [, ...steps] = (await readFile(TRANSCRIPT, "utf8")).split(/^== /m);
  return steps.map((step) => {
    const [head = "", errors = "", code] = step.split(/^--- (?:stderr\n|exit )/m);
    const [name = "", command = "", ...out] = linesOf(head);
    const text = { out, err: linesOf(errors), code: Number(code) };
    return { name, command: command.slice("$ ".length), text };
  });
}

export async function writeRecordings(recordings: readonly Recording[]): Promise<void> {
  const lines = recordings.flatMap(({ name, command, text: { out, err, code } }) => {
    if (name.startsWith("+")) return `== ${name}`;
    // Usage texts are Kafka's documentation, and stack frames are not compared.
    const usage = err.findIndex((line) => /^Option +Description/.test(line));
    const errors = (usage < 0 ? err : err.slice(0, usage + 1)).filter(
      (one) => !/^\t+at /.test(one),
    );
    return [
      `== ${name}\n$ ${command}`,
      ...withoutRepeats(out, /^(baseOffset:|\|) /),
      "--- stderr",
      ...withoutRepeats(errors, /^\[.*\] WARN /),
      `--- exit ${code}`,
    ];
  });
  await writeFile(TRANSCRIPT, `${lines.join("\n")}\n`);
}

/** Drops the matching lines that differ from an earlier one only in their numbers. */
function withoutRepeats(lines: readonly string[], pattern: RegExp): string[] {
  const forms = lines.map((line) => line.replaceAll(/\b\d+/g, "N"));
  return lines.filter((line, i) => !pattern.test(line) || forms.indexOf(forms[i] ?? "") === i);
}

export function linesOf(output: string): string[] {
  const lines = output.split("\n");
  if (lines.at(-1) === "") lines.pop();
  return lines;
}

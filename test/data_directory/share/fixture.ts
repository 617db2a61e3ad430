// A small data directory in which Apache Kafka has served the scripted share group.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { runCommand } from "../../harness/run_command.ts";
import type { ScriptedState } from "./scripted_group.ts";

export interface ShareFixture {
  /** What Kafka reported for `describeShareGroup` before it was stopped. */
  readonly description: unknown;
  readonly state: ScriptedState;
}

export const FIXTURE_ARCHIVE: string = fileURLToPath(new URL("kafka.tar.gz", import.meta.url));
const EXPECTED = new URL("kafka.json", import.meta.url);

export async function readFixture(): Promise<ShareFixture> {
  return JSON.parse(await readFile(EXPECTED, "utf8")) as ShareFixture;
}

/** `folder`: that of a `SingleNode` that is stopped. */
export async function saveFixture(folder: string, fixture: ShareFixture): Promise<void> {
  const anonymous = ["--owner=0", "--group=0", "--numeric-owner", "--sort=name"];
  await runCommand("tar", [
    ...anonymous,
    "-czf",
    FIXTURE_ARCHIVE,
    "-C",
    join(folder, "node-1"),
    "data",
  ]);
  await writeFile(EXPECTED, `${JSON.stringify(fixture)}\n`);
}

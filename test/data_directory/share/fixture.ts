// A small data directory in which Apache Kafka has served the scripted share group.

import { readFile, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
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

/** Archives the log directory of a stopped node under the name `data`. */
export async function saveFixture(folder: string, fixture: ShareFixture): Promise<void> {
  const anonymous = ["--owner=0", "--group=0", "--numeric-owner", "--sort=name"];
  await rename(folder, join(dirname(folder), "data"));
  await runCommand("tar", [...anonymous, "-czf", FIXTURE_ARCHIVE, "-C", dirname(folder), "data"]);
  await writeFile(EXPECTED, `${JSON.stringify(fixture)}\n`);
}

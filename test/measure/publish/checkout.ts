// Writes results to a clone, provided that it still has exactly the commit that was measured.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { chartOf } from "../../../scripts/docs/benchmark_chart.ts";
import { runCommand } from "../../harness/run_command.ts";
import { PAGE, replaceTable } from "./page.ts";

export const CHART = "docs/images/workloads.svg";

/** Returns the commit. Only results may be uncommitted, so that a later run can add tables. */
export async function cleanCommit(cwd: string): Promise<string> {
  const status = ["status", "--porcelain", "--untracked-files=normal", `:!${PAGE}`, `:!${CHART}`];
  const changes = (await runCommand("git", status, { cwd })).trimEnd();
  if (changes !== "") {
    throw new Error(`A caption names a commit, so commit or remove these changes:\n${changes}`);
  }
  return (await runCommand("git", ["rev-parse", "HEAD"], { cwd })).slice(0, 8);
}

export async function writeTables(
  folder: string,
  commit: string,
  tables: ReadonlyMap<string, string>,
): Promise<void> {
  const current = await cleanCommit(folder);
  if (current !== commit) {
    throw new Error(`The commit changed from ${commit} to ${current}: use a separate clone`);
  }
  let page = await readFile(join(folder, PAGE), "utf8");
  for (const [table, text] of tables) page = replaceTable(page, table, text);
  await writeFile(join(folder, CHART), chartOf(page));
  await writeFile(join(folder, PAGE), page);
}

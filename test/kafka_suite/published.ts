// Writes the counts of a finished run to published.tsv, the source of the compatibility page.

import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { unusable } from "../harness/command_line.ts";
import { EXCEPTIONS } from "./exceptions.ts";
import type { JvmPool } from "./jvm_pool.ts";
import { type Batch, CLASSES, namesOf, planBatches, readRows } from "./plan.ts";
import { reportOn } from "./report.ts";
import { Results } from "./results.ts";
import { needsDedicated } from "./run.ts";

const FILE = "published.tsv";
const HEADER = "# Written by --publish: area, commit, flags, and the counts of report.ts";

/** Replaces the rows of these areas, by default all. Returns the run's unexpected results. */
export async function publish(
  folders: readonly string[],
  areas: readonly string[],
  jvms: Pick<JvmPool, "list">,
): Promise<readonly string[]> {
  const other = areas.find((name) => !CLASSES.some(({ area }) => area === name));
  if (other) throw unusable(`Cannot publish "${other}": expected an area of classes.tsv`);
  const [first = "", ...shards] = folders.map((folder) => join(folder, "odradek.jsonl"));
  const absent = [first, ...shards].find((path) => !existsSync(path));
  if (absent) throw unusable(`${absent} does not exist: --publish needs the --dir of a run`);
  const results = new Results(first, ...shards);
  const batches = await planBatches(areas.length > 0 ? areas : ["*"], jvms);
  const kept = readRows(FILE).filter(([area = ""]) => areas.length > 0 && !areas.includes(area));
  const lines = [...kept, ...publishedRows(batches, results)].map((row) => row.join("\t"));
  writeFileSync(join(import.meta.dirname, FILE), `${[HEADER, ...lines.sort()].join("\n")}\n`);
  const { counts, problems } = reportOn(batches, results, EXCEPTIONS);
  console.log(`${counts}\n\nWrote ${FILE}. Now run: node scripts/run.ts write-docs`);
  return problems;
}

/** One row per area. Throws unless every method has a result, and all are of one commit. */
export function publishedRows(batches: readonly Batch[], results: Results): string[][] {
  const missing = batches.flatMap((batch) => unfinished(batch, results));
  if (missing.length > 0) {
    const what = `${missing.length} methods have not finished, such as ${missing[0]}`;
    throw unusable(`Cannot publish: ${what}. Use --resume, or add the other shards`);
  }
  const commit = results.commits.join(", ");
  if (!/^[0-9a-f]+$/.test(commit)) {
    throw unusable(`Cannot publish results of ${commit}: expected one commit without changes`);
  }
  return [...Map.groupBy(batches, ({ area }) => area)].map(([area, some]) => {
    const attempts = some
      .flatMap(namesOf)
      .flatMap((name) => [results.latest(name, "combined"), results.latest(name, "dedicated")]);
    const flags = [
      ...(attempts.some((one) => one?.omitsVariants) ? ["--quick"] : []),
      ...(attempts.some((one) => one?.reusesProcesses) ? ["--reuse-processes"] : []),
    ];
    const { totals } = reportOn(some, results, EXCEPTIONS);
    return [area, commit, flags.join(" "), ...totals.map(String)];
  });
}

function unfinished(batch: Batch, results: Results): string[] {
  return namesOf(batch).filter((name) => {
    const combined = results.latest(name, "combined");
    return !combined || (needsDedicated(batch, combined) && !results.latest(name, "dedicated"));
  });
}

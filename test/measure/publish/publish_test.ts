// What `bench publish` writes, and when it writes nothing. `--small` tests the cases themselves.

import { cp, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BENCH_CASES, caseName } from "../../../scripts/tasks/measurements.ts";
import { root } from "../../harness/folders.ts";
import { runCommand } from "../../harness/run_command.ts";
import { CHART, cleanCommit, writeTables } from "./checkout.ts";
import { type CaseReport, PAGE, renderTable, replaceTable, splitPage } from "./page.ts";
import { runCase } from "./run_case.ts";
import { TABLE_GROUPS } from "./tables.ts";

const test = suite("bench publish");
const page = await readFile(join(root, PAGE), "utf8");

function render(...changes: Partial<CaseReport>[]): string {
  const reports = changes.map((one) => ({
    table: "t",
    caseName: "a",
    rows: [{ ms: "1" }],
    ...one,
  }));
  return renderTable("t", reports, { version: "1.0", commit: "abc", machine: "M", command: "run" });
}

function errorOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(() => "no error", String);
}

test("every table of the page is between markers, and has a caption and cases", () => {
  let rest = page;
  for (const { tables, runs } of TABLE_GROUPS) {
    for (const { name } of runs) assert.ok(BENCH_CASES.map(caseName).includes(name), name);
    for (const table of tables) {
      assert.match(splitPage(page, table)[1], /\|\n\n\*Odradek /, table);
      rest = replaceTable(rest, table, "");
    }
  }
  assert.not.match(rest, /^\|/m);
  assert.throws(() => replaceTable(page, "other", ""), /lacks the markers/);
});

test("a table has the rows of its cases, a caption and their notes", () => {
  assert.is(
    render({}, { table: "other" }, { caseName: "b", kafka: "4.4.0", notes: ["- note"] }),
    "| ms | case |\n|---|---|\n| 1 | `a` |\n| 1 | `b` |\n\n" +
      "*Odradek 1.0 (`abc`) and Kafka 4.4.0 on M: `run t`*\n\n- note",
  );
});

test("missing values, other columns and a second Kafka version are rejected", () => {
  assert.throws(() => render({ rows: [] }), /no rows/);
  assert.throws(() => render({ rows: [{ ms: "NaN ms" }] }), /invalid row/);
  assert.throws(() => render({}, { rows: [{ s: "1" }] }), /invalid row/);
  assert.throws(() => render({ kafka: "4.4.0" }, { kafka: "4.3.1" }), /mixes Kafka 4.4.0 and/);
});

test("a case returns its rows after a missed target, but not after a wrong result", () =>
  inTemporaryDirectory(async (folder) => {
    const module = join(folder, "case.mjs");
    const report = { table: "t", rows: [{ ms: "9" }] };
    await writeFile(
      module,
      `import { reportRows, Verdicts } from "${import.meta.resolve("../../harness/verdicts.ts")}";
      console.log = () => {};
      const [verdicts, method] = [new Verdicts(), process.argv[2]];
      if (method) reportRows(${JSON.stringify(report)}), verdicts[method]("check", false, "");
      process.exit(verdicts.end());`,
    );
    assert.equal(await runCase(module, ["target"]), [report]);
    assert.match(await errorOf(runCase(module, ["add"])), "exited with 1");
    assert.match(await errorOf(runCase(module, ["addUnlessSmoke"])), "exited with 1");
    assert.match(await errorOf(runCase(module, [])), "no rows");
  }));

test("tables are written one after another, but only to the unchanged commit", () =>
  inTemporaryDirectory(async (cwd) => {
    const config = ["user.name=test", "user.email=test@example.org", "commit.gpgsign=false"];
    const git = (...args: string[]): Promise<string> =>
      runCommand("git", [...config.flatMap((line) => ["-c", line]), ...args], { cwd });
    for (const file of [PAGE, CHART]) await cp(join(root, file), join(cwd, file));
    for (const args of [["init"], ["add", "."], ["commit", "-m", "first"]]) await git(...args);
    const commit = await cleanCommit(cwd);
    const write = (table: string, text: string): Promise<void> =>
      writeTables(cwd, commit, new Map([[table, text]]));
    const workloads = "| workload | CPU time | end-to-end p99 |\n|---|---|---|\n| a | 7.77 | 1 |";
    await write("workloads", workloads);
    await write("backup", "new");
    await writeFile(join(cwd, "edit.ts"), "");
    assert.match(await errorOf(write("scale", "rejected")), "edit.ts");
    await rm(join(cwd, "edit.ts"));
    await git("commit", "-am", "second");
    assert.match(await errorOf(write("scale", "rejected")), `changed from ${commit}`);
    const expected = page
      .replace(splitPage(page, "workloads")[1].trim(), workloads)
      .replace(splitPage(page, "backup")[1].trim(), "new");
    assert.fixture(await readFile(join(cwd, PAGE), "utf8"), expected);
    assert.match(await readFile(join(cwd, CHART), "utf8"), ">7.77<");
  }));

test.run();

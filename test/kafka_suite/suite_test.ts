// How the task selects, resumes, judges and counts Kafka's tests. No JVM runs here.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../harness/folders.ts";
import { EXCEPTIONS, type Exception, mismatches } from "./exceptions.ts";
import { checkInventory, OMITTED, OMISSIONS } from "./inventory.ts";
import { PROBES, REUSE } from "./nodes.ts";
import { type Batch, CLASSES, matches, namesOf, planBatches, shardFilter } from "./plan.ts";
import { SUITE_BUGS } from "./planted_bugs.ts";
import { publishedRows } from "./published.ts";
import { reportOn } from "./report.ts";
import { type Outcome, Results, type TestResult } from "./results.ts";
import { type Run, runBatch } from "./run.ts";

const test = suite("Kafka's suite");

const BATCH: Batch = {
  area: "admin",
  release: "",
  className: "A",
  simpleName: "A",
  methods: ["m"],
};
const ENTRY: Exception = {
  name: "A#m",
  variant: undefined,
  reason: "deliberate",
  symptom: "<3>",
  explanation: "",
};

function result(outcome: Outcome, detail = ""): TestResult {
  return {
    method: "m",
    variant: "",
    outcome,
    detail,
    controllers: "",

    ms: 0,
    log: "",
  };
}

/** Runs a batch on the results in `folder`, and expects one request per response. */
async function resume(folder: string, responses: TestResult[], options: Partial<Run & Batch> = {}) {
  const results = new Results(join(folder, "results"));
  const run = async () => ({
    tests: responses.splice(0, 1),
    omitsVariants: true,
    hasDedicatedLayout: true,
    leakedThreads: 0,
  });
  await runBatch(
    { ...BATCH, ...options },
    {
      jvms: { run, isClosed: false },
      build: { command: [], commit: "abc", reusesProcesses: false },
      results,
      logFolder: folder,
      isQuick: true,
      shouldRepeat: () => false,
      report: () => undefined,
      ...options,
    },
  );
  assert.equal(responses, []);
  return reportOn([BATCH], results, []);
}

test("a result must match the list in both directions", () => {
  const cases: [TestResult[], Exception[], RegExp][] = [
    [[result("passed")], [], /^$/],
    [[result("failed", "expected <3>")], [ENTRY], /^$/],
    [[result("failed", "<3>")], [{ ...ENTRY, variant: "2" }], /^failed/],
    [[result("failed", "<3>"), { ...result("passed"), variant: "2" }], [ENTRY], /but passed/],
    [[], [], /has not run/],
    [[result("failed")], [], /^failed/],
    [[result("skipped")], [], /^skipped/],
    [[result("wording")], [], /^wording/],
    [[result("passed")], [ENTRY], /but passed/],
    [[result("failed", "timeout")], [ENTRY], /^failed: timeout/],
    [[result("failed", "<3>")], [{ ...ENTRY, reason: "wording" }], /^failed/],
  ];
  for (const [tests, listed, expected] of cases)
    assert.match(mismatches(tests, listed).join(), expected);
});

test("a difference in wording must have exactly the expected messages", () => {
  const entry: Exception = { ...ENTRY, reason: "wording", symptom: "7: Member {id} (a) left." };
  const problems = (detail: string) => mismatches([result("wording", detail)], [entry]);
  assert.equal(problems("7: Member x-1_Z (a) left."), []);
  for (const detail of [
    "7: The disk has failed",
    "8: Member x (a) left.",
    "7: Member x (a) left!",
    "7: Member x has not (a) left.",
    "7: Member x (a) left. | 9: Another difference",
  ]) {
    assert.equal(problems(detail), [`wording: ${detail}`]);
  }
});

test("only the commit of a run resumes it, and only a whole run of one commit is published", () =>
  inTemporaryDirectory(async (folder) => {
    const shard = (method: string, commit: string, outcome: Outcome = "passed"): string => {
      const path = join(folder, `${method}-${commit}-${outcome}`);
      const flags = { reusesProcesses: method === "n", omitsVariants: false };
      const attempt = { ...flags, name: `A#${method}`, commit, tests: [result(outcome)] };
      new Results(path).add({ ...attempt, layout: "combined", hasDedicatedLayout: method === "d" });
      return path;
    };
    const first = shard("m", "abc");
    new Results(first).checkCommit("abc");
    assert.throws(() => new Results(first).checkCommit("def"), /commit abc, but .* at def/);

    const rows = (methods: string[], ...paths: [string, ...string[]]) =>
      publishedRows([{ ...BATCH, methods }], new Results(...paths));
    assert.equal(rows(["m", "n"], first, shard("n", "abc", "failed")), [
      ["admin", "abc", "--reuse-processes", "1", "0", "0", "0", "0", "0", "1"],
    ]);
    assert.throws(() => rows(["m", "n"], first), /1 methods .* A#n/);
    assert.throws(() => rows(["d"], shard("d", "abc")), /1 methods .* A#d/);
    assert.throws(() => rows(["m", "n"], first, shard("n", "def")), /abc, def/);
    assert.throws(() => rows(["m"], shard("m", "abc-dirty-12")), /abc-dirty-12/);
  }));

test("a class of the jars must be in exactly one list", async () => {
  const listed = [...CLASSES, ...OMITTED];
  assert.is(new Set(listed.map(({ className }) => className)).size, listed.length);
  for (const { className, reason, explanation } of OMITTED)
    assert.ok(reason in OMISSIONS && explanation, className);
  const [gone, ...others] = listed;
  const inventory = async (release: string) => ({
    "kafka-server.jar": [
      ...others
        .filter((one) => one.release === release)
        .map(({ className }) => className.replace(/^suite/, "kafka.api")),
      `NewIn${release}`,
    ],
  });
  assert.equal(
    (await checkInventory({ inventory })).map((problem) => problem.split(" ")[0]),
    ["NewIn4.4.0", gone?.className],
  );
});

test("a failure in one layout counts, survives a resume, and is still shown after a retry", () =>
  inTemporaryDirectory(async (folder) => {
    const first = await resume(folder, [result("passed"), result("failed", "lost")]);
    assert.equal(first.problems, ["A#m failed: lost"]);
    assert.match(first.counts, "| total | 0 | 0 | 0 | 0 | 0 | 0 | 1 |");
    assert.equal(await resume(folder, []), first);
    const retried = await resume(folder, [result("passed"), result("passed")], {
      shouldRepeat: () => true,
    });
    assert.match(retried.counts, "| total | 0 | 1 | 0 | 0 | 0 | 0 | 0 |");
    assert.equal(retried.earlierFailures, ["A#m: lost"]);
  }));

test("a full run repeats a quick one, and a missing result is a failure", () =>
  inTemporaryDirectory(async (folder) => {
    assert.equal((await resume(folder, [result("passed")], { area: "share" })).problems, []);
    const { problems } = await resume(folder, [], { area: "share", isQuick: false });
    assert.equal(problems, ["A#m failed: JUnit reported no result"]);
  }));

test("a test that stops one role is judged with dedicated controllers", () =>
  inTemporaryDirectory(async (folder) => {
    const responses = [result("skipped", "stops one role of a combined node"), result("passed")];
    assert.equal((await resume(folder, responses, { area: "share" })).problems, []);
  }));

test("shards cover every method once, and a pattern must match a test", async () => {
  const jvms = { list: async () => ({ methods: ["a", "b"], sharesCluster: false }) };
  const all = await planBatches(["*"], jvms);
  const names = ["1/3", "2/3", "3/3"]
    .flatMap((flag) => all.filter(shardFilter(flag)))
    .flatMap(namesOf);
  assert.equal([names.length, new Set(names).size], [2 * CLASSES.length, 2 * CLASSES.length]);
  assert.throws(() => shardFilter("4/3"), /Invalid --shard/);
  assert.match(String(await planBatches(["tls", "tls#c"], jvms).catch(String)), "matches tls#c:");
});

test("every exception names a listed class, and a deliberate one quotes the manual", () => {
  const differences = ["differences", "compatibility"]
    .map((page) => readFileSync(join(root, `docs/reference/${page}.md`), "utf8"))
    .join();
  for (const { name, reason, symptom, explanation } of EXCEPTIONS) {
    assert.ok(
      CLASSES.some((one) => matches(name, one)),
      name,
    );
    assert.ok(symptom, name);
    if (reason === "deliberate") assert.ok(explanation && differences.includes(explanation), name);
  }
});

test("the probes and planted bugs match the sources", () => {
  for (const { file, text } of [...PROBES, ...REUSE, ...SUITE_BUGS]) {
    assert.is(readFileSync(join(root, file), "utf8").split(text).length, 2, `${file}: ${text}`);
  }
});

test.run();

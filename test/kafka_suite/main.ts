// Runs Apache Kafka's integration tests against Odradek. See README.md.

import { existsSync, mkdirSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { Fault } from "@odradek/base";
import { unusable, wholeNumber } from "../harness/command_line.ts";
import { temporaryFolder } from "../harness/folders.ts";
import { softwareOf } from "../harness/software.ts";
import { EXCEPTIONS, mismatches, unknownEntries } from "./exceptions.ts";
import { checkInventory } from "./inventory.ts";
import { JvmPool } from "./jvm_pool.ts";
import { buildNodes, currentCommit } from "./nodes.ts";
import { namesOf, planBatches, shardFilter } from "./plan.ts";
import { SUITE_BUGS, type SuiteBug } from "./planted_bugs.ts";
import { publish } from "./published.ts";
import { type Report, reportOn } from "./report.ts";
import { type Attempt, Results } from "./results.ts";
import { type Run, runBatch } from "./run.ts";

process.once("uncaughtException", (error: NodeJS.ErrnoException) => {
  const isUsage = error instanceof Fault || error.code?.startsWith("ERR_PARSE_ARGS");
  console.error(isUsage ? `${error.message}\nUsage: test/kafka_suite/README.md` : error);
  process.exit(1);
});
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    dir: { type: "string" },
    inventory: { type: "boolean", default: false },
    jobs: { type: "string", default: `${Math.ceil(availableParallelism() / 2)}` },
    of: { type: "string" },
    planted: { type: "boolean", default: false },
    publish: { type: "string", multiple: true },
    quick: { type: "boolean", default: false },
    reactors: { type: "string", default: "3" },
    resume: { type: "boolean", default: false },
    retry: { type: "boolean", default: false },
    "reuse-processes": { type: "boolean", default: false },
    shard: { type: "string", default: "1/1" },
  },
});
const jobs = wholeNumber("--jobs", values.jobs, 1);
const reactors = wholeNumber("--reactors", values.reactors, 1);
const isInShard = shardFilter(values.shard);
const broker = softwareOf(values.of).kind;
const isResumed = values.resume || values.retry;
if (isResumed && !values.dir) throw unusable("--resume and --retry need the --dir of a run");
if (isResumed && values.planted) throw unusable("--planted cannot resume: choose a new --dir");
const folder = resolve(values.dir ?? (await temporaryFolder("kafka-results")));
const exceptions = EXCEPTIONS.filter(
  ({ reason }) => broker === "odradek" || reason === "fails-on-kafka",
);
const jvms = new JvmPool(broker);

function openResults(name: string): Results {
  const path = join(folder, `${name}${reactors === 3 ? "" : `-reactors-${reactors}`}.jsonl`);
  if (isResumed || !existsSync(path)) return new Results(path);
  throw unusable(`${path} exists: add --resume, or choose another --dir`);
}

function printAttempt({ name, tests }: Attempt, progress: string): void {
  for (const { outcome, variant, controllers, ms, detail } of tests) {
    const parts = [progress, outcome, name, variant, controllers, `${ms} ms`, detail];
    console.log(parts.filter(Boolean).join(" "));
  }
}

async function runTests(patterns: readonly string[], bug?: SuiteBug): Promise<Report> {
  const results = openResults(bug?.name ?? broker);
  // This fails early. The check below covers a commit that is made while the JVMs start.
  results.checkCommit(await currentCommit());
  const batches = (await planBatches(patterns, jvms)).filter(isInShard);
  if (batches.length === 0) throw unusable(`Shard ${values.shard} has no tests: use fewer shards`);
  const names = batches.flatMap(namesOf);
  const known = names.filter((name) => results.attemptsOf(name).length > 0).length;
  if (isResumed) console.log(`Resuming: ${known} of ${names.length} methods have a result`);
  const queue = [...batches];
  const build = await buildNodes({
    reactors,
    reusesProcesses: values["reuse-processes"],
    bugs: bug ? [bug] : [],
  });
  const run: Run = {
    jvms,
    build,
    results,
    logFolder: join(folder, "logs"),
    isQuick: values.quick,
    shouldRepeat({ name }) {
      const listed = exceptions.filter((entry) => entry.name === name);
      return values.retry && mismatches(results.testsOf(name), listed).length > 0;
    },
    report: (attempt) =>
      printAttempt(attempt, `${batches.length - queue.length}/${batches.length}`),
  };
  mkdirSync(run.logFolder, { recursive: true });
  const work = async (): Promise<void> => {
    results.checkCommit(build.commit);
    for (let batch = queue.shift(); batch; batch = queue.shift()) await runBatch(batch, run);
  };
  await Promise.all(Array.from({ length: jobs }, work)).finally(build.remove);
  return reportOn(batches, results, exceptions);
}

async function runSuite(): Promise<readonly string[]> {
  const controls = [...exceptions.map(({ name }) => name), ...SUITE_BUGS.map(({ test }) => test)];
  const all = broker === "kafka" ? controls : ["*"];
  const patterns = positionals.length > 0 ? positionals : all;
  const report = await runTests(patterns);
  console.log(`\n${report.counts}\n\n${report.builds.join("\n")}`);
  for (const failure of report.earlierFailures) console.log(`Failed earlier: ${failure}`);
  const classes = await planBatches(
    patterns.map((pattern) => pattern.replace(/#.*/, "")),
    jvms,
  );
  const unlisted = patterns.includes("*") ? await checkInventory(jvms) : [];
  return [...report.problems, ...unknownEntries(classes.flatMap(namesOf)), ...unlisted];
}

async function runPlantedBugs(): Promise<readonly string[]> {
  const missed: string[] = [];
  for (const bug of SUITE_BUGS) {
    const { problems } = await runTests([bug.test], bug);
    if (problems.some((problem) => problem.includes(bug.symptom)))
      console.log(`Caught ${bug.name}`);
    else missed.push(`${bug.test} did not catch ${bug.name}: expected "${bug.symptom}"`);
  }
  return missed;
}

function runTask(): Promise<readonly string[]> {
  if (values.inventory) return checkInventory(jvms);
  if (values.publish) return publish(values.publish, positionals, jvms);
  console.log(`Results and logs: ${folder}`);
  return values.planted ? runPlantedBugs() : runSuite();
}

for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => void jvms.close());
const problems = await runTask().finally(() => jvms.close());
for (const problem of problems) console.log(`FAIL ${problem}`);
process.exitCode = problems.length > 0 ? 1 : 0;

// Compares @odradek/streams with Kafka Streams' TopologyTestDriver on generated cases.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { compileJava, kafkaVersion, QUICK_JAVA } from "../../harness/java/kafka.ts";
import { mavenClasses } from "../../harness/java/maven.ts";
import { runCommand } from "../../harness/run_command.ts";
import { generateCase, type OracleCase, runCase, type StepResults } from "./cases.ts";
import { explain, firstDifference, withTicks } from "./compare.ts";

const { values: flags } = parseArgs({
  options: {
    cases: { type: "string", default: "10000" },
    from: { type: "string", default: "0" },
    record: { type: "string" },
  },
});

async function runOnKafka(all: readonly OracleCase[], version: string): Promise<StepResults[]> {
  const classes = await mavenClasses([`org.apache.kafka:kafka-streams-test-utils:${version}`]);
  const folder = await temporaryFolder("oracle");
  try {
    const file = join(folder, "cases.jsonl");
    await writeFile(file, all.map((one) => JSON.stringify(one)).join("\n"));
    await compileJava([join(import.meta.dirname, "Oracle.java")], classes, folder);
    const args = [
      ...QUICK_JAVA,
      "-cp",
      `${classes}:${folder}`,
      "Oracle",
      file,
      join(folder, "state"),
    ];
    const lines = (await runCommand("java", args)).split("\n");
    return lines.filter((line) => line.startsWith("[[")).map((line) => JSON.parse(line));
  } finally {
    await removeFolder(folder);
  }
}

const version = await kafkaVersion();
const cases = Array.from({ length: Number(flags.cases) }, (_, i) =>
  generateCase(Number(flags.from) + i),
);
console.log(`Running ${cases.length} cases on Kafka Streams ${version}`);
const expected = await runOnKafka(cases, version);
if (cases.length === 0 || expected.length !== cases.length)
  throw new Error(`Kafka has run ${expected.length} cases`);
const different: OracleCase[] = [];
for (const [i, one] of cases.entries()) {
  if ((await explain(one, expected[i] ?? [])) === "DIFFERENT") different.push(one);
}
const rerun = await runOnKafka(different.map(withTicks), version);
const ticked = new Map(different.map((one, i) => [one, rerun[i]]));
if (flags.record !== undefined) {
  await writeFile(
    flags.record,
    cases.map(
      (one, i) => `${JSON.stringify([one, expected[i], ticked.get(one)].filter(Boolean))}\n`,
    ),
  );
}
const counts = new Map<string, number>();
for (const [i, one] of cases.entries()) {
  const [ours, kafka] = [await runCase(one), expected[i] ?? []];
  const comparison = await explain(one, kafka, ticked.get(one));
  const line = `${one.operator} ${one.mode}: ${comparison}`;
  counts.set(line, (counts.get(line) ?? 0) + 1);
  if (comparison !== "DIFFERENT" || counts.get(line) !== 1) continue;
  const step = firstDifference(ours, kafka);
  console.log(`case ${Number(flags.from) + i}: ${JSON.stringify(one)}`);
  console.log(`  record ${step} gives [${ours[step]}], and in Kafka [${kafka[step]}]`);
  process.exitCode = 1;
}
for (const [line, count] of [...counts].sort()) console.log(`${line}: ${count}`);

// Records the classes that a Kafka node and its clients load, and writes them to a class data
// archive. The harness passes it to later JVMs, which halves the CPU time of their start.

import { existsSync, globSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { startCluster } from "../cluster.ts";
import { CACHE, removeFolder } from "../folders.ts";
import { runCommand } from "../run_command.ts";
import { KAFKA } from "../software.ts";
import { classArchiveOf, kafkaClasses, kafkaTool, QUICK_JAVA } from "./kafka.ts";

async function exerciseKafka(): Promise<void> {
  const config = ["offsets.topic.num.partitions=1"];
  await using kafka = await startCluster({ software: KAFKA, nodes: 1, config });
  const topic = ["--bootstrap-server", kafka.addresses, "--topic", "classes"];
  await runCommand(...kafkaTool("kafka-topics", [...topic, "--create"]));
  await runCommand(...kafkaTool("kafka-console-producer", topic), { input: "one\n" });
  const first = ["--from-beginning", "--max-messages", "1", "--timeout-ms", "120000"];
  await runCommand(...kafkaTool("kafka-console-consumer", [...topic, ...first]));
  await kafka.stop(1);
}

/** Newer JDKs number the classes of each list, and name the source of generated ones. */
function mergeClassLists(folder: string): string {
  const lines = globSync("*.classes", { cwd: folder })
    .flatMap((file) => readFileSync(join(folder, file), "utf8").trimEnd().split("\n"))
    .filter((line) => !line.includes(" source: "))
    .map((line) => line.replace(/ id: \d+$/, ""));
  return `${[...new Set(lines)].join("\n")}\n`;
}

async function writeArchive(classes: string, path: string): Promise<void> {
  await mkdir(CACHE, { recursive: true });
  await using cleanup = new AsyncDisposableStack();
  const cwd = cleanup.adopt(await mkdtemp(join(CACHE, "archive-")), removeFolder);
  const { JAVA_TOOL_OPTIONS = "" } = process.env;
  const record = `"-XX:DumpLoadedClassList=${join(cwd, "%p.classes")}"`;
  process.env["JAVA_TOOL_OPTIONS"] = `${JAVA_TOOL_OPTIONS} ${record}`;
  await exerciseKafka();
  await writeFile(join(cwd, "list"), mergeClassLists(cwd));
  const dump = ["-Xshare:dump", "-XX:SharedClassListFile=list", "-XX:SharedArchiveFile=archive"];
  const env = { JAVA_TOOL_OPTIONS };
  await runCommand("java", [...QUICK_JAVA, ...dump, "-cp", classes], { cwd, env });
  await rename(join(cwd, "archive"), path);
}

const classes = await kafkaClasses();
const path = classArchiveOf(classes);
if (!existsSync(path)) await writeArchive(classes, path);
console.log(`Kafka's classes are archived in ${path}`);

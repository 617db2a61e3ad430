// Lists the tasks, prints the help of one, or replaces this process with its module.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { restartNode } from "../../packages/cli/launcher/restart.mjs";
import { root } from "../checks/sources.ts";
import { selectTask, SUBJECTS } from "./table.ts";
import type { Task } from "./task.ts";

function printList(): void {
  console.log("Usage: node scripts/run.ts TASK [--help | ARGUMENT …]");
  const listed = Object.values(SUBJECTS).flat();
  const width = Math.max(...listed.map(({ name }) => name.length));
  for (const [subject, tasks] of Object.entries(SUBJECTS)) {
    console.log(`\n${subject}`);
    for (const { name, purpose } of tasks) console.log(`  ${name.padEnd(width)}  ${purpose}`);
  }
}

function printHelp({ name, usage, purpose, details, needs }: Task): void {
  console.log(`Usage: node scripts/run.ts ${name}${usage ? ` ${usage}` : ""}\n\n${purpose}.`);
  if (details) console.log(details);
  if (needs) console.log(`Needs: ${needs.join(", ")}. See scripts/README.md.`);
}

function start(task: Task, args: readonly string[]): void {
  const path = join(root, task.module);
  // After the name of a Kafka tool, --help belongs to that tool.
  const isHelp = task.name === "kafka-tool" ? args[0] === "--help" : args.includes("--help");
  if (isHelp && !readFileSync(path, "utf8").includes('"--help"')) printHelp(task);
  else restartNode([...process.execArgv, path, ...args]);
}

const [name = "--help", ...args] = process.argv.slice(2);
if (name === "--help") printList();
else start(...selectTask(name, args));

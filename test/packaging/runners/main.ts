// Packs @odradek/testing as it would be published, installs it in an empty project beside the test
// runners, and has each run tests that all start a broker of their own.

import { cp, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs, stripVTControlCharacters } from "node:util";
import { reason } from "@odradek/base";
import { build } from "../../../scripts/packaging/build.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { runCommand } from "../../harness/run_command.ts";
import { forPrecision } from "../../harness/verdicts.ts";
import { installProject, pack } from "../packed.ts";
import { TEST_RUNNERS, type TestRunner } from "./runners.ts";

const here = fileURLToPath(new URL(".", import.meta.url));
/** They run beside each other. */
const FILES = forPrecision(5);
const TESTS_OF_FILE = 11;
const RUN_MS_MAX = 300_000;
const FIRST_ANSWERS = forPrecision(9);

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { "no-build": { type: "boolean", default: false } },
  });
  const runners = TEST_RUNNERS.filter(
    ({ name }) => positionals.length === 0 || positionals.some((part) => name.includes(part)),
  );
  if (!values["no-build"]) await build();
  const folder = await temporaryFolder("runners");
  let failed = runners.length === 0 ? 1 : 0;
  try {
    const project = join(folder, "project");
    const packages = runners.flatMap((runner) => runner.packages);
    await installProject(project, [...(await pack(["testing"], folder)), "kafkajs@2", ...packages]);
    for (const name of ["shop.cjs", "first_answer.cjs"])
      await cp(join(here, name), join(project, name));
    console.log(`     ${await firstAnswer(project)}`);
    for (const runner of runners) if (!(await tryOne(runner, project))) failed++;
  } finally {
    await removeFolder(folder);
  }
  return failed === 0 ? 0 : 1;
}

/** The CPU time until a broker has answered. */
async function firstAnswer(project: string): Promise<string> {
  const all: number[] = [];
  for (let i = 0; i < FIRST_ANSWERS; i++) {
    const signal = AbortSignal.timeout(RUN_MS_MAX);
    const options = { cwd: project, signal };
    all.push(Number(await runCommand(process.execPath, ["first_answer.cjs"], options)));
  }
  const [least = 0, median = 0] = [0, FIRST_ANSWERS >> 1].map(
    (at) => all.sort((a, b) => a - b)[at],
  );
  const figures = `${median.toFixed(0)} ms of CPU time, ${least.toFixed(0)} ms at best`;
  return `first answer after ${figures}`;
}

async function tryOne(runner: TestRunner, project: string): Promise<boolean> {
  const folder = runner.name.replace(":", "_");
  await mkdir(join(project, folder), { recursive: true });
  await cp(join(here, "shop.cjs"), join(project, folder, "shop.cjs"));
  for (let i = 0; i < FILES; i++) {
    await cp(join(here, runner.file), join(project, folder, `shop_${i}${runner.ending}`));
  }
  const count = FILES * TESTS_OF_FILE;
  const beganMs = performance.now();
  try {
    const options = { cwd: project, signal: AbortSignal.timeout(RUN_MS_MAX) };
    // Jest says on standard error how it went.
    const script = `exec "$0" "$@" 2>&1`;
    const args = ["-c", script, process.execPath, ...runner.command(folder)];
    const text = stripVTControlCharacters(await runCommand("sh", args, options));
    if (!text.includes(runner.passed(count))) throw new Error(text);
    const seconds = ((performance.now() - beganMs) / 1000).toFixed(1);
    console.log(`ok   ${runner.name}: ${count} tests with a broker each (${seconds} s)`);
    return true;
  } catch (error) {
    console.log(`FAIL ${runner.name}: ${reason(error)}`);
    return false;
  }
}

process.exit(await main());

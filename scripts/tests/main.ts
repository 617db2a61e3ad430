// Runs the checks and the suites that `selection.ts` selects. More run at a time than there are
// cores, since many wait for nodes.

import { spawn } from "node:child_process";
import { realpathSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { root, sources } from "../checks/sources.ts";
import { bundleNodes } from "./bundled_nodes.ts";
import { cpuMsOf, cpuMsOfExitedChild } from "./cpu_time.ts";
import { SHORT_SUITE_FLAGS, TEST_FLAGS } from "./node_flags.ts";
import { count, type Outcome, SUITE_MS_MAX, skipSummary, unexpectedSkips } from "./outcome.ts";
import { isLoadTest, parseSelection, type Selection, selectSuites } from "./selection.ts";
import { SharedProcess } from "./shared_process.ts";
import { SuiteQueue } from "./suite_queue.ts";

/** The linter and the formatter have no cache, so only `npm run check` and CI run them. */
const CHECKS = ["types", "layers", "style", "configs", "prose/main"]
  .map((name) => `scripts/checks/${name}.ts`);
/** Concurrent suites beyond the number of cores. Slow suites wait more, for timeouts of nodes. */
const EXTRA_WORKERS = { fast: 1, slow: 2 };
/** In the head comment of a suite that measures or alters its process. The others share a few. */
const OWN_PROCESS_MARKER = /^\/\/ Runs in its own process\b/m;
const SLOWEST_SHOWN = 10;
const EXCERPT_LENGTH = 1000;

async function main(selection: Selection): Promise<void> {
  const { patterns, isSlow } = selection;
  // Suites compare their paths with those that the kernel reports, which contain no links.
  process.env["TMPDIR"] = realpathSync(tmpdir());
  // esbuild and helm are short-lived Go programs, whose garbage collection frees little.
  process.env["GOGC"] ??= "400";
  const found = await Promise.all(
    ["packages", "scripts", "test"].map((folder) => sources(folder, ["_test.ts"])),
  );
  const suites = selectSuites(found.flat(), selection);
  if (suites.length === 0) {
    const wanted = patterns.join(" or ");
    console.error(`No suite has ${wanted} in its path, as test/packaging/pack_test.ts has "pack"`);
    process.exit(1);
  }
  const isolated = found.flat().filter(({ text }) => OWN_PROCESS_MARKER.test(text));
  const alone = new Set([...CHECKS, ...isolated.map(({ path }) => path)]);
  const mayStartNodes = suites.some((path) => path.startsWith("test/"));
  const removeBundle = mayStartNodes ? await bundleNodes() : undefined;
  const loadTests = new Set(found.flat().filter(isLoadTest).map(({ path }) => path));
  const pooled = suites.filter((path) => !loadTests.has(path));
  const isFastRun = patterns.length === 0 && !isSlow;
  const queue = new SuiteQueue([...(isFastRun ? CHECKS : []), ...pooled], !isFastRun);
  const outcomes: Outcome[] = [];
  const take = (outcome: Outcome | undefined): void => {
    if (outcome === undefined) return;
    const judged = process.env["CI"] === "true" ? failUnexpectedSkips(outcome) : outcome;
    outcomes.push(judged);
    show(judged);
  };
  const worker = async (_: unknown, id: number): Promise<void> => {
    let shared: SharedProcess | undefined;
    for (let path = queue.take(id); path !== undefined; path = queue.take(id)) {
      if (alone.has(path)) {
        take(await runAlone(path));
        continue;
      }
      if (shared?.isSpent) {
        take(await shared.end());
        shared = undefined;
      }
      shared ??= new SharedProcess(isFastRun ? SHORT_SUITE_FLAGS : []);
      take(await shared.run(path));
    }
    take(await shared?.end());
  };
  const length = availableParallelism() + EXTRA_WORKERS[isSlow ? "slow" : "fast"];
  await Promise.all(Array.from({ length }, worker));
  for (const path of suites) if (loadTests.has(path)) take(await runAlone(path));
  await removeBundle?.();
  if (outcomes.length > SLOWEST_SHOWN) showSlowest(outcomes);
  console.log(`Total: ${formatTimes({ ms: performance.now(), cpuMs: cpuMsOf(process.pid) })}`);
  summarize(outcomes);
}

function failUnexpectedSkips(outcome: Outcome): Outcome {
  const skips = unexpectedSkips(outcome);
  if (skips === 0) return outcome;
  const output = `${outcome.output}CI must run ${skips} of the skipped tests: see test/README.md`;
  return { ...outcome, failed: outcome.failed + skips, output };
}

function formatTimes({ ms, cpuMs }: Pick<Outcome, "ms" | "cpuMs">): string {
  const cpu = cpuMs > 0 ? `, ${(cpuMs / 1000).toFixed(1)} s CPU` : "";
  return `${(ms / 1000).toFixed(1)} s${cpu}`;
}

function showSlowest(outcomes: readonly Outcome[]): void {
  const sorted = outcomes.toSorted((a, b) => b.cpuMs - a.cpuMs || b.ms - a.ms);
  console.log("\nThe most expensive suites:");
  for (const outcome of sorted.slice(0, SLOWEST_SHOWN)) {
    console.log(`${formatTimes(outcome).padStart(22)}  ${outcome.path}`);
  }
}

function summarize(outcomes: readonly Outcome[]): never {
  const sum = (what: "passed" | "failed" | "skipped"): number =>
    outcomes.reduce((all, outcome) => all + outcome[what], 0);
  const [passed, failed, skipped] = [sum("passed"), sum("failed"), sum("skipped")];
  for (const outcome of outcomes) {
    if (outcome.failed === 0) continue;
    // CI services truncate the middle of a long log.
    if (outcomes.length > SLOWEST_SHOWN) console.log(outcome.output.slice(0, EXCERPT_LENGTH));
    console.log(`failed: ${outcome.path}`);
  }
  if (skipped > 0) {
    console.log(`${skipped} skipped (see test/README.md):`);
    for (const line of skipSummary(outcomes.map(({ output }) => output))) console.log(line);
  }
  console.log(`${passed} passed, ${failed} failed`);
  process.exit(failed === 0 && passed > 0 ? 0 : 1);
}

function runAlone(path: string): Promise<Outcome> {
  const started = performance.now();
  return new Promise((resolve) => {
    const args = [...TEST_FLAGS, join(root, path)];
    const child = spawn(process.execPath, args, { cwd: root });
    let output = "";
    const take = (chunk: Buffer): void => {
      output += chunk.toString();
    };
    child.stdout.on("data", take);
    child.stderr.on("data", take);
    const timer = setTimeout(() => {
      output += `\nstopped after ${SUITE_MS_MAX / 1000} s`;
      child.kill("SIGKILL");
    }, SUITE_MS_MAX);
    let cpuMs = 0;
    child.once("exit", () => (cpuMs = cpuMsOfExitedChild()));
    child.on("close", (code) => {
      clearTimeout(timer);
      resolve({
        path,
        ...count(path, output, code),
        output,
        cpuMs,
        ms: performance.now() - started,
      });
    });
  });
}

function show({ path, passed, failed, skipped, output, ...times }: Outcome): void {
  const verdict = failed > 0 ? "FAIL" : passed === 0 ? "skip" : "ok  ";
  const counts = `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`;
  console.log(`${verdict} ${path} (${counts}, ${formatTimes(times)})`);
  if (failed > 0) console.log(output.trimEnd().replaceAll(/^/gm, "     "));
}

await main(parseSelection(process.argv.slice(2)));

// Records Kafka's responses to a scenario, and compares a broker's responses with the recording.
// A recording has a line `== CASE` for each case, and a line `API RESPONSE` for each step.

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { systemClock } from "@odradek/base";
import { startCluster } from "../../harness/cluster.ts";
import { FIXTURES } from "../../harness/folders.ts";
import { startMinio } from "../../harness/minio.ts";
import { KAFKA, type Software } from "../../harness/software.ts";
import { pause } from "../../harness/wait.ts";
import { kafkaTestTiering, PROMPT_TIERING } from "../../tiered/brokers.ts";
import { DIFFERENT } from "../differences.ts";
import { differences } from "./normalize.ts";
import { runScenario, type Step, type Target } from "./run.ts";
import { type ScenarioSet, scenariosOf } from "./sets.ts";

/** Some steps measure time, which a busy machine distorts. */
const MAX_ATTEMPTS = 3;
/** The differences that a busy machine can cause. */
const TIMING = /\.took: |"no response"|^Fetch of two remote partitions/;

export function recordingOf(set: ScenarioSet, scenario: string): string {
  return `${set.name}/${basename(scenario)}`;
}

function fileOf(set: ScenarioSet, scenario: string): string {
  return join(FIXTURES, "kafka/responses", `${recordingOf(set, scenario)}.txt`);
}

export async function startTarget(set: ScenarioSet, software: Software): Promise<Target> {
  await using cleanup = new AsyncDisposableStack();
  const tiering = set.isTiered ? await tieringOf(software, cleanup) : {};
  const node = await startCluster({ ...set, software, ...tiering, nodes: 1, quorum: "dynamic" });
  cleanup.use(node);
  const started = cleanup.move();
  return {
    set,
    port: node.portOf(1),
    clock: systemClock,
    advance: pause,
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

async function tieringOf(software: Software, cleanup: AsyncDisposableStack) {
  if (software.kind === "kafka") return await kafkaTestTiering();
  const minio = cleanup.use(await startMinio());
  return { configOf: () => [...minio.config, ...PROMPT_TIERING] };
}

export async function recordSet(set: ScenarioSet, scenarios = scenariosOf(set)): Promise<void> {
  await using kafka = await startTarget(set, KAFKA);
  for (const scenario of scenarios) await record(scenario, kafka);
}

export async function record(scenario: string, kafka: Target): Promise<void> {
  const steps = await runScenario(scenario, kafka);
  const lines = steps.flatMap((step, i) => [
    ...(step.case === steps[i - 1]?.case ? [] : [`== ${step.case}`]),
    `${step.api} ${JSON.stringify(step.response)}`,
  ]);
  const file = fileOf(kafka.set, scenario);
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, `${lines.join("\n")}\n`);
}

/** Returns the differences that are not listed, and the listed ones that do not occur. */
export async function replay(scenario: string, target: Target): Promise<string[]> {
  const cases = (await readFile(fileOf(target.set, scenario), "utf8")).split(/^== /m);
  const recorded = cases.flatMap((text) => {
    const [title = "", ...lines] = text.trimEnd().split("\n");
    const steps = lines.map((line) => line.split(/ (.*)/s));
    return steps.map(([api = "", json = ""]) => ({ case: title, api, response: JSON.parse(json) }));
  });
  for (let attempt = 1; ; attempt++) {
    const problems = compare(scenario, await runScenario(scenario, target, attempt), recorded);
    const isTiming = problems.some((problem) => TIMING.test(problem));
    if (!isTiming || attempt === MAX_ATTEMPTS) return problems;
    console.log(`Repeating ${scenario} because of its timing: ${problems[0]}`);
  }
}

function compare(scenario: string, steps: readonly Step[], recorded: readonly Step[]): string[] {
  const titles = (all: readonly Step[]): string => all.map((step) => step.case).join();
  if (titles(steps) !== titles(recorded)) return ["The steps have changed: record them again"];
  const listed = DIFFERENT.filter((known) => known.scenario === scenario);
  return [...new Set([...steps, ...listed].map((one) => one.case))].flatMap((title) => {
    const found = steps.flatMap((step, i) =>
      step.case === title ? differences(step.response, recorded[i]?.response) : [],
    );
    const known = listed.find((one) => one.case === title);
    if (known && found.length === 0) return `${title}: is listed as different, but is not`;
    if (known && `${known.differences ?? found}` === `${found}`) return [];
    return found.map((text) => `${title}: ${text}`);
  });
}

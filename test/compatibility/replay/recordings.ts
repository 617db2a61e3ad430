// Reads and writes the recorded responses of Apache Kafka. A recording has a line `== CASE` for
// each case, and for each step its line of the scenario, followed by the indented response.

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { sleep, systemClock } from "@odradek/base";
import type { Json } from "@odradek/protocol/schema/json";
import { runScenario, type Step } from "./run.ts";

const HEADER =
  "# Responses of Apache Kafka 4.4.0, written by `scripts/run.ts compare-kafka --record`.\n" +
  "# Zero, false and empty values are omitted.";

function fileOf(scenario: string): URL {
  return new URL(`../recordings/${scenario}.txt`, import.meta.url);
}

export async function record(scenario: string, address: string): Promise<void> {
  const steps = await runScenario(scenario, { address, advance: (ms) => sleep(systemClock, ms) });
  const lines = steps.flatMap((step, i) => [
    ...(step.case === steps[i - 1]?.case ? [] : ["", `== ${step.case}`]),
    step.line,
    `  ${JSON.stringify(step.response)}`,
  ]);
  await mkdir(new URL(".", fileOf(scenario)), { recursive: true });
  await writeFile(fileOf(scenario), [HEADER, ...lines, ""].join("\n"));
}

export async function readRecording(scenario: string): Promise<Step[]> {
  const lines = (await readFile(fileOf(scenario), "utf8")).split("\n");
  const steps: Step[] = [];
  let title = "";
  for (const [i, text] of lines.entries()) {
    if (text.startsWith("== ")) title = text.slice("== ".length);
    if (!text.startsWith("  ")) continue;
    steps.push({ case: title, line: lines[i - 1] ?? "", response: JSON.parse(text) as Json });
  }
  return steps;
}

// The table of scenarios. README.md explains how to add one.

import { unusable } from "../harness/command_line.ts";
import { KILL_LOOP, REPLICATED_LOOP } from "./rows/loops.ts";
import type { Scenario } from "./scenario.ts";

export const SCENARIOS: readonly Scenario[] = [KILL_LOOP, REPLICATED_LOOP];

export function scenarioNamed(name: string): Scenario {
  const row = SCENARIOS.find((one) => one.name === name);
  if (row === undefined) throw unusable(`Unknown scenario "${name}"`);
  return row;
}

// Operation fuzz of the log for as many seeds as wanted: one line per seed that fails.

import { parseArgs } from "node:util";
import { plant } from "../../simulation/planted/planted_bug.ts";
import { UPKEEP_BUGS } from "../../simulation/planted/upkeep_bugs.ts";
import type { FuzzOptions } from "./operations.ts";

/** Loads the code under test only now, after a bug may have been planted in it. */
async function fuzzLog(options: FuzzOptions): Promise<void> {
  await (await import("./administered.ts")).fuzzAdministration(options);
  const operations = await import("./operations.ts");
  await operations.fuzzLog(options);
  await operations.fuzzLog({ ...options, interrupts: true });
  await operations.fuzzLog({ ...options, interrupts: true, killsFirst: true });
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      seeds: { type: "string", default: "200" },
      from: { type: "string", default: "1" },
      steps: { type: "string", default: "150" },
      seed: { type: "string" },
      bug: { type: "string" },
    },
  });
  const bug = UPKEEP_BUGS.find(({ name }) => name === values.bug);
  if (bug !== undefined) plant(bug);
  else if (values.bug !== undefined) {
    const names = UPKEEP_BUGS.map(({ name }) => name).join(", ");
    console.error(`Unknown bug "${values.bug}": expected one of ${names}`);
    return 2;
  }
  const steps = Number(values.steps);
  if (values.seed !== undefined) {
    await fuzzLog({ seed: Number(values.seed), steps, print: (line) => console.log(line) });
    return 0;
  }
  const [from, count] = [Number(values.from), Number(values.seeds)];
  let failed = 0;
  for (let seed = from; seed < from + count; seed++) {
    try {
      await fuzzLog({ seed, steps });
    } catch (error) {
      failed++;
      console.log(error instanceof Error ? error.message : String(error));
    }
  }
  console.log(`${count} seeds of ${steps} operations, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

if (import.meta.main) process.exit(await main());

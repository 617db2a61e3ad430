// Runs simulations: one seed with its transcript, many seeds, planted bugs or terms. See `USAGE`.

import { Fault } from "@odradek/base";
import { availableParallelism } from "node:os";
import type { PlantedBug } from "../planted/planted_bug.ts";
import { type Command, readArguments, USAGE } from "./arguments.ts";
import { BugSearch } from "./bug_search.ts";
import {
  catchText,
  coverageLines,
  isCaught,
  neverHappened,
  seedText,
  summaryText,
} from "./lines.ts";
import type { Outcome } from "./outcome.ts";
import { SeedProcess } from "./seed_process.ts";
import { shared } from "./share.ts";
import { type Simulate, type Simulation, SIMULATIONS } from "./simulations.ts";

type Print = (line: string) => void;

/** False: a promise was not kept, or a planted bug not caught. */
export async function simulate(command: Command, print: Print): Promise<boolean> {
  switch (command.shows) {
    case "transcript":
      return await showTranscript(command, print);
    case "seeds":
      return await runSeeds(command, print);
    case "planted":
      return await plantBugs(command, plantedBugs(command), print);
    case "terms": {
      const { terms = [] }: Simulation = SIMULATIONS[command.simulation];
      return await plantBugs(command, terms, print);
    }
  }
}

function plantedBugs({ simulation, bugs }: Command): readonly PlantedBug[] {
  const { planted }: Simulation = SIMULATIONS[simulation];
  return planted.filter(({ name }) => bugs === undefined || bugs.includes(name));
}

async function showTranscript(command: Command, print: Print): Promise<boolean> {
  const { simulation, firstSeed, reactors } = command;
  const run: Simulate = await SIMULATIONS[simulation].load();
  const outcome = await run(firstSeed, { print, reactors });
  print(seedText(outcome));
  return outcome.failure === undefined;
}

async function runSeeds(command: Command, print: Print): Promise<boolean> {
  const { simulation, reactors } = command;
  const startedMs = performance.now();
  const processes = processesOf(command);
  const outcomes: Outcome[] = [];
  const run = (seed: number, hand: number) => (processes[hand] as SeedProcess).run(seed);
  for await (const outcome of shared(seedsOf(command), processes.length, run)) {
    print(seedText(outcome));
    outcomes.push(outcome);
  }
  for (const process of processes) process.end();
  for (const line of coverageLines(outcomes)) print(line);
  const again = reactors === undefined ? simulation : `${simulation} --reactors ${reactors}`;
  print(summaryText(outcomes, { simulation: again, wallMs: performance.now() - startedMs }));
  const missing = neverHappened(outcomes);
  if (missing.length > 0) print(`not covered in any seed: ${missing.join(", ")}`);
  return missing.length === 0 && outcomes.every(({ failure }) => failure === undefined);
}

async function plantBugs(
  command: Command,
  planted: readonly PlantedBug[],
  print: Print,
): Promise<boolean> {
  const { simulation, reactors } = command;
  const search = new BugSearch();
  const controls = processesOf(command);
  const plant = async (bug: PlantedBug, job: number) => {
    const process = new SeedProcess(simulation, { bug: bug.name, reactors });
    const pinned = bug.seed === undefined ? [] : [bug.seed];
    const outcomes = await search.run(new Set([...pinned, ...seedsOf(command)]), {
      withBug: (seed) => process.run(seed),
      withoutBug: (seed) => (controls[job] as SeedProcess).run(seed),
    });
    process.end();
    return { bug, outcomes };
  };
  const prefix = command.shows === "terms" ? "expected  " : "";
  let caught = 0;
  for await (const { bug, outcomes } of shared(planted, controls.length, plant)) {
    print(prefix + catchText(bug, outcomes));
    if (isCaught(bug, outcomes)) caught++;
  }
  for (const control of controls) control.end();
  for (const outcome of search.failedControls) print(`with nothing planted: ${seedText(outcome)}`);
  return caught === planted.length && search.failedControls.length === 0;
}

function seedsOf({ firstSeed, seeds, extraSeeds = [] }: Command): number[] {
  return [...new Set([...extraSeeds, ...Array.from({ length: seeds }, (_, i) => firstSeed + i)])];
}

/** One process without a planted bug for each job. Each starts with its first seed. */
function processesOf(command: Command): SeedProcess[] {
  const { simulation, reactors, jobs = availableParallelism() } = command;
  return Array.from({ length: jobs }, () => new SeedProcess(simulation, { reactors }));
}

async function main(argv: readonly string[]): Promise<number> {
  // Whoever reads it may stop early.
  process.stdout.once("error", () => process.exit(1));
  if (argv.includes("--help")) {
    console.log(USAGE);
    return 0;
  }
  try {
    const command = readArguments(argv);
    return await simulate(command, (line) => console.log(line)) ? 0 : 1;
  } catch (error) {
    if (!(error instanceof Fault && error.kind === "configuration")) throw error;
    console.error(`simulate: ${error.message}\n\n${USAGE}`);
    return 1;
  }
}

if (import.meta.main) process.exitCode = await main(process.argv.slice(2));

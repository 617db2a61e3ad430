// Runs the simulation of retention and compaction as a part of each seed of the log fuzzer.

import { simulateUpkeep } from "../../simulation/administration/simulation.ts";
import type { FuzzOptions } from "./operations.ts";

/** Throws the first violation. */
export async function fuzzAdministration({ seed, steps, print }: FuzzOptions): Promise<void> {
  const { failure } = await simulateUpkeep(seed, { steps, print });
  if (failure) throw new Error(`seed ${seed}, ${failure.checker}: ${failure.message}`);
}

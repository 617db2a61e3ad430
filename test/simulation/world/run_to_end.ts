// Runs the main task of a simulation.

import { watchedClient } from "./clients.ts";
import { watchUnhandled } from "./unhandled.ts";
import type { World } from "./world.ts";

/** Advances simulated time until `run` ends. An error or an unhandled rejection fails the seed. */
export async function runToEnd(world: World, run: () => Promise<void>): Promise<void> {
  const unwatch = watchUnhandled(world);
  try {
    await world.runFor(watchedClient(world, run()), Number.POSITIVE_INFINITY);
  } finally {
    unwatch();
  }
}

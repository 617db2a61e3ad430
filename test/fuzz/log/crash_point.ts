// Stops an action between two of its file operations, so that a crash can follow there.

import type { SimulatedLog } from "@odradek/log/testing/simulated_log";

/** Time for the background work of an action that has too few file operations. */
const BACKGROUND_MS = 5;

/**
 * Lets `count` asynchronous file operations begin, and blocks all later ones permanently. The
 * caller must then crash the process.
 */
export async function runUntilCrashPoint(
  { clock, disk }: SimulatedLog,
  count: number,
  action: () => Promise<unknown>,
): Promise<void> {
  const { delay } = disk;
  let left = count;
  disk.delay = (...args) => (left-- > 0 ? delay.apply(disk, args) : new Promise(() => undefined));
  const errors: unknown[] = [];
  action().catch((error: unknown) => errors.push(error));
  await clock.runUntil(clock.monotonic() + BACKGROUND_MS);
  disk.delay = delay;
  if (errors.length > 0) throw errors[0];
}

/** Makes the log's names and segments durable, as the kernel's writeback does within seconds. */
export async function writeBack(world: SimulatedLog): Promise<void> {
  const { directory, files } = world;
  for (const { name } of (await world.settle(files.list(directory))) ?? []) {
    if (!name.endsWith(".log")) continue;
    const file = await world.settle(files.open(`${directory}/${name}`));
    await world.settle(file.sync().finally(() => file.close()));
  }
  await world.settle(files.syncDirectory(directory));
}

// Waits for a state of a cluster.

import { reason } from "@odradek/base";
import { pause } from "../chaos/settled.ts";

const WAIT_MS_MAX = 300_000;
const POLL_MS = 1000;

/** Polls until `obstacle` returns undefined. Throws the last obstacle at the timeout. */
export async function waitFor(
  what: string,
  obstacle: () => Promise<string | undefined> | string | undefined,
  timeoutMs: number = WAIT_MS_MAX,
): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const found = await Promise.try(obstacle).catch(reason);
    if (found === undefined) return;
    if (performance.now() > deadline) throw new Error(`Timed out waiting for ${what}: ${found}`);
    await pause(POLL_MS);
  }
}

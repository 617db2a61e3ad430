// The CPU use and memory of an idle broker.

import { setTimeout as delay } from "node:timers/promises";
import { anonymousBytes, ofAll, ranMs } from "../../harness/costs.ts";
import type { IdlePlan } from "./plan.ts";
import type { Figures } from "./results.ts";
import type { Subject } from "./subjects.ts";

const MB = 1024 * 1024;
/** What came before has its end: timers, collections, files that are closed. */
const SETTLE_MS = 1000;

export async function measureIdle({ seconds }: IdlePlan, { pids }: Subject): Promise<Figures> {
  await delay(SETTLE_MS);
  const [ranBefore, before] = [ofAll(pids, ranMs), performance.now()];
  await delay(seconds * 1000);
  const [ran, wall] = [ofAll(pids, ranMs) - ranBefore, performance.now() - before];
  return { "CPU %": 100 * ran / wall, "anonymous MB": ofAll(pids, anonymousBytes) / MB };
}

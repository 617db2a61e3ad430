// Measures the memory that a node and the running commands use for an operation.

import type { TestCluster } from "../harness/cluster.ts";
import { nearlyAnonymousBytes, ofAll } from "../harness/costs.ts";
import type { Result } from "../tiered/bench/part.ts";
import { MB } from "../tiered/progress.ts";
import { commandPids } from "./bucket.ts";

const LIMIT = { against: "limit", baseline: 200, atMost: 1, isLimit: true };

/** The memory is the peak of the node's growth plus all anonymous memory of the command. */
export async function withMemoryPeak<Value>(
  what: string,
  node: TestCluster,
  operation: () => Promise<Value>,
): Promise<[Value, Result]> {
  const used = (): number => ofAll([node.pidOf(1), ...commandPids], memoryOf) / MB;
  const before = used();
  let peak = before;
  using _ = setInterval(() => (peak = Math.max(peak, used())), 50);
  const value = await operation();
  const title = `${what}, additional MB of node and command`;
  return [value, { what: title, value: peak - before, ...LIMIT }];
}

function memoryOf(pid: number): number {
  try {
    return nearlyAnonymousBytes(pid);
  } catch (error) {
    // The command may just have exited.
    if (commandPids.has(pid)) return 0;
    throw error;
  }
}

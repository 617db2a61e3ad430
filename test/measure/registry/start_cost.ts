// Starts nodes in turn with the schema registry off, on, and from another checkout, and prints the
// medians of their start time and idle memory.

import { join, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import { anonymousBytes, cpuMs } from "../../harness/costs.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { type NodeProcessOptions, startProcess } from "../../harness/processes.ts";
import { median } from "../../harness/statistics.ts";
import { forPrecision } from "../../harness/verdicts.ts";

type Variant = Pick<NodeProcessOptions, "launcher" | "overrides">;

/** The node has loaded its logger by then. */
const IDLE_MS = forPrecision(3000);

async function measure({ overrides = [], ...variant }: Variant): Promise<number[]> {
  const [dataDir, port] = [await temporaryFolder("registry"), await freePort()];
  const beganMs = performance.now();
  const all = ["odradek.reactors=1", ...overrides];
  const node = await startProcess({ ...variant, port, dataDir, overrides: all });
  const started = [performance.now() - beganMs, cpuMs(node.pid)];
  await setTimeout(IDLE_MS);
  const memoryMb = anonymousBytes(node.pid) / 2 ** 20;
  await node.stop();
  await removeFolder(dataDir);
  return [...started, memoryMb];
}

const { values } = parseArgs({
  options: { baseline: { type: "string" }, rounds: { type: "string", default: "9" } },
});
const variants = new Map<string, Variant>([
  ["registry off", {}],
  ["registry on", { overrides: ["odradek.schema.registry.listener=127.0.0.1:0"] }],
]);
if (values.baseline !== undefined) {
  const launcher = join(resolve(values.baseline), "packages/cli/launcher/odradek.mjs");
  variants.set("baseline", { launcher });
}
const results = new Map([...variants.keys()].map((name): [string, number[][]] => [name, []]));
// The first round fills the compile cache.
for (let round = 0; round <= Number(values.rounds); round++) {
  for (const [name, variant] of variants) {
    const measured = await measure(variant);
    if (round > 0) results.get(name)?.push(measured);
  }
}
for (const [name, rounds] of results) {
  const [ms, cpu, mb] = [0, 1, 2].map((at) => median(rounds.map((one) => one[at] as number)));
  const start = `ready after ${ms?.toFixed(0)} ms and ${cpu?.toFixed(0)} ms of CPU time`;
  console.log(`${name}: ${start}, ${mb?.toFixed(1)} MB of anonymous memory when idle`);
}

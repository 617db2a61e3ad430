// A node starts from the package of this commit and from the checkout, taking turns: what the few
// files of the package save against the many modules of the sources.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { build } from "../../scripts/packaging/build.ts";
import { cpuMs } from "../harness/costs.ts";
import { removeFolder, root, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";
import { median } from "../harness/statistics.ts";

const LAUNCHER = "dist/package/node_modules/@odradek/cli/launcher/odradek.mjs";

interface Start {
  readonly wallMs: number;
  readonly cpuMs: number;
}

async function start(launcher: string): Promise<Start> {
  const dataDir = await temporaryFolder("start");
  const port = await freePort();
  const before = performance.now();
  const node = await startProcess({ port, dataDir, launcher, overrides: ["odradek.reactors=1"] });
  const taken = { wallMs: performance.now() - before, cpuMs: cpuMs(node.pid) };
  await node.stop();
  await removeFolder(dataDir);
  return taken;
}

const { values } = parseArgs({
  options: { rounds: { type: "string", default: "9" }, "no-build": { type: "boolean" } },
});
if (!values["no-build"]) await build();
const launchers = new Map([
  ["checkout", join(root, "packages/cli/launcher/odradek.mjs")],
  ["package", join(root, LAUNCHER)],
]);
const starts = new Map([...launchers.keys()].map((name): [string, Start[]] => [name, []]));
// The first start of each leaves the compiled code that later ones read.
for (let round = 0; round <= Number(values.rounds); round++) {
  for (const [name, launcher] of launchers) {
    const taken = await start(launcher);
    if (round > 0) starts.get(name)?.push(taken);
  }
}
const [checkout, installed] = [...starts.values()].map((taken) => ({
  wallMs: median(taken.map(({ wallMs }) => wallMs)),
  cpuMs: median(taken.map(({ cpuMs }) => cpuMs)),
})) as [Start, Start];
for (const [name, taken] of [
  ["checkout", checkout],
  ["package", installed],
] as const) {
  console.log(`${name}: ready after ${taken.wallMs.toFixed(0)} ms, ${taken.cpuMs} ms of CPU time`);
}
console.log(`ratio: ${(installed.wallMs / checkout.wallMs).toFixed(2)} (target 0.6)`);

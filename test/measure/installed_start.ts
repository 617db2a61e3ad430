// A node starts from the package of this commit and from the checkout, taking turns: what the few
// files of the package save against the many modules of the sources.

import { spawnSync } from "node:child_process";
import { mkdir, symlink } from "node:fs/promises";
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

/** Returns the launcher of the package, installed in a folder. */
async function install(folder: string): Promise<string> {
  await build();
  const home = join(folder, "node_modules", "odradek");
  await mkdir(home, { recursive: true });
  const tarball = run("npm", [
    "pack",
    "--ignore-scripts",
    "--silent",
    `--pack-destination=${folder}`,
  ]);
  run("tar", ["-xzf", join(folder, tarball.trim()), "--strip-components=1", "-C", home]);
  // What npm would install beside it is what this repository has.
  await symlink(join(root, "node_modules"), join(home, "node_modules"));
  return join(home, LAUNCHER);
}

function run(command: string, args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(command, args, { cwd: root, encoding: "utf8" });
  if (status !== 0) throw new Error(`${command} ${args.join(" ")} failed: ${stderr}`);
  return stdout;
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

const { values } = parseArgs({ options: { rounds: { type: "string", default: "9" } } });
const folder = await temporaryFolder("installed");
try {
  const launchers = new Map([
    ["checkout", join(root, "packages/cli/launcher/odradek.mjs")],
    ["package", await install(folder)],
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
    console.log(
      `${name}: ready after ${taken.wallMs.toFixed(0)} ms, ${taken.cpuMs} ms of processor`,
    );
  }
  console.log(`ratio: ${(installed.wallMs / checkout.wallMs).toFixed(2)} (bound 0.6)`);
} finally {
  await removeFolder(folder);
}

// Tests the archive of this machine's platform, in a path with a space. It also runs on macOS.

import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { type NodeProcess, startCommand } from "../harness/processes.ts";
import { runCommand } from "../harness/run_command.ts";
import { median } from "../harness/statistics.ts";
import { buildRelease, PLATFORM, releaseFile, step } from "./release_files.ts";

/** Both commands run the same bundle, so the comparison must allow for noise. */
const START_RATIO_MAX = 1.1;
const WARM_UP_STARTS = 2;

const { values } = parseArgs({
  options: {
    from: { type: "string" },
    baseline: { type: "string" },
    starts: { type: "string", default: "21" },
  },
});
assert.match(values.starts, /^\d+$/, "--starts takes a number");
using work = fs.mkdtempDisposableSync(join(tmpdir(), "odradek archive-"));
const archive = releaseFile(values.from ?? (await buildRelease(work.path)), `${PLATFORM}.tar.gz`);
await runCommand("tar", ["-xzf", archive, "-C", work.path, "--strip-components=1"]);
const odradek = join(work.path, "link");
fs.symlinkSync("bin/odradek", odradek);
process.env["NODE_COMPILE_CACHE"] = join(work.path, "cache");

await step("a node serves every codec, and survives SIGHUP under nohup", async () => {
  const node = await startNode(["nohup", odradek], "data");
  process.kill(node.pid, "SIGHUP");
  await roundTrip(node.address, ["gzip", "snappy", "lz4", "zstd"]);
  assert.equal(await node.stop(), 0);
});
await step("the command uses its own Node.js, and reports one that does not run", async () => {
  const other = join(work.path, "other");
  fs.mkdirSync(other);
  fs.writeFileSync(join(other, "node"), "#!/bin/sh\nexit 9\n", { mode: 0o755 });
  const env = { PATH: `${other}:${process.env["PATH"]}` };
  assert.match(await runCommand(odradek, ["--version"], { env }), /^odradek \d/);
  const node = join(work.path, "runtime/node");
  fs.chmodSync(node, 0o644);
  await assert.rejects(runCommand(odradek, ["--version"]), /cannot run .*runtime\/node/);
  fs.chmodSync(node, 0o755);
});
if (Number(values.starts) > 0) await step("median start", compareStarts);
await step("the throwaway broker", async () => {
  const port = await freePort();
  const command = [odradek, "throwaway", "--port", `${port}`, "--topic", "orders"];
  const broker = await startCommand(command, { port, readyLine: /"bootstrapServers"/ });
  await roundTrip(broker.address, ["snappy"]);
  await broker.stop();
});
if (!process.exitCode) console.log("all checks passed");
work.remove();
// Also kills the node of a failed step.
process.exit();

async function startNode(command: readonly string[], directory: string): Promise<NodeProcess> {
  const port = await freePort();
  const overrides = [
    `listeners=PLAINTEXT://127.0.0.1:${port}`,
    `log.dirs=${join(work.path, directory)}`,
    "odradek.metrics.listener=",
    "odradek.console.listener=",
  ].map((setting) => `--override=${setting}`);
  return await startCommand([...command, "start", ...overrides], { port });
}

async function roundTrip(address: string, codecs: readonly string[]): Promise<void> {
  const flags = ["--bootstrap-server", address, "--topic", "orders"];
  const input = `${"order".repeat(1000)}\n`;
  const producer = join(work.path, "bin/kafka-console-producer.sh");
  for (const codec of codecs) {
    await runCommand(producer, [...flags, "--compression-codec", codec], { input });
  }
  const output = await runCommand(odradek, ["consume", ...flags, "--tail", `${codecs.length}`]);
  assert.equal(output, input.repeat(codecs.length));
}

/** From the spawn to the ready line, alternating between both commands. */
async function compareStarts(): Promise<string> {
  const baseline = values.baseline === undefined ? await buildNpmPackage() : [values.baseline];
  const runs = [[odradek], baseline].map((command) => ({ command, timesMs: [] as number[] }));
  for (let round = -WARM_UP_STARTS; round < Number(values.starts); round++) {
    for (const [index, { command, timesMs }] of runs.entries()) {
      const startMs = performance.now();
      const node = await startNode(command, `data-${index}`);
      if (round >= 0) timesMs.push(performance.now() - startMs);
      await node.stop();
    }
  }
  const [archiveMs = 0, baselineMs = 0] = runs.map(({ timesMs }) => Math.round(median(timesMs)));
  const result = `archive ${archiveMs} ms, npm package ${baselineMs} ms`;
  assert.ok(archiveMs <= baselineMs * START_RATIO_MAX, result);
  return result;
}

async function buildNpmPackage(): Promise<string[]> {
  await runCommand(process.execPath, [join(root, "scripts/run.ts"), "build"]);
  return [join(root, "dist/package/node_modules/@odradek/cli/launcher/odradek.mjs")];
}

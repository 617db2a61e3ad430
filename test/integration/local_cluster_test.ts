// odradek start --cluster: three nodes and their supervisor, as processes.
// Runs in test:full.

import { spawn } from "node:child_process";
import { readdir, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { askHealth } from "../../packages/cli/launcher/health.mjs";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { failedStart, LAUNCHER, TEST_REACTORS } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

const test = suite("odradek start --cluster");

function startCluster(...args: readonly string[]) {
  // The nodes of a cluster get no keys from its environment.
  const reactors = ["--override", `odradek.reactors=${TEST_REACTORS}`];
  const all = [LAUNCHER, "start", "--cluster", "3", ...reactors, ...args];
  const child = spawn(process.execPath, all, { cwd: tmpdir() });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  }
  const ended = new Promise<number | null>((resolve) => child.once("close", resolve));
  return { child, ended, output: () => output };
}

async function pidOf(folder: string, node: number): Promise<number> {
  try {
    return Number(await readFile(join(folder, `node-${node}`, "pid"), "utf8"));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    return 0;
  }
}

async function endAll(folder: string): Promise<void> {
  for (const node of [1, 2, 3]) {
    const pid = await pidOf(folder, node);
    if (pid > 0) process.kill(pid, "SIGKILL");
  }
}

test("three nodes serve as one, live again after a kill, and stop together", async () => {
  const folder = await temporaryFolder("cluster");
  const port = await freePorts(3);
  const { child, ended, output } = startCluster("--port", `${port}`, "--dir", folder, "--restart");
  try {
    await until("all are ready", () => {
      if (child.exitCode !== null) throw new Error(output());
      return / of 3 ready in /.test(output());
    });
    assert.match(
      output(),
      new RegExp(
        `ready in \\d+ ms on 127\\.0\\.0\\.1:${port}, .*:${port + 1}, .*:${port + 2}, ` +
          `controllers on 127\\.0\\.0\\.1:\\d+, .* metrics and health on .* data in ${folder}`,
      ),
    );
    await using cluster = connect(`127.0.0.1:${port + 1}`);
    const admin = new Admin(cluster);
    const { nodes } = await admin.describeCluster();
    assert.equal(nodes.map(({ id, rack }) => `${id} ${rack}`).sort(), ["1 a", "2 b", "3 c"]);
    const { voters } = await admin.describeQuorum();
    assert.equal(voters.map(({ id }) => id), [1, 2, 3]);
    assert.is(new Set(voters.map(({ directoryId }) => directoryId)).size, 3);
    for (const [i, node] of ["node-1", "node-2"].entries()) {
      const asked = { isLive: false, properties: join(folder, node, "server.properties") };
      // An answer may be a second old, and so from before the node was ready.
      await until(`${node} says that it is ready`, async () => (await askHealth(asked, {})).isWell);
      const { line } = await askHealth(asked, {});
      assert.is(line, `ready: node ${i + 1} at 127.0.0.1:${port + i}`);
    }
    const before = await pidOf(folder, 3);
    process.kill(before, "SIGKILL");
    await until("node 3 lives again", async () => ![0, before].includes(await pidOf(folder, 3)));
    assert.match(output(), /node 3: exited on signal SIGKILL; restarting it/);
  } finally {
    child.kill("SIGTERM");
    const code = await ended;
    await endAll(folder);
    assert.is(code, 0, output());
  }
  for (const node of [1, 2, 3]) {
    assert.not.ok((await readdir(join(folder, `node-${node}`))).includes("pid"));
  }
  const other = ["--cluster", "3", "--dir", folder, "--port", `${port + 50}`];
  const { code, output: why } = await failedStart(other);
  assert.is(code, 1);
  assert.match(why, new RegExp(`holds a cluster of 3 nodes starting at port ${port}:`));
  await removeFolder(folder);
});

test("odradek start refuses flags of a cluster that do not fit", async () => {
  const REFUSED: readonly (readonly [string[], RegExp])[] = [
    [["--cluster", "none"], /--cluster none: it must be a number from 1 to 9/],
    [["--port", "9092"], /--port requires --cluster/],
    [["--cluster", "3", "server.properties"], /omit "server\.properties"/],
  ];
  for (const [args, line] of REFUSED) {
    const { code, output } = await failedStart(args);
    assert.is(code, 1);
    assert.match(output, line);
    assert.is(output.trim().split("\n").length, 1, output);
  }
});

test.run();

// A node on file systems that lack an operation, count in other units, are full or hang.
// Runs in test:full.

import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { requiring } from "@odradek/base/testing/requirements";
import { connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import {
  type NodeProcess,
  type NodeProcessOptions,
  startProcess,
} from "../../harness/processes.ts";
import { until } from "../../harness/wait.ts";
import { compact, FAST_CLEANER } from "../../platforms/workload.ts";

const all = suite("file systems");
const test = requiring(all, process.platform === "linux", "Linux");

let folder: string;
let node: NodeProcess | undefined;
all.before.each(async () => void (folder = await temporaryFolder("file-systems")));
all.after.each(async () => {
  await node?.kill();
  await removeFolder(folder);
});

const denying = (errno: string, calls: string) => ({
  through: [process.execPath, join(import.meta.dirname, "deny_calls.ts"), errno, calls],
});
const volume = (ODD_VOLUME: string) => ({
  environment: { ODD_VOLUME, NODE_OPTIONS: `--import=${import.meta.resolve("./odd_volume.mjs")}` },
});
const hasProbeFile = (): boolean => existsSync(join(folder, "data/.odradek-probe"));
const logged = (text: string) => until(text, () => node?.output().includes(text));

async function start(options: Partial<NodeProcessOptions>): Promise<NodeProcess> {
  node = await startProcess({ port: await freePort(), dataDir: join(folder, "data"), ...options });
  return node;
}

test("a node names the missing operations, and compacts without utimes", async () => {
  const denied = denying("EOPNOTSUPP", "utimes,ftruncate,shared_mmap");
  const { address, stop } = await start({ ...denied, overrides: FAST_CLEANER });
  for (const call of ["utimes", "ftruncate", "mmap"]) await logged(`does not support ${call} (E`);
  await using kafka = connect(address);
  await compact(kafka, "compacted");
  assert.is(await stop(), 0);
  assert.not(hasProbeFile());
});

test("a start without fsync fails with the path, the error code and the remedy", async () => {
  const failure = /Cannot sync \\?"[^"]+\/data[^"]*": fsync failed with EINVAL.*use another/;
  const attempt = () => start(denying("EINVAL", "fsync")).then(() => "started", String);
  assert.match(await attempt(), failure);
  await (await start({})).kill();
  assert.match(await attempt(), failure);
});

test("free space is counted in fragments, for the reserve and for metrics", async () => {
  const metrics = `127.0.0.1:${await freePort()}`;
  const overrides = [
    `odradek.metrics.listener=${metrics}`,
    "odradek.disk.reserve.bytes=5000000000",
  ];
  const { output } = await start({ ...volume("virtiofs"), overrides });
  await logged("4096000000");
  const text = await (await fetch(`http://${metrics}/metrics`)).text();
  assert.match(text, /^odradek_disk_free_bytes\S* 4096000000$/m);
  assert.not.match(output(), "file system of log directory");
});

for (const [kind, line] of Object.entries({ sizeless: "not report its size", full: "ENOSPC" })) {
  test(`a ${kind} volume is logged, and does not stop the node`, async () => {
    const { stop } = await start(volume(kind));
    await logged(line);
    assert.is(await stop(), 0);
  });
}

test("a hung probe blocks neither start nor exit, and a restart removes its file", async () => {
  execFileSync("mkfifo", [join(folder, "pipe")]);
  assert.is(await (await start(volume("hung"))).stop(), 0);
  assert.ok(hasProbeFile());
  await start({});
  await until(() => !hasProbeFile());
});

all.run();

// Tests restarts of the storage thread, with real threads and a folder store.
// Runs in test:full.

import { readdir, readlink, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { BroadcastChannel, type MessagePort } from "node:worker_threads";
import { systemClock } from "@odradek/base";
import { requiring } from "@odradek/base/testing/requirements";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { storageLink } from "@odradek/broker/reactors/link/storage_link";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { LogLevels } from "@odradek/network";
import {
  batchAt,
  kindOf,
  localSegment,
  PARTITION,
  PREFIX,
  QUERY,
  range,
  UNLIMITED,
  valueIn,
} from "@odradek/tiered/testing/test_store";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { StorageSupervisor } from "./supervisor.ts";

const tests = suite("StorageSupervisor");
const test = requiring(tests, process.platform === "linux", "Linux");

const LEADER = { partition: PARTITION, leaderEpoch: 0, brokerEpoch: 1 };
const READ = { ...QUERY, offset: 0, upTo: 50, bytesMax: 10_000, minOneBatch: true };

function supervised(root: string) {
  const [clock, link] = [new SimulatedClock(), storageLink(systemClock)];
  const state = { starts: 0, errors: [] as unknown[] };
  const levels = LogLevels.of([], "off").state;
  const supervisor = new StorageSupervisor({
    entry: new URL("./testing/failing_storage.ts", import.meta.url),
    settings: {
      store: { kind: "folder", root, keyPrefix: "" },
      clusterId: "cluster",
      tuning: { blockBytes: 200 },
      logging: { node: 1, thread: "failing", format: "json", levels },
    },
    reactorCount: 1,
    connect: async ([port]) => {
      state.starts++;
      link.connect(port as MessagePort);
    },
    clock,
    logger: { error: (_: unknown, text?: unknown) => void state.errors.push(text) },
  });
  return { clock, client: link.client, state, [Symbol.asyncDispose]: () => supervisor.stop() };
}

async function isOpen(path: string): Promise<boolean> {
  const links = (await readdir("/proc/self/fd")).map((fd) => readlink(`/proc/self/fd/${fd}`));
  return (await Promise.all(links.map((link) => link.catch(() => "")))).includes(path);
}

/** Returns when the upload has opened its file, and the copy quota holds it. */
async function heldUpload({ client }: ReturnType<typeof supervised>, path: string, from: number) {
  const bytes = Buffer.concat(range(from, from + 50).map((offset) => batchAt(offset).bytes));
  await writeFile(path, bytes);
  client.configure({ ...UNLIMITED, copyBytesPerSecond: 1 });
  await valueIn(client.lead(LEADER));
  const upload = client.upload({ ...LEADER, ...localSegment(path, from, from + 50) });
  while (!(await isOpen(path))) assert.not(await Promise.race([upload, undefined]));
  // Node closes a descriptor at exit only if the thread has seen the result of `open`.
  await valueIn(client.describe(QUERY));
  return { upload, bytes };
}

test("a thread that throws or hangs restarts in a new term, and leaks no descriptor", () =>
  inTemporaryDirectory(async (folder) => {
    await using storage = supervised(folder);
    const [{ client, clock, state }, path] = [storage, join(folder, "segment")];
    const first = await heldUpload(storage, path, 0);
    await rename(path, `${path}.moved`);
    client.configure(UNLIMITED);
    await valueIn(client.publish({ ...LEADER, ...(await valueIn(first.upload)) }));
    const before = await valueIn(client.read(READ));
    for (const [i, failure] of ["throw", "hang"].entries()) {
      const { upload } = await heldUpload(storage, path, 50);
      const channel = new BroadcastChannel("failing storage");
      channel.postMessage(failure);
      channel.close();
      if (failure === "throw") await upload;
      while (state.starts < i + 2) await clock.runUntil(clock.monotonic() + 1000);
      assert.equal([await kindOf(upload), await isOpen(path)], ["unavailable", false]);
      assert.is(await kindOf(client.advanceStart({ ...LEADER, startOffset: 1 })), "not leading");
    }
    assert.match(state.errors.join(), /a planted failure,.*has not responded for 60 s$/);
    assert.is((await valueIn(client.lead(LEADER))).endOffset, 50);
    const manifests = await readdir(join(folder, PREFIX, "manifest"));
    assert.match(manifests.sort().at(-1) ?? "", /-0+2-0+1$/);
    for (const { lease } of [before, await valueIn(client.read(READ))]) {
      assert.ok(
        lease?.bytes.buffer instanceof SharedArrayBuffer && first.bytes.equals(lease.bytes),
      );
    }
  }));

tests.run();

// odradek tiered repair on a folder store.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openObjects } from "@odradek/tiered/objects/open";
import { PREFIX, TestStore } from "@odradek/tiered/testing/test_store";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { run } from "../../program.ts";
import { MemoryTerminal } from "../../testing/memory_terminal.ts";

const test = suite("odradek tiered repair");

test("it writes a manifest only with --execute, and only once", async () => {
  await using resources = new AsyncDisposableStack();
  const root = await mkdtemp(join(tmpdir(), "odradek-repair-"));
  resources.defer(() => rm(root, { recursive: true }));
  const store = new TestStore();
  await store.clock.runFor(store.broker().fill(2, 5), 1e9);
  const objects = await openObjects({ kind: "folder", root });
  for (const [key, bytes] of store.bucket.objects) {
    if (!key.includes("/manifest/")) await objects.put(key, bytes);
  }
  const settings = ["remote.log.storage.system.enable=true", `rsm.config.storage.root=${root}`];
  const repair = async (flags: string): Promise<string> => {
    const terminal = new MemoryTerminal();
    const words = `tiered repair --start-offset 2 --prefix ${flags}`.split(" ");
    const status = await run(
      [...words, ...settings.flatMap((one) => ["--override", one])],
      terminal,
    );
    return [status, terminal.output, ...terminal.remarks].join("\n");
  };
  assert.match(await repair("other --execute"), /^1.*No partition has the prefix "other\/"/s);
  assert.match(await repair(PREFIX), /^0.*offsets 2 to 9.*Nothing was changed.*below offset 2/s);
  assert.match(await repair(`${PREFIX} --execute`), /^0.*Done/s);
  assert.match(await repair(`${PREFIX} --execute`), /^0.*Nothing to do/s);
});

test.run();

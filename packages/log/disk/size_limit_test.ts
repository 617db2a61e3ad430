// Size limits of files and streams.

import { truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { inTemporaryDirectory } from "../testing/temporary.ts";
import { DataSource } from "./data_source.ts";
import { readFileUpTo, readStreamUpTo } from "./size_limit.ts";

const test = suite("disk/size_limit");

test("readFileUpTo reads a file of exactly the limit, and rejects one more byte", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "file");
    for (const size of [0, 1, 65_536, 200_000]) {
      const content = Uint8Array.from({ length: size }, (_, i) => i % 251);
      await writeFile(path, content);
      assert.is(Buffer.compare(await readFileUpTo(path, size), content), 0);
    }
    assert.is(
      await readFileUpTo(path, 199_999).catch(reason),
      `Cannot read "${path}": it has 200000 bytes, and the limit is 199999 bytes`,
    );
  }));

test("readFileUpTo stops reading a device that never ends", async () => {
  assert.is(
    await readFileUpTo("/dev/zero", 1 << 20).catch(reason),
    'Cannot read "/dev/zero": it is larger than the limit of 1048576 bytes (1 MiB)',
  );
});

test("readStreamUpTo joins chunks, and reads none after the limit", async () => {
  let count = 0;
  async function* chunks(total: number): AsyncGenerator<Uint8Array> {
    for (count = 1; count <= total; count++) yield Uint8Array.of(count, count);
  }
  assert.equal(await readStreamUpTo(chunks(2), "-", 4), Uint8Array.of(1, 1, 2, 2));
  assert.equal(await readStreamUpTo(chunks(0), "-", 4), new Uint8Array(0));
  assert.match(String(await readStreamUpTo(chunks(99), "-", 4).catch(reason)), "limit of 4 bytes");
  assert.is(count, 3);
});

test("DataSource.readWhole rejects a file beyond 2 GiB before it allocates", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "0.index");
    await writeFile(path, "");
    await truncate(path, 3e9);
    const message = await DataSource.readWhole(path).then(() => "read", reason);
    assert.match(message, "it has 3000000000 bytes, and the limit is 2147483647 bytes");
  }));

test.run();

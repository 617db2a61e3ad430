// The payload file of `perf produce`.

import { readdir, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { payloadOf } from "./payload.ts";
import { readPayloadFile } from "./payload_file.ts";

const test = suite("perf/payload");

test("payloadOf converts UTF-16, keeps other bytes, and limits the file", () =>
  inTemporaryDirectory(async (folder) => {
    const flags = { payloadFile: join(folder, "payloads"), payloadDelimiter: "--" };
    const payloads = async (content: Uint8Array): Promise<string[]> => {
      await writeFile(flags.payloadFile, content);
      const source = await payloadOf(flags);
      return [...new Set(Array.from({ length: 200 }, (_, i) => source(i).toHex()))].sort();
    };
    assert.equal(await payloads(Buffer.from("ü--a--", "latin1")), ["61", "fc"]);
    assert.equal(await payloads(Buffer.from("\uFEFFü--a", "utf16le")), ["61", "c3bc"]);
    await truncate(flags.payloadFile, 3e9);
    assert.match(await payloadOf(flags).then(String, reason), "the limit is 536870912 bytes");
  }));

test("payloadOf rejects a record size that no broker accepts, before it allocates", async () => {
  const failure = await payloadOf({ recordSize: 2e9, payloadDelimiter: "\n" }).then(String, reason);
  assert.is(failure, "--record-size must be at most 104857600, not 2000000000");
});

test("payloadOf repeats its values only with a seed", async () => {
  const value = async (seed: { randomSeed?: number }): Promise<string> =>
    (await payloadOf({ recordSize: 32, payloadDelimiter: "\n", ...seed }))(0).toHex();
  assert.is.not(await value({}), await value({}));
  assert.is(await value({ randomSeed: 0 }), await value({ randomSeed: 0 }));
});

test("a large file is read from disk, also with a delimiter between two chunks", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "payloads");
    await writeFile(path, `\uFEFF${"x".repeat(2 ** 20 - 1)}---a----b`);
    const { count, at } = await readPayloadFile(path, Buffer.from("--"), 1000);
    assert.equal([count, at(0).length, [1, 2, 3].map(at).join()], [4, 2 ** 20 - 1, "-a,,b"]);
    await truncate(path, 10);
    assert.throws(() => at(3), /was truncated/);
  }));

test("a large UTF-16 file is converted to disk, or in memory if that is not writable", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "payloads");
    await writeFile(path, `\uFEFFü\n${"x".repeat(200_000)}\nlast`, "utf16le");
    using cleanup = new DisposableStack();
    cleanup.adopt(tmpdir(), (TMPDIR) => void Object.assign(process.env, { TMPDIR }));
    for (const TMPDIR of [folder, join(folder, "missing")]) {
      Object.assign(process.env, { TMPDIR });
      const { count, at } = await readPayloadFile(path, Buffer.from("\n"), 40_000);
      assert.equal([count, `${at(0)}`, at(1).length, `${at(2)}`], [3, "ü", 200_000, "last"]);
      assert.is(at(0).buffer.byteLength < 200_000, TMPDIR === folder);
    }
    assert.equal(await readdir(folder), ["payloads"]);
  }));

test.run();

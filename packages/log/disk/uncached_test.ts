// Direct reads return the same bytes as buffered ones, at any alignment.

import { randomBytes } from "node:crypto";
import { constants, open, writeFile } from "node:fs/promises";
import { requiring } from "@odradek/base/testing/requirements";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { inTemporaryDirectory } from "../testing/temporary.ts";
import { errorCode } from "./errors.ts";
import { readUncached } from "./uncached.ts";

const test = suite("uncached");
// Linux before 6.6 has no direct I/O on tmpfs.
let hasDirectIo = constants.O_DIRECT !== undefined;
await inTemporaryDirectory(async (directory) => {
  try {
    await (await open(`${directory}/probe`, constants.O_CREAT | constants.O_DIRECT)).close();
  } catch (error) {
    if (errorCode(error) !== "EINVAL") throw error;
    hasDirectIo = false;
  }
});
const withDirectIo = requiring(test, hasDirectIo, "direct I/O in the temporary directory");

withDirectIo("readUncached returns any range, and stops at the end of the file", () =>
  inTemporaryDirectory(async (directory) => {
    const content = randomBytes(2_500_001);
    const path = `${directory}/file`;
    await writeFile(path, content);
    const ranges = [
      [0, 0],
      [0, 1],
      [4095, 2],
      [17, 2_200_000],
      [2_499_000, 5000],
      [3e6, 10],
    ] as const;
    for (const [position, length] of ranges) {
      const bytes = readUncached(path, position, length);
      assert.ok(bytes);
      assert.ok(content.subarray(position, position + length).equals(bytes), `at ${position}`);
    }
    assert.throws(() => readUncached(`${path}s`, 0, 1), /Cannot read .* no such file/);
  }),
);

test.run();

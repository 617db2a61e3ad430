// Tests a large arena. Its memory is never touched, so the OS provides none.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Arena } from "./arena.ts";

const test = suite("Arena");

test("all ranges of a cache of 6 GiB can be sent to another thread", () => {
  const arena = new Arena<number>(6 * 2 ** 30);
  const find = () => arena.find(100 * 2 ** 20, () => false)?.bytes;
  const claimed: Uint8Array[] = [];
  for (let bytes = find(); bytes !== undefined; bytes = find()) {
    assert.is(structuredClone(bytes).byteOffset, bytes.byteOffset);
    arena.claim(bytes, claimed.push(bytes));
  }
  assert.is(claimed.length, 60);
  const freed = claimed[25] as Uint8Array;
  arena.free(freed);
  assert.ok(find()?.buffer === freed.buffer && find()?.byteOffset === freed.byteOffset);
});

test.run();

// The keys of FindCoordinator type 2.

import type { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parseShareKey, shareKeyOf } from "./key.ts";

const test = suite("share/key");
const ID = "Eg3EX6uGS0mdrMKbiDTL6A";

test("all spellings of a key are hashed in one form", () => {
  for (const key of [`a:b:${ID}:7`, `a:b:${ID}==:+07`, `a:b:${ID}:7:`]) {
    assert.equal(parseShareKey(key), { groupId: "a:b", topicId: ID, partition: 7 });
    assert.is(shareKeyOf(parseShareKey(key)), `a:b:${ID}:7`);
  }
});

test("an invalid key is rejected", () => {
  const keys = ["", "g", `g:${ID}`, ` :${ID}:0`, "g:id:0", `g:${ID}:x`, `g:${ID}:2147483648`];
  for (const key of keys) {
    const isInvalid = (error: Refusal): boolean => error.error === "INVALID_REQUEST";
    assert.throws(() => parseShareKey(key), isInvalid, key);
  }
});

test.run();

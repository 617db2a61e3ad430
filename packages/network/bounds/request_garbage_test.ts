// Which kind of collection follows a very large request.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { RequestGarbage } from "./request_garbage.ts";

const test = suite("bounds/request_garbage");

function collectionsAt(liveMb: number, usedMb: number): string[] {
  const collections: string[] = [];
  new RequestGarbage({
    usedBytes: () => usedMb * 2 ** 20,
    floorBytes: () => liveMb * 2 ** 20,
    collect: () => collections.push("blocking") > 0,
    beginCollection: () => void collections.push("incremental"),
  }).collect();
  return collections;
}

test("only a thread with few live objects stops for a collection, also the first time", () => {
  assert.equal(collectionsAt(20, 300), ["blocking"]);
  assert.equal(collectionsAt(220, 300), ["incremental"]);
  assert.equal(collectionsAt(220, 240), []);
});

test.run();

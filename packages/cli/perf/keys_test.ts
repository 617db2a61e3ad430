// The key distributions of `perf produce`.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type KeyFlags, keysOf } from "./keys.ts";

const test = suite("perf/keys");

function keys(flags: Partial<KeyFlags>, length = 50): (string | null)[] {
  const keyOf = keysOf({ keyDistribution: "none", randomSeed: 0, ...flags });
  return Array.from({ length }, (_, index) => keyOf(index));
}

test("keysOf returns no keys, keys in turn, or keys that depend on the seed", () => {
  assert.equal(keys({}, 2), [null, null]);
  assert.equal(keys({ keyDistribution: "range", recordKeyRange: 3 }, 4), ["0", "1", "2", "0"]);
  const random = { keyDistribution: "random", recordKeyRange: 3 } as const;
  assert.equal([...new Set(keys(random))].sort(), ["0", "1", "2"]);
  assert.equal(keys(random), keys(random));
  assert.not.equal(keys(random), keys({ ...random, randomSeed: 7 }));
});

test("keysOf needs a range and a distribution together", () => {
  assert.throws(() => keys({ recordKeyRange: 3 }), /needs --key-distribution/);
  assert.throws(() => keys({ keyDistribution: "range" }), /needs a --record-key-range above 0/);
  assert.throws(() => keys({ keyDistribution: "random", recordKeyRange: 0 }), /above 0/);
});

test.run();

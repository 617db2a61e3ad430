// Groups of buffers as TLS gets them: the same bytes in the same order, and little to be joined.

import { registerMapped } from "@odradek/base/mapped_memory";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { slicesOf } from "./slices.ts";

const test = suite("tls/slices");

const KIB = 1024;

const GROUPS: readonly [lengths: readonly number[], groups: readonly (readonly number[])[]][] = [
  [[100], [[100]]],
  [[100, 50, 7], [[100, 50, 7]]],
  [
    [100, 1024 * KIB],
    [[100, 16 * KIB - 100], ...Array.from({ length: 7 }, () => [128 * KIB]), [112 * KIB + 100]],
  ],
  [[200 * KIB], [[128 * KIB], [72 * KIB]]],
  [
    [100, 20 * KIB, 30],
    [[100, 16 * KIB - 100], [4 * KIB + 100], [30]],
  ],
  [
    [10 * KIB, 10 * KIB],
    [[10 * KIB, 6 * KIB], [4 * KIB]],
  ],
  [[], []],
];

for (const [lengths, groups] of GROUPS) {
  test(`slicesOf buffers of ${lengths.join(", ")} bytes`, () => {
    let value = 0;
    const buffers = lengths.map((length) => Buffer.alloc(length).fill(++value));
    const slices = slicesOf(buffers);
    assert.equal(
      slices.map((group) => group.map(({ length }) => length)),
      groups,
    );
    assert.is(Buffer.compare(Buffer.concat(slices.flat()), Buffer.concat(buffers)), 0);
  });
}

test("slicesOf fills whole slices if some bytes are mapped", () => {
  const mapped = new Uint8Array(200_000);
  registerMapped(mapped.buffer, (source, target) => target.set(source));
  const groups = slicesOf([new Uint8Array(72), mapped, new Uint8Array(3)]);
  const lengths = groups.map((group) => group.map(({ length }) => length));
  assert.equal(lengths, [
    [72, 131_000],
    [69_000, 3],
  ]);
});

test.run();

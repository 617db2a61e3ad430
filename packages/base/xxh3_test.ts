// XXH3 against test vectors.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { xxh3 } from "./xxh3.ts";

const test = suite("xxh3");

/** Input lengths on both sides of each code path, with the results of libxxhash 0.8.1. */
const VECTORS: readonly (readonly [number, bigint])[] = [
  [4, 6650799683851767871n],
  [8, -433104430451296011n],
  [9, 8944394699905593055n],
  [16, -8742622969447446440n],
  [17, -5364924204495744911n],
  [33, -6566554354575335565n],
  [65, -7510104758670172471n],
  [97, -1061261424723314211n],
  [128, 1211889905577015873n],
  [129, 1605741916052902306n],
  [240, -5273803999686196762n],
  [241, -7679571566553258082n],
  [1024, -1551809340481774907n],
  [1025, -4981348903648910562n],
  [2048, -608889021695616867n],
  [5000, -4560924396766864038n],
];

test("xxh3 equals the reference implementation", () => {
  for (const [length, expected] of VECTORS) {
    const input = Uint8Array.from({ length }, (_, i) => i * 131 + (i >> 8) + 7);
    assert.is(xxh3(input), expected, `${length} bytes`);
  }
});

test.run();

// The integer conversions of the data path agree with DataView, BigInt and Number.

import { int64Of, safeInteger } from "@odradek/base";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { int16At, int32At, int64At, setInt64At } from "./big_endian.ts";

const test = suite("wire/big_endian");

const nearLimits = fc
  .tuple(fc.constantFrom(0, 2 ** 15, 2 ** 31, 2 ** 32), fc.constantFrom(1, -1), fc.nat(2))
  .map(([limit, sign, step]) => sign * limit + step - 1);

test("safe integers are read, written and converted exactly", async () => {
  const property = fc.property(fc.oneof(nearLimits, fc.maxSafeInteger()), (value) => {
    const bytes = new Uint8Array(9);
    const view = new DataView(bytes.buffer);
    setInt64At(bytes, 1, value);
    assert.is(view.getBigInt64(1), BigInt(value));
    assert.is(int64At(bytes, 1), value);
    assert.is(int32At(bytes, 5), view.getInt32(5));
    assert.is(int16At(bytes, 7), view.getInt16(7));
    assert.is(int64Of(value), BigInt(value));
    assert.is(safeInteger(BigInt(value)), value);
  });
  await fc.assert(property, { seed: 1, numRuns: 1000 });
});

test.run();

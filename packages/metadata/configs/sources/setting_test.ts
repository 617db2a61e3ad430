// Settings of the command line.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readOverrides } from "./setting.ts";

const test = suite("configs/sources/setting");

test("readOverrides splits at the first =", () => {
  assert.equal(readOverrides(["a=b=c", "d="]).map(({ name, text }) => [name, text]), [
    ["a", "b=c"],
    ["d", ""],
  ]);
});

test("readOverrides refuses what has no key", () => {
  for (const override of ["a", "=b", ""]) {
    assert.throws(() => readOverrides([override]), /expected key=value/);
  }
});

test("readOverrides does not quote what follows a wrong separator", () => {
  const read = () => readOverrides(["ssl.key.password:hunter2"]);
  assert.throws(read, /"ssl.key.password…": expected/);
});

test.run();

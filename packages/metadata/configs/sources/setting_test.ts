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
    assert.throws(() => readOverrides([override]), /give key=value/);
  }
});

test("readOverrides does not quote what follows a wrong separator", () => {
  assert.throws(() => readOverrides(["ssl.key.password:hunter2"]), /"ssl.key.password…": give/);
});

test.run();

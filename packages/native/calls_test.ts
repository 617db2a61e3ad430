// Calls of the C library from the process's pool of threads.

import koffi from "koffi";
import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { callAside } from "./calls.ts";

const test = suite("native/calls");

const abs = koffi.load(null).func("int abs(int value)");

test("callAside takes more calls at once than koffi does", async () => {
  const limit = koffi.config().max_async_calls ?? 0;
  assert.ok(limit > 0);
  const calls = Array.from({ length: 3 * limit }, (_, i) => callAside(abs, [-i]));
  assert.equal(await Promise.all(calls), calls.map((_, i) => i));
});

test("callAside says that a call could not be made, and makes the next", async () => {
  const error = await callAside(abs, ["text"]).catch((thrown: unknown) => thrown);
  assert.instance(error, Fault);
  assert.is((error as Fault).kind, "process");
  assert.is(await callAside(abs, [-5]), 5);
});

test.run();

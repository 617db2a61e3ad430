// Ports of one thread do what those of a `MessageChannel` do, when the test lets time pass.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { localPorts } from "./local_port.ts";

const test = suite("one_thread/local_port");

function bench() {
  const due: (() => void)[] = [];
  const [near, far] = localPorts(() => (arrive) => void due.push(arrive));
  const got: unknown[] = [];
  for (const [name, port] of Object.entries({ near, far })) {
    port.on("message", (value: unknown) => void got.push([name, value]));
    port.on("close", () => void got.push([name, "closed"]));
  }
  const pass = (): void => {
    for (const arrive of due.splice(0)) arrive();
  };
  return { near, far, got, pass };
}

test("localPorts bring clones over in a later turn, in order", () => {
  const { near, far, got, pass } = bench();
  const value = { list: [1] };
  near.postMessage(value, []);
  near.postMessage("next", []);
  far.postMessage("back", []);
  value.list.push(2);
  assert.equal(got, []);
  pass();
  assert.equal(got, [
    ["far", { list: [1] }],
    ["far", "next"],
    ["near", "back"],
  ]);
});

test("localPorts move buffers: they are gone where they came from", () => {
  const { near, got, pass } = bench();
  const bytes = new Uint8Array([1, 2]);
  near.postMessage(bytes, [bytes.buffer]);
  assert.is(bytes.length, 0);
  pass();
  assert.equal(got, [["far", new Uint8Array([1, 2])]]);
  assert.throws(() => near.postMessage(bytes, [bytes.buffer]));
});

test("localPorts close together, after what was posted before", () => {
  const { near, far, got, pass } = bench();
  near.postMessage("last", []);
  near.close();
  near.close();
  near.postMessage("too late", []);
  assert.equal(got, [["near", "closed"]]);
  far.postMessage("for no receiver", []);
  pass();
  pass();
  assert.equal(got, [
    ["near", "closed"],
    ["far", "last"],
    ["far", "closed"],
  ]);
});

test.run();

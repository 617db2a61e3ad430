// How much of a machine a node's clients may use.

import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { connectionsMax, logDescriptorsMax, nodeBounds } from "./resources.ts";

const test = suite("node/resources");

test("connectionsMax leaves descriptors to the logs", () => {
  assert.is(connectionsMax(1024), 768);
  assert.is(connectionsMax(20_000), 15_000);
  assert.is(connectionsMax(1_048_576), 786_432);
  assert.is(connectionsMax(Number.POSITIVE_INFINITY), Number.POSITIVE_INFINITY);
});

test("logDescriptorsMax is what reactors have together of what is left", () => {
  assert.is(logDescriptorsMax(1, 1024), 192);
  assert.is(logDescriptorsMax(3, 1024), 64);
  assert.is(logDescriptorsMax(1, 1_048_576), 196_608);
  assert.is(logDescriptorsMax(1, Number.POSITIVE_INFINITY), 6144);
  assert.is(logDescriptorsMax(0, 1024), 192);
});

test("nodeBounds has room for connections on this machine", () => {
  const memory = { requestBytes: 1e6, responseBytes: 1e6 };
  assert.ok(nodeBounds(configOf({}), memory).connectionsMax > 0);
});

test.run();

// What the flags of npm run bench stand for.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readOptions } from "./options.ts";

const test = suite("bench options");

test("readOptions compares one node with one and with three reactors", () => {
  const { reactors, nodes, beside } = readOptions([]);
  assert.equal([reactors, nodes, beside], [[1, 3], 1, undefined]);
});

test("readOptions takes the nodes of a cluster beside ours, in the order of their ids", () => {
  const hostPorts = "127.0.0.1:1,127.0.0.1:2,127.0.0.1:3";
  const flags = ["--nodes", "3", "--beside", hostPorts, "--pid", "7,8,9"];
  assert.equal(readOptions(flags).beside, { hostPorts, pids: [7, 8, 9], tls: undefined });
});

test("readOptions refuses what cannot be compared", () => {
  assert.throws(() => readOptions(["--nodes", "2"]), "--nodes takes 1 or 3, not 2");
  const one = ["--beside", "127.0.0.1:1", "--pid", "7"];
  assert.throws(() => readOptions([...one, "--nodes", "3"]), "--nodes says that there are 3");
  assert.throws(() => readOptions(one.slice(0, 2)), "go together");
});

test.run();

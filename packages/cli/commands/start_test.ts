// The hash of a configuration: what changes it, and what does not.

import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { hashOf, threadFailureText } from "./start.ts";

const test = suite("start");

const hash = (...overrides: string[]): string =>
  hashOf(readNodeConfig({ environment: {}, overrides }).node.config);

test("hashOf tells settings apart, whatever their order, and knows no secrets", () => {
  const first = hash("num.partitions=3", "log.dirs=/a");
  assert.match(first, /^[0-9a-f]{12}$/);
  assert.is(hash("log.dirs=/a", "num.partitions=3"), first);
  assert.is.not(hash("log.dirs=/a", "num.partitions=4"), first);
  const settings = new Map([["ssl.key.password", "a"], ["ssl.key.password", "b"]].map(
    ([name = "", text = ""], i) => [`${i}`, { name, text, origin: "" }],
  ));
  assert.is(hashOf({ settings }), hashOf({ settings: new Map() }));
});

test("threadFailureText has no stack trace for a thread's configuration error", async () => {
  const source = 'throw Object.assign(new Error("Do this"), { kind: "configuration" })';
  const [cause] = await once(new Worker(source, { eval: true }), "error");
  assert.is(threadFailureText("quorum", cause), "odradek: Do this");
  assert.match(threadFailureText("quorum", new Error("x")), /quorum has failed: Error: x\n +at /);
});

test.run();

// The clock of a node, as a report measures it.

import { systemPorts } from "@odradek/node/ports";
import { readOffline } from "@odradek/node/report/offline";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { contentOf } from "../testing/content.ts";
import { nodeFacts } from "./nodes.ts";

const test = suite("facts/nodes");

test("the clock of a node is read from its own response, not from the offline file", async () => {
  const [offline] = await Array.fromAsync(readOffline([], "system", systemPorts().files));
  assert.is(offline?.name, "system.json");
  const content = contentOf({
    "nodes/1/system/system.json": Buffer.from(offline?.bytes as Uint8Array).toString(),
    "nodes/1/system/system-2.json": '{"timeMs":5050}',
    "nodes/1/asked.json": '{"askedMs":5000,"answeredMs":5100}',
  });
  assert.equal((await nodeFacts(content)).get("1")?.clock, { aheadMs: 0, errorMs: 50 });
});

test.run();

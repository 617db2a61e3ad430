// Tests the warning about settings with which `_schemas` can lose writes.

import { configOf } from "@odradek/metadata/configs/mod";
import { Refusal } from "@odradek/protocol/refusal";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testUuid } from "../../testing/images.ts";
import { routedSchemaLog } from "./routed_log.ts";

type Settings = Readonly<Record<string, string>>;

async function warnings(
  replicas: number[],
  settings: Settings,
  node: Settings = {},
): Promise<string> {
  const configs = { "cleanup.policy": "compact", ...settings };
  const topic = { id: testUuid(1), name: "_schemas", partitions: [{ replicas }], configs };
  const lines: unknown[] = [];
  const log = routedSchemaLog({
    image: () => clusterImage({ brokers: [1, 2, 3].map((id) => ({ id })), topics: [topic] }),
    config: () => configOf({ "odradek.schema.registry.listener": "127.0.0.1:8081", ...node }),
    links: { ask: () => Promise.reject(new Refusal("REQUEST_TIMED_OUT")) },
    creation: { ensure: async () => undefined },
    logger: { warn: (line: unknown) => void lines.push(line) },
  });
  for (const offset of [0n, 1n]) await log.fetch({ topicId: topic.id, offset, lastEpoch: -1 });
  assert.ok(lines.length <= 1, "the warning is not repeated");
  return lines.join();
}

test("unsafe settings are logged, unless the broker is correcting them", async () => {
  assert.is(await warnings([1, 2, 3], { "min.insync.replicas": "2" }), "");
  assert.is(await warnings([1], {}), "");
  assert.match(await warnings([1, 2, 3], {}), "min.insync.replicas is 1");
  assert.match(await warnings([1], { "unclean.leader.election.enable": "true" }), "unclean");
  const fixed = { "odradek.schema.registry.topic.replication.factor": "1" };
  assert.match(await warnings([1], {}, fixed), /replication factor is 1.*flush.messages=1/);
});

test.run();

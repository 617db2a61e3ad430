// Tests the guards that involve a broker: DeleteRecords and automatic topic creation.

import { unwrap } from "@odradek/client";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { startBroker } from "@odradek/testing";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { eventually } from "../harness/wait.ts";

test("a broker applies the guards, and an override needs no restart", async () => {
  await using broker = await startBroker({
    topics: [{ name: "kept" }, { name: "_schemas", configs: { "cleanup.policy": "delete" } }],
    config: {
      "odradek.topic.policies": "kept:record.deletion=deny,*:name=k*",
      "odradek.guards.exempt": "_schemas",
    },
  });
  await using cluster = broker.connect();
  const { admin } = cluster;
  for (const [exempt, guarded] of [
    ["kept", "_schemas"],
    ["_schemas", "kept"],
  ] as const) {
    const set = { "odradek.guards.exempt": exempt };
    (await admin.alterConfigs([{ type: "broker", name: "", set }])).forEach(unwrap);
    await eventually(async () => {
      const cuts = [exempt, guarded].map((topic) => ({ topic, partition: 0, offset: -1 }));
      const outcomes = await admin.deleteRecords(cuts);
      const [allowed, denied] = cuts.map((cut) => outcomes.get(cut));
      assert.is(unwrap(allowed), 0);
      assert.throws(() => unwrap(denied), /violates a cluster policy/);
    });
  }
  const link = await cluster.link({ leaderOf: { topic: "kept", partition: 0 } });
  await eventually(async () => {
    const topics = [{ name: "other" }, { name: "known" }];
    await link.ask(Metadata, { topics, allowAutoTopicCreation: true });
    const names = (await admin.listTopics()).map(({ name }) => name);
    assert.equal(names, ["_schemas", "kept", "known"]);
  });
});

test.run();

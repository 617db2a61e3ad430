// A running mirror whose stored state is damaged.

import { CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { MIRROR_KEY } from "@odradek/metadata/copies";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertIdentical, scenariosOf } from "./scenario.ts";
import { TOPIC } from "./site.ts";

const test = suite("stored state of mirrors");
const scenario = scenariosOf(test);

scenario("a mirror copies nothing while its state is unreadable", {}, async (a, b) => {
  await a.produce(["first"]);
  await b.mirror(a);
  await assertIdentical(a, b);
  const controller = b.nodes.machines[0]?.program?.controller;
  assert.ok(controller);
  const configs = controller.image.configs.get(configKey(CONFIG_RESOURCE.topic, TOPIC));
  const stored = configs?.get(MIRROR_KEY);
  assert.ok(stored);
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: TOPIC };
  const store = async (value: string) => {
    const record = { type: "ConfigRecord", ...resource, name: MIRROR_KEY, value } as const;
    await controller.decide(() => ({ records: [record], reply: undefined }));
    await b.pass(1000);
  };
  await store("?");
  await a.produce(["second"]);
  await b.pass(5000);
  assert.is(b.leader().log.endOffset, 1);
  await store(stored);
  await assertIdentical(a, b);
});

test.run();

// The work of checking the topics that inherit a broker config.

import { CONFIG_RESOURCE } from "@odradek/metadata";
import { brokerRecord, imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances } from "../../testing/circumstances.ts";
import { decideAlterConfigs } from "../alter_configs.ts";

const test = suite("inherited configs");

const TOPICS = 1000;

/** The number of config lookups in each step of a change of one default. */
function lookupsPerStep(name: string): number[] {
  const topics = Array.from({ length: TOPICS }, (_, i) => topicRecords(`t${i}`, i + 1, []));
  const image = imageOf([brokerRecord({ id: 1 }), ...topics.flat()]);
  let lookups = 0;
  const counting = { ...image, configs: { get: () => void lookups++ } as never };
  const configs = [{ name, value: "100000000", configOperation: 0 }];
  const resources = [{ resourceType: CONFIG_RESOURCE.broker, resourceName: "", configs }];
  const options = { isReplacement: false, validateOnly: false, refusalOf: () => undefined };
  const steps = decideAlterConfigs(counting, { resources, ...options }, circumstances());
  const counts: number[] = [];
  for (; ; lookups = 0) {
    const step = steps.next();
    counts.push(lookups);
    if (step.done !== true) continue;
    assert.is(step.value.records.length, 1);
    return counts;
  }
}

test("a throttle visits no topic", () => {
  const counts = lookupsPerStep("leader.replication.throttled.rate");
  assert.ok(counts.reduce((sum, count) => sum + count) < 10, `${counts}`);
});

test("a default that topics inherit visits them in steps", () => {
  const counts = lookupsPerStep("log.retention.ms");
  assert.ok(Math.max(...counts) < TOPICS / 4, `${counts}`);
});

test.run();

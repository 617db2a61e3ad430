// Config values that Odradek could parse, but that would keep a Kafka broker from starting.

import { CONFIG_RESOURCE } from "@odradek/metadata";
import { brokerRecord, imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances } from "../testing/circumstances.ts";
import { decideAlterConfigs, decideCreateTopics } from "../testing/decisions.ts";

const test = suite("Unicode spaces in configs");

const image = imageOf([brokerRecord({ id: 1 }), ...topicRecords("t", 1, [{ replicas: [1] }])]);
const TOPIC = { resourceType: CONFIG_RESOURCE.topic, resourceName: "t" };
const REJECTED = [
  ["retention.ms", "86400000\u00a0"],
  ["retention.ms", " \ufeff86400000"],
  ["cleanup.policy", "compact,\u00a0delete"],
  ["cleanup.policy", "compact\u2009 ,delete"],
  ["leader.replication.throttled.replicas", "0:1\u00a0"],
] as const;

/** Returns the error message, or undefined. */
function alter(
  resource: { resourceType: number; resourceName: string },
  [name, value]: readonly [string, string],
  before = image,
): string | undefined {
  const resources = [{ ...resource, configs: [{ name, value, configOperation: 0 }] }];
  const command = { resources, isReplacement: false, validateOnly: false };
  const refusalOf = (): undefined => undefined;
  const { reply } = decideAlterConfigs(before, { ...command, refusalOf }, circumstances());
  return reply[0]?.errorMessage ?? undefined;
}

test("a change or a new topic with such a value is rejected", () => {
  for (const [name, value] of REJECTED) {
    const message = RegExp(`${name} has the invisible character U\\+(00A0|FEFF|2009)`);
    assert.match(`${alter(TOPIC, [name, value])}`, message);
    const shape = { numPartitions: 1, replicationFactor: 1, assignments: [] };
    const topics = [{ name: "new", ...shape, configs: [{ name, value }] }];
    const request = { topics, timeoutMs: 0, validateOnly: false };
    const created = decideCreateTopics(image, { request, refused: new Map() }, circumstances());
    assert.match(`${created.reply[0]?.errorMessage}`, message);
  }
  const brokers = { resourceType: CONFIG_RESOURCE.broker, resourceName: "" };
  assert.match(`${alter(brokers, ["log.retention.ms", "5\u00a0"])}`, "U+00A0");
  const group = { resourceType: CONFIG_RESOURCE.group, resourceName: "g" };
  assert.match(`${alter(group, ["share.auto.offset.reset", "latest\u00a0"])}`, "U+00A0");
});

test("ASCII spaces pass, and a stored value does not block other changes", () => {
  assert.is(alter(TOPIC, ["cleanup.policy", " compact ,\tdelete\n"]), undefined);
  const stored = {
    type: "ConfigRecord",
    ...TOPIC,
    name: "retention.ms",
    value: "5\u00a0",
  } as const;
  assert.is(alter(TOPIC, ["retention.bytes", "5"], imageOf([stored], image)), undefined);
});

test.run();

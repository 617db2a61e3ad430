// The controller marks the topics whose compaction is disabled, and bounds the marks.

import { type ClusterImage, CONFIG_RESOURCE } from "@odradek/metadata";
import {
  DEFAULT_COMPACTION_FEATURE,
  FORMERLY_COMPACTED_TOPICS_MAX,
  wasFormerlyCompacted,
} from "@odradek/metadata/extensions/former_compaction";
import { allState } from "@odradek/metadata/extensions/stored";
import { brokerRecord, imageOf, topicRecords, uuidOf } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances } from "../../testing/circumstances.ts";
import { decideAlterConfigs, decideUnregisterBroker } from "../../testing/decisions.ts";
import type { AlteredResource } from "../alter_configs.ts";

const test = suite("disabled compaction");

function clusterOf(names: string[]) {
  const topics = names.flatMap((name, i) => topicRecords(name, i + 1, [{ replicas: [1] }]));
  return imageOf([brokerRecord({ id: 1 }), ...topics]);
}

function policyOf(resourceName: string, value: string | undefined) {
  const configs = value === undefined ? [] : [{ name: "cleanup.policy", value }];
  return { resourceType: CONFIG_RESOURCE.topic, resourceName, configs };
}

function defaultOf(value: string) {
  const configs = [{ name: "log.cleanup.policy", value }];
  return { resourceType: CONFIG_RESOURCE.broker, resourceName: "", configs };
}

function alter(image: ClusterImage, resources: AlteredResource[], validateOnly = false) {
  const command = { resources, isReplacement: true, validateOnly, refusalOf: () => undefined };
  const { records, reply } = decideAlterConfigs(image, command, circumstances());
  assert.not(reply.some(({ errorCode }) => errorCode !== 0));
  return imageOf(records, image);
}

function markedTopics(image: ClusterImage) {
  const marked = [...image.topicIds].filter(([, id]) => wasFormerlyCompacted(image, id));
  return marked.map(([name]) => name).sort();
}

test("only the end of compaction marks a topic", () => {
  const names = ["both", "never", "replaced", "unset"];
  const compacted = ["both", "replaced", "unset"].map((name) => policyOf(name, "compact"));
  const image = alter(clusterOf(names), compacted);
  const changes = [
    policyOf("both", "compact,delete"),
    policyOf("never", "delete"),
    policyOf("replaced", "delete"),
    policyOf("unset", undefined),
  ];
  assert.equal(markedTopics(alter(image, changes, true)), []);
  assert.equal(markedTopics(alter(image, changes)), ["replaced", "unset"]);
});

test("a changed default marks the topics that inherit it", () => {
  const before = [policyOf("own", "delete"), defaultOf("compact")];
  const image = alter(clusterOf(["inheriting", "own"]), before);
  assert.equal(markedTopics(alter(image, [defaultOf("delete")])), ["inheriting"]);
  assert.equal(markedTopics(alter(image, [policyOf("inheriting", "delete")])), ["inheriting"]);
});

test("the default of a single broker counts as the former policy", () => {
  const image = alter(clusterOf(["t"]), [{ ...defaultOf("compact"), resourceName: "1" }]);
  assert.equal(markedTopics(alter(image, [policyOf("t", "delete")])), ["t"]);
});

test("one request can unset a topic's policy and change the default", () => {
  const image = alter(clusterOf(["t"]), [defaultOf("compact"), policyOf("t", "compact")]);
  assert.equal(markedTopics(alter(image, [defaultOf("delete"), policyOf("t", undefined)])), ["t"]);
});

test("a new mark removes those of deleted topics", () => {
  const image = alter(clusterOf(["a", "b"]), [defaultOf("compact")]);
  const removal = { type: "RemoveTopicRecord", topicId: uuidOf(1) } as const;
  const withoutA = imageOf([removal], alter(image, [policyOf("a", "delete")]));
  const last = alter(withoutA, [policyOf("b", "delete")]);
  assert.equal([markedTopics(last), allState(last).length], [["b"], 1]);
});

test("beyond the limit, one mark stands for all topics", () => {
  const names = Array.from({ length: FORMERLY_COMPACTED_TOPICS_MAX + 1 }, (_, i) => `t${i}`);
  const image = alter(alter(clusterOf(names), [defaultOf("compact")]), [defaultOf("delete")]);
  assert.equal([markedTopics(image).length, allState(image).length], [names.length, 1]);
});

test("the default in another broker's file counts, also after that broker is unregistered", () => {
  const features = { [DEFAULT_COMPACTION_FEATURE]: 1 };
  const broker = brokerRecord({ id: 2, isFenced: true, features });
  const image = imageOf([broker], alter(clusterOf(["own", "t"]), [policyOf("own", "delete")]));
  assert.equal(markedTopics(image), []);
  assert.equal(markedTopics(alter(image, [policyOf("t", "delete")])), ["t"]);
  const { records } = decideUnregisterBroker(image, 2, circumstances());
  assert.equal(markedTopics(imageOf(records, image)), ["t"]);
});

test.run();

// The cluster's min.insync.replicas.

import { CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { minIsrFeature } from "@odradek/metadata/redundancy";
import { imageOf } from "@odradek/metadata/testing/image_of";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { decideClusterMinIsr, registeredMinIsrRecords } from "./cluster_min_isr.ts";

const test = suite("decideClusterMinIsr");

const level = (featureLevel: number): MetadataRecordDraft => ({
  type: "FeatureLevelRecord",
  name: "eligible.leader.replicas.version",
  featureLevel,
});
const config = configOf({ "min.insync.replicas": "2" });
const CLUSTER = configKey(CONFIG_RESOURCE.broker, "");

test("decideClusterMinIsr makes the controller's setting the cluster's, once", () => {
  const { records } = decideClusterMinIsr(imageOf([level(1)]), config);
  const image = imageOf([level(1), ...records]);
  assert.is(image.configs.get(CLUSTER)?.get("min.insync.replicas"), "2");
  assert.equal(decideClusterMinIsr(image, configOf({})).records, []);
});

test("decideClusterMinIsr leaves clusters alone that do not know eligible leaders", () => {
  for (const drafts of [[], [level(0)]]) {
    assert.equal(decideClusterMinIsr(imageOf(drafts), config).records, []);
  }
});

test("an upgrade applies a file's value only over the 1 that the controller stored", () => {
  const storing = (value: string) => {
    const first = decideClusterMinIsr(
      imageOf([level(1)]),
      configOf({ "min.insync.replicas": value }),
    );
    return imageOf([level(1), ...first.records]);
  };
  const node = { id: 1, features: [minIsrFeature(config)], previous: new Map() };
  assert.is(registeredMinIsrRecords(storing("1"), node).length, 1);
  assert.is(decideClusterMinIsr(storing("1"), config).records.length, 1);
  assert.equal(registeredMinIsrRecords(storing("3"), node), []);
  assert.equal(decideClusterMinIsr(storing("3"), config).records, []);
});

test.run();

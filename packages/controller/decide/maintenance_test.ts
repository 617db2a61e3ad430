// Elections while a broker is in maintenance.

import { nodeId } from "@odradek/base";
import { type ClusterImage, CONFIG_RESOURCE } from "@odradek/metadata";
import { MAINTENANCE_KEY, maintenanceBrokers } from "@odradek/metadata/maintenance";
import { brokerRecord, imageOf, topicRecords, uuidOf } from "@odradek/metadata/testing/image_of";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances } from "../testing/circumstances.ts";
import {
  decidePreferredElections,
  decideUnregisterBroker,
  recordsWithoutBroker,
} from "../testing/decisions.ts";

const test = suite("maintenance elections");

function inMaintenance(value: string): MetadataRecordDraft {
  const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: "" };
  return { type: "ConfigRecord", ...resource, name: MAINTENANCE_KEY, value };
}

function imageWith(partitions: Parameters<typeof topicRecords>[2]): ClusterImage {
  const brokers = [1, 2, 3].map((id) => brokerRecord({ id }));
  return imageOf([...brokers, ...topicRecords("t", 1, partitions), inMaintenance("1")]);
}

function leadersOf(image: ClusterImage): number[] {
  return image.topics.get(uuidOf(1))?.partitions.map(({ leader }) => leader) ?? [];
}

test("a preferred election takes from it what another in-sync replica can lead, once", () => {
  const image = imageWith([
    { replicas: [1, 2, 3] },
    { replicas: [1, 2, 3], isr: [1, 3] },
    { replicas: [1, 2, 3], isr: [1] },
    { replicas: [1] },
    { replicas: [1, 2, 3], leader: 2 },
  ]);
  const after = imageOf(decidePreferredElections(image, circumstances()).records, image);
  assert.equal(leadersOf(after), [2, 3, 1, 1, 2]);
  assert.equal(decidePreferredElections(after, circumstances()).records, []);
});

test("it succeeds a failed leader only as the last in-sync replica", () => {
  const image = imageWith([{ replicas: [2, 1, 3] }, { replicas: [2, 1, 3], isr: [2, 1] }]);
  const records = recordsWithoutBroker({ image, config: circumstances().config }, nodeId(2));
  assert.equal(leadersOf(imageOf(records, image)), [3, 1]);
});

test("unregistering a broker ends only its own maintenance", () => {
  const image = imageOf([brokerRecord({ id: 2, isFenced: true }), inMaintenance("1,2")]);
  const after = imageOf(decideUnregisterBroker(image, 2, circumstances()).records, image);
  assert.equal(maintenanceBrokers(after), [1]);
});

test.run();

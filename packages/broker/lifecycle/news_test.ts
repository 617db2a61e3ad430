// What the main thread of a broker must notice of the metadata without reading them.

import { nodeId } from "@odradek/base";
import { buildBatch } from "@odradek/protocol/records/builder";
import {
  encodeMetadataRecord,
  type MetadataRecordDraft,
} from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { isSomebodyLeaving, lacksDirectories, newsIn } from "./news.ts";
import { clusterImage, testUuid } from "../testing/images.ts";

const test = suite("news");

const TOPIC: MetadataRecordDraft = { type: "TopicRecord", name: "t", topicId: testUuid(1) };
const LEVEL: MetadataRecordDraft = {
  type: "FeatureLevelRecord",
  name: "metadata.version",
  featureLevel: 17,
};
const CHANGE: MetadataRecordDraft = {
  type: "BrokerRegistrationChangeRecord",
  brokerId: 2,
  brokerEpoch: 5n,
  fenced: 1,
};

function batchesOf(...batches: readonly (readonly MetadataRecordDraft[])[]): Uint8Array {
  const all = batches.map((records, i) =>
    buildBatch(
      records.map((record) => ({ key: null, value: encodeMetadataRecord(record, 0) })),
      { baseOffset: 10 * i, leaderEpoch: i },
    )
  );
  return Uint8Array.from(all.flatMap((one) => [...one]));
}

test("newsIn tells of brokers that come or go, of features, and who leads the quorum", () => {
  assert.equal(newsIn(batchesOf([TOPIC])), { quorumEpoch: 0, areUrgent: false });
  assert.equal(newsIn(batchesOf([TOPIC], [CHANGE, TOPIC])), { quorumEpoch: 1, areUrgent: true });
  assert.equal(newsIn(batchesOf([LEVEL], [TOPIC])), { quorumEpoch: 1, areUrgent: true });
});

test("isSomebodyLeaving means another broker that has not gone yet", () => {
  const leaving = { id: 2, isInControlledShutdown: true };
  const image = (more = {}) => clusterImage({ brokers: [{ id: 1 }, { ...leaving, ...more }] });
  assert.ok(isSomebodyLeaving(image(), nodeId(1)));
  assert.not(isSomebodyLeaving(image(), nodeId(2)));
  assert.not(isSomebodyLeaving(image({ isFenced: true }), nodeId(1)));
});

test("lacksDirectories once the cluster keeps them", () => {
  const brokers = [{ id: 1 }, { id: 2, directories: [testUuid(1)] }];
  const lacks = (level: number, id: number): boolean =>
    lacksDirectories(clusterImage({ level, brokers }), nodeId(id));
  assert.ok(lacks(17, 1));
  assert.equal([lacks(16, 1), lacks(17, 2), lacks(17, 3)], [false, false, false]);
});

test.run();

// The metadata hash against a value that Kafka has stored.

import type { Uuid } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, type PartitionSketch, testTopic } from "../../testing/images.ts";
import { metadataHash } from "./metadata_hash.ts";

const test = suite("metadataHash");

const topics = [
  { name: "od-idem", id: "5afc4D1WRq2ZQWkpTB1nNA" as Uuid },
  { name: "od-keys", id: "Jbn3ERvcQnOf29Mbji0h4Q" as Uuid, partitions: [{}, {}, {}] },
];

test("metadataHash equals the value in a group record of Kafka", () => {
  const image = clusterImage({ topics });
  assert.is(metadataHash(["od-keys", "missing", "od-idem"], image), -1491332583697320620n);
  assert.is(metadataHash(["missing"], image), 0n);
});

test("metadataHash follows the rack of a replica although the topic is unchanged", () => {
  const image = clusterImage({ topics });
  const { brokers } = clusterImage({ brokers: [{ id: 1, rack: "a" }] });
  assert.is.not(metadataHash(["od-idem"], image), metadataHash(["od-idem"], { ...image, brokers }));
});

test("metadataHash follows a reassignment to another rack, but not a change of the ISR", () => {
  const brokers = ["a", "b", "c"].map((rack, i) => ({ id: i + 1, rack }));
  const hashWith = (...partitions: PartitionSketch[]): bigint =>
    metadataHash(["t"], clusterImage({ brokers, topics: [testTopic(...partitions)] }));
  const hash = hashWith({ replicas: [1, 2] });
  assert.is(hashWith({ replicas: [1, 2], isr: [2] }), hash);
  assert.is(hashWith({ replicas: [2, 1] }), hash);
  assert.is.not(hashWith({ replicas: [2, 3] }), hash);
  assert.is.not(hashWith({ replicas: [1, 2] }, { replicas: [1, 2] }), hash);
});

test.run();

// The metadata hash against a value that Kafka has stored.

import type { Uuid } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage } from "../../testing/images.ts";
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

test.run();

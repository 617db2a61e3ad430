// Keys keep their partitions: ours choose as those of kafkajs itself do.

import { createRequire } from "node:module";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ICustomPartitioner } from "../types/producer.ts";
import { Partitioners } from "./partitioners.ts";

const test = suite("kafkajs/partitioners");

type Chosen = Readonly<Record<"DefaultPartitioner" | "LegacyPartitioner", ICustomPartitioner>>;
const theirs = (createRequire(import.meta.url)("kafkajs") as { Partitioners: Chosen }).Partitioners;

const partitionMetadata = Array.from({ length: 97 }, (_, partitionId) => ({
  partitionErrorCode: 0,
  partitionId,
  leader: partitionId % 3 === 0 ? -1 : 1,
  replicas: [1],
  isr: [1],
}));

for (const name of ["DefaultPartitioner", "LegacyPartitioner"] as const) {
  test(`${name} finds the partition of a key as kafkajs does`, async () => {
    const [ours, other] = [Partitioners[name](), theirs[name]()];
    const bytes = fc.uint8Array({ maxLength: 40 }).map((some) => Buffer.from(some));
    // Not by fc.string, which first looks at every character there is.
    const key = fc.oneof(
      bytes,
      bytes.map((some) => some.toString("utf16le")),
    );
    const check = (one: string | Buffer) => {
      const about = { topic: "t", partitionMetadata, message: { key: one, value: null } };
      assert.is(ours(about), other(about));
    };
    await fc.assert(fc.property(key, check), { seed: 5, numRuns: 150 });
  });
}

test("messages without a key go round over the partitions that have a leader", () => {
  const partitioner = Partitioners.DefaultPartitioner();
  const about = { topic: "t", partitionMetadata, message: { value: "v" } };
  const chosen = Array.from({ length: 128 }, () => partitioner(about));
  const led = partitionMetadata.filter(({ leader }) => leader >= 0).length;
  assert.is(new Set(chosen.slice(0, led)).size, led);
  assert.equal(chosen.slice(0, 10), chosen.slice(led, led + 10));
  assert.is(partitioner({ ...about, message: { value: "v", partition: 5 } }), 5);
});

test.run();

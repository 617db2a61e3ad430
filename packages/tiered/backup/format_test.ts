// The encoding of catalogs and points.

import { seededRandom, ZERO_UUID } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { hasKind } from "../failure.ts";
import { decodeFrame, encodeFrame } from "../format/frame.ts";
import { CATALOG, decodePoint, encodePoint } from "./format.ts";

const test = suite("backup format");

const object = { name: "1-2-3", sizeBytes: 100 };
const sizes = { sizeBytes: 2 ** 50, uploadedBytes: 7 };
const counts = { topicCount: 1, partitionCount: 1, shortenedPartitions: 1, skippedTopicCount: 1 };
const marks = {
  isDamaged: true,
  isHeld: true,
  holders: ["t"],
  savedTopicIds: [],
  exceptionCount: 1,
  verifiedMs: 5,
};
const summary = { id: 1, startedMs: 2, completedMs: 3, ...counts, ...marks, ...sizes };
const offsets = {
  leaderEpoch: 4,
  startOffset: 5,
  missedOffsets: 2,
  endOffset: Number.MAX_SAFE_INTEGER,
};
const times = { firstTimestamp: 1, maxTimestamp: 2 };
const batch = { crc: 2 ** 32 - 1, nextOffset: 9, leaderEpoch: 4, maxTimestamp: 2 };
const lastBatch = { ...batch, identity: "8,1,0,0", isCleaned: false };
const history = { ...times, lastBatch, firstPointId: 1, problem: "damaged", isUnconfirmed: true };
const transactions = { openTransactions: [], cutRange: { startOffset: 6, endOffset: 8 } };
const partitions = [{ ...offsets, ...sizes, ...history, ...transactions, manifest: object }];
const catalog = {
  nextId: 3,
  rebuiltBelowId: 2,
  suspectBelowId: 3,
  lastStartedMs: 4,
  lineage: [ZERO_UUID],
  pending: { id: 2, startedMs: 4, previous: object },
  points: [{ ...summary, object, sweptAfterId: 0 }],
  suspects: [{ topicId: ZERO_UUID, partition: 0 }],
  retentionMs: -1,
  shorterRetention: { ms: 30, sinceMs: 4 },
  verification: { pointId: 1, partition: 0, offset: 7 },
};
const point = {
  clusterId: "cluster",
  summary,
  topics: [{ name: "orders", topicId: ZERO_UUID, inheritedConfigs: [], partitions }],
  transactionCut: { coordinators: [{ timeMs: 5, producerIds: [7] }] },
  skippedTopics: ["deleted"],
  excludedTopics: ["scratch"],
  exceptions: [{ topic: "orders", partition: 0, problem: "damaged" }],
  groups: [{ groupId: "readers", type: "classic", protocolType: "consumer", offsets: [] }],
  metadata: Uint8Array.of(1),
  sealedSecrets: Uint8Array.of(2),
};

for (const [name, kind, value, bytes, decode] of [
  ["catalog", "manifest", catalog, CATALOG.encode(catalog), CATALOG.decode],
  ["point", "snapshot", point, encodePoint(point), decodePoint],
] as const) {
  test(`a ${name} is decoded as it was encoded`, () => {
    assert.equal(decode("key", new Uint8Array(bytes)), value);
  });

  test(`a changed ${name} with a valid checksum is decoded, or reported as corrupt`, () => {
    const random = seededRandom(1);
    for (let i = 0; i < 1000; i++) {
      const payload = new Uint8Array(decodeFrame(kind, "key", bytes));
      payload.set(random.bytes(2), random.below(payload.length - 1));
      try {
        decode("key", encodeFrame(kind, payload));
      } catch (error) {
        assert.ok(hasKind(error, "corrupt"), String(error));
      }
    }
  });
}

test.run();

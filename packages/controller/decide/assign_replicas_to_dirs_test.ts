// Where replicas lie, and what becomes of those whose directory has failed.

import { isUuid, nodeId, type Uuid, ZERO_UUID } from "@odradek/base";
import { type BrokerImage, isOnline, LOST_DIRECTORY } from "@odradek/metadata";
import { brokerRecord, imageOf, topicRecords, uuidOf } from "@odradek/metadata/testing/image_of";
import { errorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances, refuses } from "../testing/circumstances.ts";
import { decideAssignReplicasToDirs, decideBrokerHeartbeat } from "../testing/decisions.ts";
import { KEEPS_ELIGIBLE } from "../testing/eligible.ts";

const test = suite("decideAssignReplicasToDirs");

const [ONE, TWO, GONE] = [uuidOf(71), uuidOf(72), uuidOf(79)];

/** Kafka's MIGRATING (0), UNASSIGNED (1) or LOST (2). */
const uuidFromKafka = (value: number): Uuid => `${"A".repeat(21)}${"AQg"[value]}` as Uuid;

/** Broker 1 has two directories, and has not told in which its replicas lie. */
const image = imageOf([
  ...KEEPS_ELIGIBLE,
  brokerRecord({ id: 1, directories: [ONE, TWO] }),
  brokerRecord({ id: 2 }),
  ...topicRecords("t", 1, [{ replicas: [1, 2] }, { replicas: [2, 1] }, { replicas: [2] }]),
  ...[0, 1].map((partitionId) => ({
    type: "PartitionChangeRecord" as const,
    partitionId,
    topicId: uuidOf(1),
    directories: partitionId === 0 ? [ZERO_UUID, uuidOf(1002)] : [uuidOf(1002), ZERO_UUID],
  })),
]);

interface Draft {
  readonly partitions?: readonly number[];
  readonly given?: typeof image;
  readonly brokerEpoch?: bigint;
}

function assigned(directory = ONE, draft: Draft = {}) {
  const { partitions = [0, 1], given = image, brokerEpoch = 101n } = draft;
  const { records, reply } = decideAssignReplicasToDirs(given, {
    brokerId: 1,
    brokerEpoch,
    directories: [{
      id: directory,
      topics: [{
        topicId: uuidOf(1),
        partitions: partitions.map((partitionIndex) => ({ partitionIndex })),
      }],
    }],
  }, circumstances());
  const codes = reply[0]?.topics[0]?.partitions.map(({ errorCode }) => errorName(errorCode));
  const next = imageOf(records, given);
  return { records, codes, next, partitions: next.topics.get(uuidOf(1))?.partitions ?? [] };
}

test("decideAssignReplicasToDirs keeps where replicas lie, and nothing else changes", () => {
  const { codes, partitions, next } = assigned();
  assert.equal(codes, ["NONE", "NONE"]);
  assert.equal(partitions.map(({ directories }) => directories), [
    [ONE, uuidOf(1002)],
    [uuidOf(1002), ONE],
    [uuidOf(1002)],
  ]);
  assert.equal(partitions.map(({ leader, isr }) => [Number(leader), isr.map(Number)]), [
    [1, [1, 2]],
    [2, [2, 1]],
    [2, [2]],
  ]);
  assert.equal(assigned(ONE, { given: next }).records, []);
});

test("decideAssignReplicasToDirs begins where the cluster has not kept directories", () => {
  const brokers = [brokerRecord({ id: 1, directories: [ONE, TWO] }), brokerRecord({ id: 2 })];
  const old = imageOf([...brokers, ...topicRecords("t", 1, [{ replicas: [1, 2] }])]);
  const given = imageOf(KEEPS_ELIGIBLE, old);
  const { partitions } = assigned(TWO, { partitions: [0], given });
  assert.equal(partitions[0]?.directories, [TWO, uuidOf(1002)]);
});

test("decideAssignReplicasToDirs takes what lies in a failed directory for lost", () => {
  for (const directory of [GONE, LOST_DIRECTORY]) {
    const { partitions } = assigned(directory);
    assert.equal(partitions.map(({ leader, isr }) => [Number(leader), isr.map(Number)]), [
      [2, [2]],
      [2, [2]],
      [2, [2]],
    ]);
  }
});

test("decideAssignReplicasToDirs rejects the reserved directory UNASSIGNED", () => {
  refuses(() => assigned(uuidFromKafka(1)), "INVALID_REQUEST", /reserved directory/);
});

test("isOnline agrees with Kafka on its reserved directory ids", () => {
  const broker = image.brokers.get(nodeId(1)) as BrokerImage;
  const reserved = [0, 1, 2].map(uuidFromKafka);
  assert.equal(
    reserved.map((id) => isOnline(id, broker)),
    [true, true, false],
  );
  assert.not(reserved.includes(LOST_DIRECTORY));
  assert.ok(isUuid(LOST_DIRECTORY));
});

test("decideAssignReplicasToDirs refuses each that is not there, and all of an old life", () => {
  assert.equal(assigned(ONE, { partitions: [0, 2, 9] }).codes, [
    "NONE",
    "NOT_LEADER_OR_FOLLOWER",
    "UNKNOWN_TOPIC_OR_PARTITION",
  ]);
  refuses(() => assigned(ONE, { brokerEpoch: 7n }), "STALE_BROKER_EPOCH");
});

test("decideBrokerHeartbeat moves away what lies in a directory that has failed, once", () => {
  const first = assigned(ONE, { partitions: [0] }).next;
  const given = assigned(TWO, { partitions: [1], given: first }).next;
  const beat = (offlineLogDirs: typeof ONE[], before = given) => {
    const { records } = decideBrokerHeartbeat(before, {
      brokerId: 1,
      brokerEpoch: 101n,
      currentMetadataOffset: 200n,
      wantFence: false,
      wantShutDown: false,
      offlineLogDirs,
      cordonedLogDirs: null,
    }, { ...circumstances(), sessions: { isMissed: () => false } });
    return { records, next: imageOf(records, before) };
  };
  assert.equal(beat([]).records, []);
  const { next } = beat([ONE]);
  assert.equal(next.brokers.get(nodeId(1))?.directories, [TWO]);
  const [one, two] = next.topics.get(uuidOf(1))?.partitions ?? [];
  assert.equal([Number(one?.leader), one?.isr.map(Number)], [2, [2]]);
  assert.equal([Number(two?.leader), two?.isr.map(Number)], [2, [2, 1]]);
  assert.equal(beat([ONE], next).records, []);
  // Who has no directory left ends by itself, and is fenced then.
  assert.equal(beat([ONE, TWO]).records, []);
});

test.run();

// WriteTxnMarkers as a coordinator sees it: which partitions are asked, and what it hears of each.

import { allowAll, CLUSTER } from "@odradek/network";
import { errorName, type ErrorName } from "@odradek/protocol/errors";
import { WriteTxnMarkers } from "@odradek/protocol/messages/write_txn_markers";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Coordinators } from "../coordinators/coordinators.ts";
import type { CoordinatorService } from "../coordinators/service.ts";
import { configOf } from "@odradek/metadata/configs/mod";
import { GROUPS } from "../groups/coordinator_kind.ts";
import type { TransactionMarker } from "../replica/writing/transaction_marker.ts";
import { fakePartitions } from "../testing/fake_partitions.ts";
import { clusterImage, testTopic, testUuid } from "../testing/images.ts";
import { answerOf, denying, versionsOf } from "../testing/requests.ts";
import { writeTxnMarkersEndpoint } from "./write_txn_markers.ts";

const test = suite("write txn markers request");

const OFFSETS = { name: "__consumer_offsets", id: testUuid(2), partitions: [{}, {}] };

function bench(offsetsError?: ErrorName) {
  const image = clusterImage({ topics: [testTopic({}, {}), OFFSETS] });
  const ended: [number, TransactionMarker][] = [];
  const service = {
    endTransaction: ({ partition }: { partition: number }, marker: TransactionMarker) => {
      ended.push([partition, marker]);
      return Promise.resolve(offsetsError === undefined ? {} : { refused: offsetsError });
    },
  } as unknown as CoordinatorService;
  const partitions = fakePartitions({
    endTransactions: ({ partition, markers }) =>
      partition === 1
        ? { refused: "NOT_ENOUGH_REPLICAS" }
        : {
            refusals: markers.map(({ producerId }) =>
              producerId === 7 ? undefined : { refused: "INVALID_PRODUCER_EPOCH" },
            ),
          },
  });
  const services = {
    image: () => image,
    partitions,
    groups: new Coordinators(GROUPS, { service, image: () => image }),
    hooks: allowAll,
    config: configOf({}),
  };
  return { services, partitions, ended };
}

function marker(producerId: bigint, topics: Readonly<Record<string, number[]>>) {
  return {
    producerId,
    producerEpoch: 3,
    transactionResult: true,
    topics: Object.entries(topics).map(([name, partitionIndexes]) => ({ name, partitionIndexes })),
    coordinatorEpoch: 5,
    transactionVersion: 2,
  };
}

async function told(
  services: ReturnType<typeof bench>["services"],
  markers: ReturnType<typeof marker>[],
  version = 2,
) {
  const endpoint = writeTxnMarkersEndpoint(services);
  const answer = await answerOf(WriteTxnMarkers, endpoint, { version, body: { markers } });
  return answer.markers.map(({ producerId, topics }) => [
    Number(producerId),
    ...topics.flatMap(({ name, partitions }) =>
      partitions.map((one) => `${name}-${one.partitionIndex} ${errorName(one.errorCode)}`),
    ),
  ]);
}

test("WriteTxnMarkers asks each partition once, for all markers, and tells of each", async () => {
  const { services, partitions } = bench();
  const markers = [marker(7n, { t: [0, 1], nope: [0] }), marker(8n, { t: [0, 5] })];
  assert.equal(await told(services, markers), [
    [7, "t-0 NONE", "t-1 NOT_ENOUGH_REPLICAS", "nope-0 UNKNOWN_TOPIC_OR_PARTITION"],
    [8, "t-0 INVALID_PRODUCER_EPOCH", "t-5 UNKNOWN_TOPIC_OR_PARTITION"],
  ]);
  const [{ calls } = { calls: [] }, ...more] = partitions.asked;
  const asked = calls as { partition: number; markers: TransactionMarker[] }[];
  assert.equal(
    asked.map((call) => [call.partition, call.markers.length]),
    [
      [0, 2],
      [1, 1],
    ],
  );
  const rest = { coordinatorEpoch: 5, isCommit: true, raisesEpoch: true, timestamp: undefined };
  assert.equal(asked[1]?.markers, [{ producerId: 7, epoch: 3, ...rest }]);
  assert.equal(more, []);
});

test("WriteTxnMarkers tells of each producer once, and of none without partitions", async () => {
  const { services } = bench();
  const markers = [marker(7n, { t: [0] }), marker(8n, {}), marker(7n, { t: [0], nope: [0] })];
  assert.equal(await told(services, markers), [
    [7, "t-0 NONE", "t-0 NONE", "nope-0 UNKNOWN_TOPIC_OR_PARTITION"],
  ]);
});

test("WriteTxnMarkers in version 1 ends transactions whose epochs are not raised", async () => {
  for (const version of versionsOf(writeTxnMarkersEndpoint(bench().services))) {
    const { services, ended } = bench();
    await told(services, [marker(7n, { __consumer_offsets: [1] })], version);
    assert.equal(
      ended.map(([partition, { raisesEpoch }]) => [partition, raisesEpoch]),
      [[1, version >= 2]],
    );
  }
});

test("WriteTxnMarkers sends coordinators of transactions to the next leader", async () => {
  const table: [ErrorName, ErrorName][] = [
    ["NOT_COORDINATOR", "NOT_LEADER_OR_FOLLOWER"],
    ["COORDINATOR_LOAD_IN_PROGRESS", "NOT_LEADER_OR_FOLLOWER"],
    ["COORDINATOR_NOT_AVAILABLE", "NOT_LEADER_OR_FOLLOWER"],
    ["INVALID_PRODUCER_EPOCH", "INVALID_PRODUCER_EPOCH"],
  ];
  for (const [error, expected] of table) {
    const { services } = bench(error);
    const markers = [marker(7n, { __consumer_offsets: [0] })];
    assert.equal(await told(services, markers), [[7, `__consumer_offsets-0 ${expected}`]]);
  }
});

const onCluster = (operation: string): string => `${operation} ${CLUSTER.type} ${CLUSTER.name}`;

test("WriteTxnMarkers is for those who may alter the cluster, and for brokers", async () => {
  const { services, partitions } = bench();
  const denied = { ...services, hooks: denying(...["Alter", "ClusterAction"].map(onCluster)) };
  assert.equal(await told(denied, [marker(7n, { t: [0] })]), [
    [7, "t-0 CLUSTER_AUTHORIZATION_FAILED"],
  ]);
  assert.equal(partitions.asked, []);
  assert.equal(
    await told({ ...services, hooks: denying(onCluster("Alter")) }, [marker(7n, { t: [0] })]),
    [[7, "t-0 NONE"]],
  );
});

test("each topic gets its marker, although equal partitions share their image", async () => {
  const { services, partitions } = bench();
  const image = services.image();
  const twin = {
    id: testUuid(3),
    name: "twin",
    partitions: image.topics.get(testUuid(1))?.partitions ?? [],
  };
  const both = {
    ...image,
    topics: image.topics.with(twin.id, twin),
    topicIds: image.topicIds.with(twin.name, twin.id),
  };
  await told({ ...services, image: () => both }, [marker(7n, { t: [0], twin: [0] })]);
  const calls = partitions.asked[0]?.calls as { topicId: string }[];
  assert.equal(
    calls.map(({ topicId }) => topicId),
    [testUuid(1), twin.id],
  );
});

test.run();

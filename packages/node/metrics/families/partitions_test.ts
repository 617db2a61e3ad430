// What the metadata says of partitions, as the broker that leads them tells it.

import { epoch, nodeId, type NodeId, ZERO_UUID } from "@odradek/base";
import { runSteps } from "@odradek/base/steps";
import { EMPTY_IMAGE, type PartitionImage } from "@odradek/metadata";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Figures } from "../figures.ts";
import { MetricsText } from "../metrics.ts";
import {
  hostedPartitions,
  leaderlessPartitions,
  partitionFamilies,
  partitionTroubles,
} from "./partitions.ts";

const test = suite("metrics of partitions");

const ids = (...numbers: number[]): NodeId[] => numbers.map((id) => nodeId(id));

function partition(index: number, changes: Partial<PartitionImage> = {}): PartitionImage {
  return {
    partition: index,
    replicas: ids(1, 2, 3),
    isr: ids(1, 2, 3),
    adding: [],
    removing: [],
    leader: nodeId(1),
    leaderEpoch: epoch(0),
    partitionEpoch: 0,
    isRecovering: false,
    directories: [],
    eligibleLeaderReplicas: [],
    lastKnownElr: [],
    ...changes,
  };
}

const id = ZERO_UUID;
const topic = {
  id,
  name: "a",
  partitions: [
    partition(0),
    partition(1, { isr: ids(1, 2), replicas: ids(2, 1, 3) }),
    partition(2, { isr: ids(1) }),
    partition(3, { replicas: ids(1, 2, 3, 4), adding: ids(4), isr: ids(1, 2, 3) }),
    partition(4, { leader: nodeId(2) }),
    partition(5, { leader: nodeId(2), replicas: ids(2, 3) }),
  ],
};

const image = {
  ...EMPTY_IMAGE,
  topics: EMPTY_IMAGE.topics.with(id, topic),
  topicIds: EMPTY_IMAGE.topicIds.with("a", id),
};

function hostedIn(one: typeof image) {
  const view = { image: one, nodeId: nodeId(1), inSyncMin: () => 2, figures: new Figures([]) };
  return runSteps(hostedPartitions(view));
}

function familiesOf(one: typeof image) {
  return partitionFamilies(hostedIn(one), { isServing: true, hasDetails: true });
}

const families = familiesOf(image);

test("partitionFamilies count what is led here, and what has a replica here", () => {
  const counts = families.filter(({ samples }) => samples.length > 0)
    .map(({ name, samples: [first] }) => [name.split("_").at(-1), first?.value]);
  assert.equal(Object.fromEntries(counts), {
    leadercount: 4,
    partitioncount: 5,
    offlinereplicacount: 5,
    underreplicatedpartitions: 2,
    underminisrpartitioncount: 1,
    atminisrpartitioncount: 1,
    reassigningpartitions: 1,
    produceridcount: 0,
  });
});

test("partitionFamilies tell of each partition that is led here", () => {
  const values = (name: string) => {
    const { labels = [], values: all = [] } = families.find((one) => one.name === name)?.rows ?? {};
    return labels.map((label, i) => [Number(/partition="(\d+)"/.exec(label)?.[1]), all[i]]);
  };
  assert.equal(values("kafka_topic_partition_in_sync_replica"), [[0, 3], [1, 2], [2, 1], [3, 3]]);
  assert.equal(
    values("kafka_topic_partition_leader_is_preferred"),
    [[0, 1], [1, 0], [2, 1], [3, 1]],
  );
  assert.equal(values("kafka_cluster_partition_underminisr"), [[0, 0], [1, 0], [2, 1], [3, 0]]);
  assert.equal(
    values("kafka_topic_partition_under_replicated_partition"),
    [[0, 0], [1, 1], [2, 1], [3, 1]],
    "kafka_exporter counts a replica that is being added",
  );
  assert.equal(values("kafka_cluster_partition_underreplicated"), [[0, 0], [1, 1], [2, 1], [3, 0]]);
  assert.equal(values("kafka_cluster_partition_replicascount").at(-1), [3, 3]);
});

test("partitionFamilies want no more in sync than there are replicas", () => {
  const few = { ...topic, partitions: [partition(0, { replicas: ids(1), isr: ids(1) })] };
  const alone = { ...image, topics: EMPTY_IMAGE.topics.with(id, few) };
  const under = familiesOf(alone).find(({ name }) => name.endsWith("underminisrpartitioncount"));
  assert.is(under?.samples[0]?.value, 0);
});

test("partitionTroubles name what is under min ISR, and what nobody leads", () => {
  const troubles = (partitions: PartitionImage[]) =>
    partitionTroubles(hostedIn({
      ...image,
      topics: EMPTY_IMAGE.topics.with(id, { ...topic, partitions }),
    }));
  const elsewhere = partition(1, { leader: nodeId(-1), replicas: ids(2, 3) });
  assert.equal(troubles([partition(0), elsewhere]), []);
  const alone = Array.from({ length: 6 }, (_, i) => partition(i + 1, { isr: ids(1) }));
  assert.equal(troubles([partition(0, { leader: nodeId(-1) }), ...alone]), [
    "1 partitions have a replica here and no leader: a-0",
    "6 partitions are led here with fewer in sync than min.insync.replicas: " +
    "a-1, a-2, a-3, a-4, a-5, …",
  ]);
});

test("a partition without a leader keeps its replicas, but has no offsets", async () => {
  const offline = partition(1, { leader: nodeId(-1), replicas: ids(2), isr: [] });
  const topics = EMPTY_IMAGE.topics.with(id, { ...topic, partitions: [partition(0), offline] });
  const leaderless = runSteps(leaderlessPartitions({ ...image, topics }));
  const scope = { isServing: false, hasDetails: true, leaderless };
  const hosted = hostedIn({ ...image, topics });
  const parts = await new MetricsText().of(partitionFamilies(hosted, scope));
  const text = Buffer.concat(parts).toString();
  const series = text.matchAll(/^kafka_topic_partition_(\w+)\{.*partition="1"\} (.*)$/gm);
  assert.equal(
    Array.from(series, ([, name, value]) => `${name} ${value}`),
    ["leader_is_preferred 0", "replicas 1", "in_sync_replica 0", "under_replicated_partition 1"],
  );
  assert.not.match(text, /^kafka_\w+(offset|offsetlag|offlinereplicacount)\b/m);
});

test.run();

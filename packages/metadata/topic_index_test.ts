// The index of topics agrees with a scan on every version, and reads only what has changed.

import { type NodeId, nodeId, seededRandom } from "@odradek/base";
import { runSteps } from "@odradek/base/steps";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type ClusterImage, EMPTY_IMAGE, type TopicImage } from "./image.ts";
import { PersistentMap } from "./persistent_map.ts";
import { imageOf, topicRecords, uuidOf } from "./testing/image_of.ts";
import { candidateTopics, hasBroker, partitionSummary } from "./topic_index.ts";

const test = suite("topic index");

function inSyncOn(topics: readonly TopicImage[], id: NodeId): string[] {
  return topics
    .filter(({ partitions }) => partitions.some((one) => one.leader === id || one.isr.includes(id)))
    .map(({ name }) => name)
    .sort();
}

function candidates(image: ClusterImage, id: NodeId): TopicImage[] {
  return runSteps(candidateTopics(image, ({ inSync }) => hasBroker(inSync, id)));
}

test("candidateTopics and partitionSummary agree with a scan, on old versions too", () => {
  const random = seededRandom(7);
  const ids = Array.from({ length: 80 }, (_, i) => i * 1024);
  const pick = () => ids[random.below(ids.length)] as number;
  const versions = [EMPTY_IMAGE];
  for (let i = 0; i < 600; i++) {
    const image = versions.at(-1) as ClusterImage;
    const number = 1 + random.below(300);
    const topicId = uuidOf(number);
    const leader = random.below(5) === 0 ? -1 : pick();
    const change = { type: "PartitionChangeRecord", topicId, partitionId: 1, leader } as const;
    const created = topicRecords(`t${number}`, number, [{ replicas: [pick()] }, { replicas: [0] }]);
    const changed =
      random.below(3) === 0 ? { type: "RemoveTopicRecord" as const, topicId } : change;
    versions.push(imageOf(image.topics.has(topicId) ? [changed] : created, image));

    const queried = versions[random.below(versions.length)] as ClusterImage;
    const [topics, id] = [[...queried.topics.values()], nodeId(pick())];
    const scanned = inSyncOn(topics, id);
    assert.equal(inSyncOn(candidates(queried, id), id), scanned);
    assert.is(hasBroker(runSteps(partitionSummary(queried)).inSync, id), scanned.length > 0);
    const all = topics.flatMap(({ partitions }) => partitions);
    const { partitions, offline } = runSteps(partitionSummary(queried));
    assert.equal([partitions, offline], [all.length, all.filter((one) => one.leader < 0).length]);
  }
});

test("a query after one change reads a bounded number of topics", () => {
  const [template] = imageOf(topicRecords("t", 1, [{ replicas: [1] }])).topics.values();
  const costOf = (count: number) => {
    let reads = 0;
    const topicOf = (number: number): TopicImage => ({
      id: uuidOf(number),
      name: `t${number}`,
      get partitions() {
        reads++;
        return (template as TopicImage).partitions;
      },
    });
    const entries = Array.from({ length: count }, (_, i) => [`${i}`, topicOf(i)] as const);
    const before = { ...EMPTY_IMAGE, topics: PersistentMap.from(entries) };
    runSteps(partitionSummary(before));
    reads = 0;
    const after = imageOf(topicRecords("small", 99_999, [{ replicas: [5] }]), before);
    runSteps(partitionSummary(after));
    assert.equal(inSyncOn(candidates(after, nodeId(5)), nodeId(5)), ["small"]);
    return reads;
  };
  // One path of the trie is read twice: for its summaries, and by this test.
  for (const reads of [costOf(500), costOf(5000)]) assert.ok(reads <= 100, `${reads} topics`);
});

test.run();

// What a topic's configuration means to its partitions and their logs.

import { seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { NodeBounds } from "@odradek/network";
import { ConversionMemory } from "../replica/batches/conversion_memory.ts";
import { EMPTY_IMAGE } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testTopic, testUuid } from "../testing/images.ts";
import { ownedPartitions } from "../testing/owned.ts";
import { TopicConfigs } from "./topic_configs.ts";

const test = suite("partitions/topic_configs");

const FIRST = testUuid(1);
const SECOND = testUuid(2);

test("Partitions.apply hands a changed configuration to partition and log", async () => {
  const owned = ownedPartitions();
  const other = { name: "other", id: SECOND };
  await owned.apply({ topics: [testTopic({}), other] });
  const configs = { "max.message.bytes": "777", "flush.messages": "5" };
  await owned.apply({ topics: [{ ...testTopic({}), configs }, other] });
  const partition = owned.find(FIRST);
  assert.is(partition.config.messageBytesMax, 777);
  assert.is(partition.log.config.flushMessages, 5);
  assert.is.not(owned.find(SECOND).config.messageBytesMax, 777);
  await owned.apply({ topics: [testTopic({}), other] });
  assert.is(partition.config.messageBytesMax, owned.find(SECOND).config.messageBytesMax);
});

test("a size limit that exceeds the node's memory for requests is reported once", () => {
  const bounds = NodeBounds.of({ requestBytesMax: 20e6, connectionsMax: 1 });
  const warnings: string[] = [];
  const node = configOf({ "message.max.bytes": "30000000" });
  const configs = new TopicConfigs({
    config: () => node,
    random: seededRandom(1),
    conversionMemory: new ConversionMemory(bounds, new SimulatedClock()),
    warn: (message) => void warnings.push(message.replace(/, but .*/, "")),
  });
  for (const bytes of [20e6, 30e6, 40e6, 40e6]) {
    const topic = { name: "t", id: FIRST, configs: { "max.message.bytes": `${bytes}` } };
    configs.of(clusterImage({ topics: [topic] }), "t");
  }
  assert.equal(warnings, [
    "message.max.bytes is 30000000",
    "max.message.bytes of topic t is 40000000",
  ]);
});

test("Partitions.apply opens a partition with the configuration that it has by then", async () => {
  const owned = ownedPartitions();
  const configs = { "cleanup.policy": "compact" };
  await owned.apply({ topics: [{ ...testTopic({}), configs }] });
  assert.ok(owned.find(FIRST).config.cleanup.compact);
  assert.is.not(owned.find(FIRST).log.config.compaction, undefined);
});

test("Partitions.apply moves the start of segments by chance where wanted", async () => {
  const owned = ownedPartitions();
  const configs = { "segment.jitter.ms": "1000000" };
  const partitions = [{}, {}, {}, {}];
  await owned.apply({ topics: [{ ...testTopic(...partitions), configs }] });
  const jitters = new Set([...owned.partitions.all()].map(({ log }) => log.config.segmentJitterMs));
  assert.ok(jitters.size > 1);
  for (const jitter of jitters) assert.ok(jitter >= 0 && jitter < 1_000_000);
});

test("a compacted topic's segments are closed before they should have been compacted", async () => {
  const owned = ownedPartitions();
  const lag = { "max.compaction.lag.ms": "5000", "segment.jitter.ms": "1000000" };
  const closedAfter = async (policy: string): Promise<number> => {
    const configs = { ...lag, "cleanup.policy": policy };
    await owned.apply({ topics: [{ ...testTopic({}), configs }] });
    const { segmentMs, segmentJitterMs } = owned.find(FIRST).log.config;
    assert.ok(segmentJitterMs < segmentMs);
    return segmentMs;
  };
  assert.is(await closedAfter("compact"), 5000);
  assert.is(await closedAfter("delete"), 604_800_000);
});

test("without the cleaner a compacted topic keeps everything", async () => {
  const owned = ownedPartitions({ config: { "log.cleaner.enable": "false" } });
  const kept = async (policy: string): Promise<boolean> => {
    await owned.apply({ topics: [{ ...testTopic({}), configs: { "cleanup.policy": policy } }] });
    const { compaction, retention } = owned.find(FIRST).log.config;
    return compaction === undefined && retention === undefined;
  };
  assert.equal([await kept("compact"), await kept("compact,delete")], [true, true]);
  assert.not(await kept("delete"), "what is only deleted has its time as before");
});

test("compactions share the memory that the node has for them", async () => {
  const memory = async (config: Readonly<Record<string, string>>) => {
    const owned = ownedPartitions({ config });
    await owned.apply({ topics: [{ ...testTopic({}), configs: { "cleanup.policy": "compact" } }] });
    const { mapBytesMax, mapLoadFactor, bufferBytes } =
      owned.find(FIRST).log.config.compaction ?? {};
    return [mapBytesMax, mapLoadFactor, bufferBytes];
  };
  const keys = { "log.cleaner.dedupe.buffer.size": "1000000", "log.cleaner.threads": "2" };
  assert.equal(await memory(keys), [500_000, 0.9, 131_072]);
  const io = { "log.cleaner.io.buffer.load.factor": "0.5", "log.cleaner.io.buffer.size": "80000" };
  assert.equal(await memory({ ...keys, ...io }), [500_000, 0.5, 20_000]);
});

test("the memory plan sets the default of the dedupe buffer, and limits a dynamic value", () => {
  const compactionMemory = { defaultBytes: 1000, bytesMax: 5000 };
  const warnings: string[] = [];
  const sizes = [undefined, "3000", "9000"].map((size) => {
    const config = configOf({
      "log.cleanup.policy": "compact",
      ...(size && { "log.cleaner.dedupe.buffer.size": size }),
    });
    const warn = (message: string): void => void warnings.push(message);
    const context = { config: () => config, random: seededRandom(1), compactionMemory, warn };
    const configs = new TopicConfigs(context);
    return configs.logOf(configs.of(EMPTY_IMAGE, "t")).compaction?.mapBytesMax;
  });
  assert.equal(sizes, [1000, 3000, 5000]);
  assert.match(warnings.join("\n"), /^log.cleaner.dedupe.buffer.size=9000 .* 5000 is used.*$/);
});

test("the node's log.retention.bytes does not apply to the state of share groups", () => {
  const config = configOf({ "log.retention.bytes": "1000" });
  const topics = ["t", "__share_group_state"].map((name, i) => {
    return { name, id: testUuid(i + 1), configs: { "retention.ms": "-1" } };
  });
  const configs = new TopicConfigs({ config: () => config, random: seededRandom(1) });
  const image = clusterImage({ topics });
  assert.equal(
    topics.map(({ name }) => configs.of(image, name).retentionBytes),
    [1000, -1],
  );
});

test.run();

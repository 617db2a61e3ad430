// The metrics of a node with and without current metadata.

import { systemClock, ZERO_UUID } from "@odradek/base";
import { clusterImage, testTopic } from "@odradek/broker/testing/images";
import type { QuorumGauges } from "@odradek/controller";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Figures } from "../figures.ts";
import type { LookupContext } from "../groups/log_lookups.ts";
import { MetricsText } from "../metrics.ts";
import { NodeMetrics, type ToldParts } from "../node_metrics.ts";
import { recentQueues } from "../queues/recent_queues.ts";

const test = suite("stale metrics");

async function scrape(
  values: Readonly<Record<string, number>>,
  parts: Partial<ToldParts> = {},
): Promise<string> {
  const metrics = new NodeMetrics({
    node: readNodeConfig({ environment: {}, overrides: [] }).node,
    incarnationId: ZERO_UUID,
    counters: new Map(),
    bounds: new Map(),
    gauges: { state: "follower", value: (name) => values[name] ?? 0 } as QuorumGauges,
    listeners: { broker: [], controller: [] },
    worker: () => undefined,
    directoriesOf: () => [],
    appliedEndOffset: () => 1,
  });
  const image = clusterImage({ topics: [testTopic({})], brokers: [{ id: 1 }] });
  metrics.tellOf({
    broker: { image, brokerEpoch: 1 },
    figures: { read: async () => new Figures([]) },
    directories: async () => [],
    groupCounts: { read: async () => [] },
    groupLags: undefined,
    queues: async () => new Map(),
    catchingUp: { isOver: true, reason: () => undefined },
    traffic: () => Promise.reject(new Error("Not used")),
    ...parts,
  });
  return Buffer.concat(await new MetricsText().of(await metrics.families())).toString();
}

const OF_CLUSTER = [
  ...["activebrokercount", "offlinepartitionscount", "leadercount", "underreplicatedpartitions"],
  ...["insyncreplicascount", "in_sync_replica", "numgroups"],
  ...["kafka_brokers", "kafka_broker_info", "kafka_topic_partitions"],
];
const OF_NODE = ["activecontrollercount", "replicamanager_partitioncount", "brokerstate"];

for (const [state, values, stale] of [
  ["has a quorum", { wasCaughtUp: 1, highWatermark: 9, appliedEndOffset: 8 }, 0],
  ["is not a voter yet", { highWatermark: 9, appliedEndOffset: 9 }, 0],
  ["is cut off", { wasCaughtUp: 1, isLeaderSilent: 1 }, 1],
  ["still replays the metadata", { highWatermark: 9, appliedEndOffset: 2 }, 1],
] as const) {
  test(`a node that ${state} ${stale ? "omits" : "reports"} the cluster's series`, async () => {
    const text = await scrape(values);
    const all = [...OF_CLUSTER, ...OF_NODE];
    const present = all.filter((name) => new RegExp(`^\\w*${name}[ {]`, "m").test(text));
    assert.equal(present, stale ? OF_NODE : all);
    for (const name of all) assert.match(text, `${name} gauge\n`);
    assert.match(text, `\nodradek_metadata_stale ${stale}\n`);
  });
}

test("a queue keeps its alert while lag cannot be measured, or groups be listed", async () => {
  const logger = { debug: () => undefined, warn: () => undefined };
  // Without a broker, no queue can be read.
  const queues = recentQueues({ logger } as unknown as LookupContext, systemClock);
  const groupLags = { read: async () => undefined };
  const share = { type: "share", state: "Stable", groupCount: 1, offsetCount: 0, ids: ["mail"] };
  const found = [];
  for (const groups of [[share], undefined, []]) {
    const groupCounts = { read: async () => groups };
    const text = await scrape({}, { queues, groupLags, groupCounts });
    found.push(text.includes('\nodradek_queue_unreadable{queue="mail"} 1\n'));
  }
  assert.equal(found, [true, true, false]);
});

test.run();

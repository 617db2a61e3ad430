// Partitions keep moving between the reactors of a healthy cluster, and clients notice nothing. The
// clients here neither retry nor use sequence numbers, so they would see each error and reordering.
// Runs in test:full.
// Runs nightly.

import { sleep } from "@odradek/base";
import { Admin, unwrap } from "@odradek/client";
import { Peer } from "@odradek/network";
import { Batch, buildBatch } from "@odradek/protocol";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { Produce } from "@odradek/protocol/messages/produce";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BROKERS, CONTROLLER, ScriptedCluster } from "./scripted_cluster.ts";

const test = suite("partitions that move between reactors");

const TOPIC = "moving";
const PARTITIONS = 12;
const IN_FLIGHT = 4;
const TIMEOUT = { timeoutMs: 20_000 };
/** A fetch that waited on a reactor without its partition would take this long. */
const FETCH_WAIT_MS = 10_000;
const FETCH_MS_MAX = 3000;

class MovingCluster extends ScriptedCluster {
  isRunning = true;
  /** The partitions that broker 1 leads. */
  led: number[] = [];

  get moves(): number {
    const counts = this.details.map((line) =>
      Number(/^Moved (\d+) partition/.exec(line)?.[1] ?? 0),
    );
    return counts.reduce((sum, count) => sum + count, 0);
  }

  replicas(id: number) {
    return [...(this.machine(id).running?.partitions() ?? [])].filter((one) => one.topic === TOPIC);
  }

  async peer(): Promise<Peer> {
    const { network, clock } = this.world;
    const socket = await network.transport("client").connect({ host: "node-1", port: 9092 });
    return new Peer(socket, { clock, clientId: "raw" });
  }

  /** Request n writes one record to each partition, and must get offset n in all of them. */
  async produce(): Promise<void> {
    const peer = await this.peer();
    const send = async (offset: number): Promise<void> => {
      const records = buildBatch([{ value: new Uint8Array(20) }], { timestamp: 1 });
      const partitionData = this.led.map((index) => ({ index, records }));
      const body = { acks: -1, timeoutMs: 10_000, topicData: [{ name: TOPIC, partitionData }] };
      const { responses } = await peer.ask(Produce, { version: 11, body }, TIMEOUT);
      for (const { errorCode, baseOffset } of responses[0]?.partitionResponses ?? []) {
        assert.equal([errorCode, Number(baseOffset)], [0, offset]);
      }
    };
    const inFlight: Promise<void>[] = [];
    for (let offset = 0; this.isRunning; offset++) {
      const sent = send(offset);
      // It is awaited below, after the earlier ones.
      sent.catch(() => undefined);
      if (inFlight.push(sent) === IN_FLIGHT) await inFlight.shift();
      await sleep(this.world.clock, 30);
    }
    await Promise.all(inFlight);
  }

  async consume(partition: number): Promise<void> {
    const peer = await this.peer();
    const { clock } = this.world;
    let [offset, highWatermark] = [0, 0n];
    while (this.isRunning) {
      const partitions = [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes: 100 }];
      const topics = [{ topic: TOPIC, partitions }];
      const body = { maxWaitMs: FETCH_WAIT_MS, minBytes: 1, topics, forgottenTopicsData: [] };
      const startMs = clock.monotonic();
      const { responses } = await peer.ask(Fetch, { version: 12, body }, TIMEOUT);
      if (!this.isRunning) return;
      const found = responses[0]?.partitions[0];
      assert.is(found?.errorCode, 0);
      assert.ok(found && found.highWatermark >= highWatermark);
      assert.ok(clock.monotonic() - startMs < FETCH_MS_MAX, "the fetch is woken");
      highWatermark = found.highWatermark;
      const records = found.records as Uint8Array | null;
      if (records !== null && records.length > 0)
        assert.is(new Batch(records).baseOffset, offset++);
    }
  }
}

/** A single broker is cheap enough for many moves, so that requests also hit the narrow windows. */
const CASES = [
  { seed: 1, brokers: BROKERS, fsync: "kafka", moves: 60 },
  { seed: 2, brokers: BROKERS, fsync: "always", moves: 60 },
  ...[3, 4].map((seed) => ({ seed, brokers: [1], fsync: "kafka", moves: 100 })),
];

for (const { seed, brokers, fsync, moves } of CASES) {
  const setup = `${brokers.length} brokers, odradek.fsync=${fsync}, seed ${seed}`;
  test(`no error, reordering or ISR change with ${setup}`, async () => {
    const nodes = new MovingCluster(seed, { "odradek.reactors": 3, "odradek.fsync": fsync });
    for (const id of [CONTROLLER, ...brokers]) await nodes.start(id);
    const admin = new Admin(nodes.connect("admin"));
    const topic = { name: TOPIC, partitions: PARTITIONS, replicationFactor: brokers.length };
    unwrap((await nodes.within(admin.createTopics([topic])))?.get(topic));
    await nodes.until("all replicas are open", () =>
      brokers.every((id) => nodes.replicas(id).length === PARTITIONS),
    );
    nodes.led = nodes.replicas(1).flatMap((one) => (one.isLeader ? [one.partition] : []));
    const epochs = () => {
      const { topics } = nodes.machine(CONTROLLER).running?.controller.image ?? {};
      return [...(topics?.values() ?? [])].flatMap(({ partitions }) =>
        partitions.map(({ leaderEpoch, isr }) => `${leaderEpoch} ${isr}`),
      );
    };
    const [before, movesBefore] = [epochs(), nodes.moves];
    const clients = Promise.all([nodes.produce(), nodes.consume(nodes.led[0] as number)]);
    const watching = (async () => {
      while (nodes.moves < movesBefore + moves) {
        await sleep(nodes.world.clock, 100);
        assert.equal(epochs(), before);
      }
      nodes.isRunning = false;
    })();
    assert.ok(await nodes.within(Promise.all([clients, watching]), 600_000), "enough moves");
  });
}

test("coordinators that move to other reactors keep every committed offset", async () => {
  const settings = { "odradek.reactors": 3, "offsets.topic.num.partitions": 24 };
  let spread = 0;
  // A third of the brokers have a balancer that moves coordinators.
  for (let seed = 3; spread === 0; seed++) {
    assert.ok(seed <= 10, "a broker spreads its coordinators");
    const nodes = new MovingCluster(seed, settings);
    for (const id of [CONTROLLER, ...BROKERS]) await nodes.start(id);
    const admin = new Admin(nodes.connect("admin"));
    const topic = { name: TOPIC, partitions: 1, replicationFactor: 3 };
    unwrap((await nodes.within(admin.createTopics([topic])))?.get(topic));
    const endMs = nodes.world.clock.monotonic() + 40_000;
    const commit = async (group: string): Promise<void> => {
      for (let offset = 0; nodes.world.clock.monotonic() < endMs; offset++) {
        const next = { topic: TOPIC, partition: 0, offset };
        unwrap((await admin.alterGroupOffsets(group, [next])).get(next));
        await sleep(nodes.world.clock, 200);
        assert.is((await admin.listGroupOffsets(group))[0]?.offset, offset);
      }
    };
    assert.ok(
      await nodes.within(Promise.all([..."abcdefgh"].map((id) => commit(id.repeat(3)))), 120_000),
    );
    spread = nodes.details.filter((line) => /^Moved .* of coordinators/.test(line)).length;
  }
});

test.run();

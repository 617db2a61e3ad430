// Transactions over a partition, with the runtime of coordinators and the driver that has markers
// written.

import { nodeId, sleep } from "@odradek/base";
import { TRANSACTION_VERSION } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import type { WriteTxnMarkers } from "@odradek/protocol/messages/write_txn_markers";
import type { Refusal } from "@odradek/protocol/refusal";
import type { RequestDraft } from "@odradek/protocol/schema/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { BrokerLinks } from "../cluster/broker_links.ts";
import type { ShareStateClient } from "../coordinators/share_state.ts";
import { Coordinators } from "../coordinators/coordinators.ts";
import { OwnCoordinators } from "../coordinators/own_coordinators.ts";
import { clusterImage, partitionImage, type PartitionSketch, testUuid } from "../testing/images.ts";
import { openPartition, simulatedWorld } from "../testing/world.ts";
import type { AddPartitionsCommand, ProducerReply, TransactionRequest } from "./commands.ts";
import { TRANSACTIONS } from "./coordinator_kind.ts";

const test = suite("transactions/fold");

type Markers = RequestDraft<typeof WriteTxnMarkers>["markers"];

const ID = "tx";
const PRODUCER = { producerId: 7, epoch: 0 };

const IMAGE = {
  ...clusterImage({
    topics: [
      { name: TRANSACTIONS.topic.name, id: testUuid(1) },
      { name: "t", id: testUuid(2) },
    ],
  }),
  features: new Map([[TRANSACTION_VERSION, 2]]),
};

async function bench() {
  const world = simulatedWorld();
  const asked: Markers[number][] = [];
  const seen = { isAway: false, markersMs: 0 };
  const ask = (_: unknown, __: unknown, { body }: { readonly body: { markers: Markers } }) => {
    if (seen.isAway) return new Promise(() => undefined);
    asked.push(...body.markers);
    const markers = body.markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode: 0 })),
      })),
    }));
    return sleep(world.clock, seen.markersMs).then(() => ({ markers }));
  };
  const own = new OwnCoordinators({
    kinds: [TRANSACTIONS],
    config: () => configOf({}),
    clock: world.clock,
    links: { ask, close: () => undefined } as unknown as BrokerLinks,
    shareState: {} as ShareStateClient,
    transactions: { ask: async () => "NONE", isEnabled: () => true },
    warn: (message) => {
      throw new Error(message);
    },
  });
  own.metadataChanged(IMAGE);
  const topic = TRANSACTIONS.topic.name;
  const partition = await openPartition(world, { topic, topicId: testUuid(1) });
  const pass = (ms = 10) => world.clock.runUntil(world.clock.monotonic() + ms);
  const lead = async (sketch: PartitionSketch): Promise<void> => {
    partition.follow(partitionImage(sketch));
    own.roleChanged(partition);
    await pass();
  };
  await lead({});
  const transactions = new Coordinators(TRANSACTIONS, { service: own, image: () => IMAGE });
  const tell = async (command: TransactionRequest): Promise<string> => {
    try {
      const reply = await transactions.ask(ID, command);
      return (reply as Partial<ProducerReply>).type ?? "done";
    } catch (error) {
      return (error as Refusal).error;
    }
  };
  const shown = async (): Promise<string> => {
    const query = { type: "describeTransaction", transactionalId: ID } as const;
    const { transactionState, producerEpoch } = await transactions.query(ID, query);
    return `${transactionState} ${producerEpoch}`;
  };
  return { world, asked, seen, pass, lead, tell, shown };
}

type Bench = Awaited<ReturnType<typeof bench>>;

const INIT: TransactionRequest = {
  type: "initProducerId",
  transactionalId: ID,
  timeoutMs: 30_000,
  expected: undefined,
  freshProducerId: 7,
};
const ADD: AddPartitionsCommand = {
  type: "addPartitions",
  transactionalId: ID,
  ...PRODUCER,
  partitions: [{ topic: "t", partitions: [0] }],
  clientVersion: 2,
};
const COMMIT: TransactionRequest = {
  type: "endTransaction",
  transactionalId: ID,
  ...PRODUCER,
  isCommit: true,
  clientVersion: 2,
};

async function begin({ world, tell }: Bench): Promise<void> {
  for (const command of [INIT, ADD]) await world.settle(tell(command));
}

test("a transaction is committed, gets its markers, and is over", async () => {
  const all = await bench();
  const { world, asked, pass, tell, shown } = all;
  await begin(all);
  assert.is(await shown(), "Ongoing 0");
  const decidedMs = world.clock.now();
  assert.is(await world.settle(tell(COMMIT)), "producer");
  await pass();
  assert.is(await shown(), "CompleteCommit 1");
  assert.equal(asked, [
    {
      producerId: 7n,
      producerEpoch: 1,
      transactionResult: true,
      coordinatorEpoch: 0,
      transactionVersion: 2,
      timestamp: BigInt(decidedMs),
      topics: [{ name: "t", partitionIndexes: [0] }],
    },
  ]);
});

test("no marker is written before the replicas have the decision", async () => {
  const all = await bench();
  const { asked, pass, lead, tell, shown } = all;
  await begin(all);
  await lead({ replicas: [1, 2], isr: [1, 2] });
  let told = "waits";
  void tell(COMMIT).then((reply) => (told = reply));
  await pass(1000);
  assert.equal([told, await shown(), asked.length], ["waits", "Ongoing 0", 0]);
  await lead({ replicas: [1, 2], isr: [1] });
  await pass();
  assert.equal([told, await shown(), asked.length], ["producer", "CompleteCommit 1", 1]);
});

test("the next coordinator has the markers written that are missing", async () => {
  const all = await bench();
  const { world, asked, seen, pass, lead, tell, shown } = all;
  await begin(all);
  seen.isAway = true;
  assert.is(await world.settle(tell(COMMIT)), "producer");
  await pass();
  assert.is(await shown(), "PrepareCommit 1");
  await lead({ replicas: [1, 2], leader: nodeId(2), leaderEpoch: 1 });
  assert.is(await tell(ADD), "NOT_COORDINATOR");
  seen.isAway = false;
  await lead({ leaderEpoch: 2 });
  await pass();
  assert.equal(
    [await shown(), asked.map((one) => one.coordinatorEpoch)],
    ["CompleteCommit 1", [2]],
  );
});

test("a transaction that is open for too long is aborted", async () => {
  const all = await bench();
  const { asked, pass, shown } = all;
  await begin(all);
  await pass(29_000);
  assert.is(await shown(), "Ongoing 0");
  await pass(12_000);
  assert.equal([await shown(), asked[0]?.transactionResult], ["CompleteAbort 1", false]);
});

/** Commits a transaction whose markers take so long, and returns a timed call of the next one. */
async function afterCommit(markersMs: number) {
  const all = await bench();
  const { world, seen, tell } = all;
  await begin(all);
  seen.markersMs = markersMs;
  await world.settle(tell(COMMIT));
  const add = async (more: Partial<AddPartitionsCommand> = {}): Promise<string> => {
    const startMs = world.clock.monotonic();
    const reply = await tell({ ...ADD, epoch: 1, ...more });
    return `${reply} after ${Math.round((world.clock.monotonic() - startMs) / 10) * 10} ms`;
  };
  return { ...all, add };
}

test("the next transaction begins as soon as the markers are written", async () => {
  const { world, add, shown } = await afterCommit(40);
  const other = [{ topic: "t", partitions: [1] }];
  const adds = [add(), add({ epoch: 0 }), add({ partitions: other, wait: "decision" })];
  const replies = await world.settle(Promise.all(adds));
  assert.equal(replies, ["done after 40 ms", "PRODUCER_FENCED after 40 ms", "done after 40 ms"]);
  assert.is(await shown(), "Ongoing 1");
});

test("late markers delay each request of a producer, but those of a leader only once", async () => {
  const { world, add, pass, shown } = await afterCommit(1000);
  const timed = (more = {}) => world.settle(add(more));
  assert.is(await timed({ wait: "decision" }), "CONCURRENT_TRANSACTIONS after 100 ms");
  assert.is(await timed({ wait: "decision" }), "CONCURRENT_TRANSACTIONS after 0 ms");
  assert.is(await timed(), "CONCURRENT_TRANSACTIONS after 100 ms");
  await pass(2000);
  assert.is(await shown(), "CompleteCommit 1", "a rejected call is not decided later");
});

test("a transaction that waits for markers learns of a new coordinator", async () => {
  const { add, lead, pass, shown } = await afterCommit(40);
  const adding = add();
  await lead({ replicas: [1, 2], leader: nodeId(2), leaderEpoch: 1 });
  assert.is(await adding, "NOT_COORDINATOR after 0 ms");
  await lead({ leaderEpoch: 2 });
  await pass(200);
  assert.is(await shown(), "CompleteCommit 1");
});

test.run();

// Whom a coordinator asks for markers, how often, and when a transaction has ended for it.

import { Fault, type NodeId, nodeId as idOf } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { ClusterImage } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import type { WriteTxnMarkers } from "@odradek/protocol/messages/write_txn_markers";
import type { RequestDraft } from "@odradek/protocol/schema/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ReactorStopped } from "../../calls/reactor_stopped.ts";
import type { BrokerLinks } from "../../cluster/broker_links.ts";
import type { MarkerLeaders, OwnBroker } from "../../coordinators/driver.ts";
import type { EndCall } from "../../partitions/service.ts";
import { clusterImage, type PartitionSketch, testTopic } from "../../testing/images.ts";
import type { WriteMarkers } from "../effects.ts";
import { MarkerDriver } from "./marker_driver.ts";

const test = suite("transactions/markers/marker_driver");

type Body = RequestDraft<typeof WriteTxnMarkers>;
/** What a broker says of a partition. Undefined: the broker is away. */
type Says = (leader: number, partition: number) => ErrorName | undefined;

interface Asked {
  readonly leader: number;
  readonly atMs: number;
  /** The partitions, by producer. */
  readonly markers: readonly (readonly [producerId: number, ...partitions: number[]])[];
}

function bench(sketches: readonly PartitionSketch[], says: Says = () => "NONE", own?: OwnBroker) {
  const clock = new SimulatedClock();
  const asked: Asked[] = [];
  const lines: string[] = [];
  const bodies: Body[] = [];
  const image = clusterImage({ topics: [testTopic(...sketches)] });
  const seen = { image, says, answerMs: (_: number) => 1 };
  const ask = async (nodeId: NodeId, _: unknown, { body }: { readonly body: Body }) => {
    const leader = Number(nodeId);
    bodies.push(body);
    const markers = body.markers.map(
      ({ producerId, topics }) =>
        [Number(producerId), ...topics.flatMap((topic) => topic.partitionIndexes)] as const,
    );
    asked.push({ leader, atMs: clock.monotonic(), markers });
    await new Promise<void>((resolve) => clock.schedule(seen.answerMs(leader), resolve));
    const codeOf = (partitionIndex: number): number => {
      const error = seen.says(leader, partitionIndex);
      if (error === undefined) throw new Fault("network", "It is away");
      return errors[error].code;
    };
    return {
      markers: body.markers.map(({ producerId, topics }) => ({
        producerId,
        topics: topics.map(({ name, partitionIndexes }) => ({
          name,
          partitions: partitionIndexes.map((partitionIndex) => ({
            partitionIndex,
            errorCode: codeOf(partitionIndex),
          })),
        })),
      })),
    };
  };
  const driver = new MarkerDriver({
    config: () => configOf({}),
    image: (): ClusterImage => seen.image,
    clock,
    links: { ask, close: () => undefined } as unknown as BrokerLinks,
    ownBroker: own,
    warn: (message) => void lines.push(message),
  });
  const term = new AbortController();
  const ended: number[] = [];
  const endAll = (producerId: number, partitions: readonly number[]): void => {
    const effect = effectOf(producerId, partitions);
    void driver
      .carryOut(effect, { leaderEpoch: 9, signal: term.signal })
      .then((command) => void ended.push(command.producerId));
  };
  const end = (producerId: number, ...partitions: number[]) => endAll(producerId, partitions);
  const pass = (ms: number) => clock.runUntil(clock.monotonic() + ms);
  return { asked, lines, bodies, seen, term, ended, end, endAll, pass };
}

function effectOf(producerId: number, partitions: readonly number[]): WriteMarkers {
  const marker = { producerId, epoch: 4, isCommit: true, raisesEpoch: true };
  const transactionalId = `id-${producerId}`;
  return {
    type: "writeMarkers",
    transactionalId,
    ...marker,
    timestamp: 1000,
    partitions: [{ topic: "t", partitions }],
  };
}

const LED = (leader: number): PartitionSketch => ({ replicas: [1, 2, 3], leader });

test("MarkerDriver ends a transaction with very many partitions", async () => {
  const { ended, endAll, pass } = bench([LED(1)]);
  endAll(
    7,
    Array.from({ length: 300_000 }, (_, i) => i),
  );
  await pass(10);
  assert.equal(ended, [7]);
});

test("MarkerDriver asks the new leader while the old one leaves requests unanswered", async () => {
  const { seen, ended, end, pass } = bench([LED(1)]);
  seen.answerMs = (leader) => (leader === 1 ? 35_000 : 1);
  for (const producerId of [1, 2, 3, 4, 5, 6]) {
    end(producerId, 0);
    await pass(1);
  }
  await pass(2000);
  assert.equal(ended, []);
  seen.image = clusterImage({ topics: [testTopic(LED(2))] });
  await pass(1100);
  assert.equal(ended, [6]);
});

test("MarkerDriver asks each leader once for what comes up in a turn", async () => {
  const { asked, bodies, ended, end, pass } = bench([LED(1), LED(2), LED(1)]);
  end(7, 0, 1, 2);
  end(8, 0);
  await pass(10);
  assert.equal(
    asked.map(({ leader, markers }) => [leader, markers]),
    [
      [
        1,
        [
          [7, 0, 2],
          [8, 0],
        ],
      ],
      [2, [[7, 1]]],
    ],
  );
  assert.equal(ended.sort(), [7, 8]);
  const { topics: _, ...marker } = bodies[0]?.markers[0] ?? { topics: [] };
  const epochs = { producerEpoch: 4, coordinatorEpoch: 9, transactionVersion: 2 };
  assert.equal(marker, { producerId: 7n, transactionResult: true, timestamp: 1000n, ...epochs });
});

test("MarkerDriver takes partitions that are gone for done, and empty transactions", async () => {
  const { asked, ended, end, pass } = bench([LED(1)]);
  end(7, 5);
  end(8);
  await pass(10);
  assert.equal([asked, ended.sort()], [[], [7, 8]]);
});

test("MarkerDriver follows a partition to its next leader", async () => {
  const { asked, seen, ended, end, pass } = bench([LED(1)]);
  seen.says = (leader) => (leader === 3 ? "NONE" : "NOT_LEADER_OR_FOLLOWER");
  end(7, 0);
  await pass(100);
  assert.equal(ended, []);
  seen.image = clusterImage({ topics: [testTopic({ replicas: [1], leader: -1 })] });
  await pass(1000);
  const before = asked.length;
  await pass(5000);
  assert.is(asked.length, before, "no request is sent while there is no leader");
  seen.image = clusterImage({ topics: [testTopic(LED(3))] });
  await pass(1010);
  assert.equal([ended, asked.at(-1)?.leader], [[7], 3]);
});

test("MarkerDriver retries an absent broker once a second, and delays no other", async () => {
  const { asked, seen, ended, end, pass } = bench([LED(1), LED(2)]);
  seen.says = (leader) => (leader === 2 ? undefined : "NONE");
  end(7, 0, 1);
  await pass(10_000);
  for (let id = 100; id < 150; id++) {
    end(id, 0);
    end(id + 100, 1);
    await pass(20);
  }
  assert.is(ended.length, 50);
  const late = asked.filter(({ leader, atMs }) => leader === 2 && atMs > 5000);
  assert.ok(late.length >= 5 && late.length <= 7, `${late.length} attempts in 6 s`);
  seen.says = () => "NONE";
  await pass(1010);
  assert.is(ended.length, 101);
  assert.is(asked.at(-1)?.markers.length, 51, "one request ends all that have waited");
});

test("MarkerDriver tells once why a transaction has waited for some seconds", async () => {
  const { lines, seen, end, pass } = bench([LED(1), LED(2), LED(1)]);
  seen.says = (leader) => (leader === 2 ? undefined : "NOT_ENOUGH_REPLICAS");
  end(7, 0, 1, 2);
  await pass(3000);
  assert.equal(lines, []);
  await pass(60_000);
  assert.equal(lines.sort(), [
    "Cannot write the marker of transaction id-7 to t-0 yet: NOT_ENOUGH_REPLICAS; " +
      "2 partitions are waiting",
    "Cannot write the marker of transaction id-7 to t-1 yet: its leader, broker 2, " +
      "does not respond",
  ]);
});

test("MarkerDriver gathers markers while a broker has enough requests", async () => {
  const { asked, ended, end, pass } = bench([LED(1)]);
  for (let id = 0; id < 50; id++) {
    end(id, 0);
    await pass(0.01);
  }
  await pass(10);
  assert.equal([asked.length, asked.at(-1)?.markers.length, ended.length], [6, 45, 50]);
});

test("MarkerDriver goes on where a partition is past the transaction", async () => {
  const { ended, end, pass } = bench([LED(1)], () => "INVALID_PRODUCER_EPOCH");
  end(7, 0);
  await pass(10);
  assert.equal(ended, [7]);
});

test("MarkerDriver stops permanently when there is a later coordinator", async () => {
  const { asked, seen, ended, end, pass } = bench([LED(1), LED(2)]);
  seen.says = (leader) => (leader === 1 ? "TRANSACTION_COORDINATOR_FENCED" : "NOT_ENOUGH_REPLICAS");
  end(7, 0, 1);
  await pass(10_000);
  assert.equal([asked.length, ended], [2, []]);
});

test("MarkerDriver stops when the coordinator's term ends", async () => {
  const { asked, term, ended, end, pass } = bench([LED(1)], () => "NOT_ENOUGH_REPLICAS");
  end(7, 0);
  await pass(100);
  const before = asked.length;
  term.abort();
  await pass(10_000);
  assert.equal([before > 1, asked.length, ended], [true, before, []]);
});

test("MarkerDriver splits a backlog into requests of limited size", async () => {
  const partitions = Array.from({ length: 1000 }, (_, i) => i);
  const { asked, ended, endAll, pass } = bench(partitions.map(() => LED(1)));
  for (let producerId = 0; producerId < 21; producerId++) endAll(producerId, partitions);
  await pass(10);
  const sizes = asked.map(({ markers }) => markers.flat().length - markers.length);
  assert.equal(sizes, [20_000, 1000]);
  assert.is(ended.length, 21);
});

test("MarkerDriver calls its own broker without a request, and retries what fails", async () => {
  const called: (readonly EndCall[])[] = [];
  const leaders: MarkerLeaders = {
    partitions: {
      async endTransactions(calls) {
        if (called.push(calls) === 1) throw new ReactorStopped();
        const isLate = called.length === 2;
        return calls.map(({ partition, markers }) =>
          isLate && partition === 2
            ? { refused: "REQUEST_TIMED_OUT" }
            : { refusals: markers.map(() => undefined) },
        );
      },
    },
    groups: { endTransaction: () => Promise.reject(new Error("No group is involved")) },
  };
  const sketches = [1, 2, 1].map((leader) => ({ replicas: [1, 2], leader }));
  const own = { nodeId: idOf(1), leaders: () => leaders };
  const { asked, ended, end, pass, lines } = bench(sketches, undefined, own);
  end(7, 0, 1, 2);
  end(8, 0);
  await pass(1000);
  assert.equal([asked.map(({ leader }) => leader), ended, lines], [[2], [8, 7], []]);
  const shown = called.map((calls) =>
    calls.map(({ partition, markers }) => `${partition}: ${markers.map((one) => one.producerId)}`),
  );
  assert.equal(shown, [["0: 7,8", "2: 7"], ["0: 7,8", "2: 7"], ["2: 7"]]);
  const { type, transactionalId, partitions, ...marker } = effectOf(7, []);
  assert.equal(called[2]?.[0]?.markers, [{ ...marker, coordinatorEpoch: 9 }]);
});

test.run();

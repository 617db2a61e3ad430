// What the active controller does while a large decision is in progress.

import { nodeId } from "@odradek/base";
import { SLICE_STEPS_MAX } from "@odradek/base/async/slices";
import { runSteps } from "@odradek/base/steps";
import { type ClusterImage, topicNamed } from "@odradek/metadata";
import { brokerRecord, imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import type { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { decideBrokerHeartbeat } from "./decide/broker_heartbeat.ts";
import { BATCH_RECORDS_MAX, type SlicedDecision } from "./decide/decision.ts";
import { decideFenceBrokers } from "./decide/fence_broker.ts";
import { openParts } from "./quorum_parts.ts";
import { brokerHeartbeatEndpoint } from "./requests/broker_heartbeat.ts";
import { circumstances } from "./testing/circumstances.ts";
import { ReplicaWorld } from "./testing/replica_world.ts";

const test = suite("large decisions");

const HEARTBEAT = {
  brokerId: 7,
  brokerEpoch: 1n,
  currentMetadataOffset: 1000n,
  wantFence: false,
  wantShutDown: false,
  offlineLogDirs: [],
  cordonedLogDirs: null,
};

/** An active controller with the running broker 7. */
async function start() {
  const world = new ReplicaWorld([]);
  await world.format();
  const parts = await world.settle(openParts(world.parts().options, []));
  const { quorum, controller, fencing } = parts;
  await world.settle(quorum.start());
  await world.settle(controller.whenActive);
  const records = [brokerRecord({ id: 7, epoch: 1 })];
  await world.settle(controller.decide(() => ({ records, reply: undefined })));
  const { handle } = brokerHeartbeatEndpoint(controller, fencing, {
    authorize: () => true,
  } as never);
  const { signal } = new AbortController();
  const beat = async () => (await handle(HEARTBEAT, { signal } as never)) as { isFenced: boolean };
  return { world, beat, ...parts };
}

/** A decision that creates topic "slow" once `isOver` holds, or after 200 slices. */
function* slow(isOver: () => boolean): SlicedDecision<boolean> {
  for (let i = 0; i < 200 * SLICE_STEPS_MAX && !isOver(); i++) yield;
  return { records: topicRecords("slow", 1, [{ replicas: [7] }]), reply: isOver() };
}

test("a heartbeat gets its response during a decision, and the next decision waits", async () => {
  const { world, controller, beat } = await start();
  let hasResponse = false;
  const first = controller.decide(() => slow(() => hasResponse));
  const second = controller.decide((next) => ({ records: [], reply: next.topicIds.has("slow") }));
  void beat().then(() => (hasResponse = true));
  assert.equal(await world.settle(Promise.all([first, second])), [true, true]);
});

test("a heartbeat does not overtake the queued fencing of its broker", async () => {
  const { world, controller, fencing, quorum, beat } = await start();
  await world.settle(beat());
  const blocked = Promise.withResolvers<void>();
  void quorum.exclusively(() => blocked.promise);
  await world.clock.runUntil(world.clock.monotonic() + 20_000);
  assert.ok(fencing.isBeingFenced(nodeId(7)));
  const order: string[] = [];
  const response = beat().then(() => order.push("response"));
  await world.clock.runUntil(world.clock.monotonic() + 100);
  order.push("decisions");
  blocked.resolve();
  await world.settle(response);
  assert.equal(order, ["decisions", "response"]);
  assert.is(controller.image.brokers.get(nodeId(7))?.isFenced, false);
});

test("a heartbeat cancels a fencing that has not begun, and begins a new session", async () => {
  const { world, controller, quorum, beat } = await start();
  const records = topicRecords("t", 1, [{ replicas: [7] }]);
  await world.settle(controller.decide(() => ({ records, reply: undefined })));
  await world.settle(beat());
  const { topics } = controller.image;
  const blocked = Promise.withResolvers<void>();
  void quorum.exclusively(() => blocked.promise);
  await world.clock.runUntil(world.clock.monotonic() + 20_000);
  const response = beat();
  blocked.resolve();
  await world.settle(response);
  assert.ok(controller.image.topics === topics, "the partition has lost its leader");
  await world.clock.runUntil(world.clock.monotonic() + 20_000);
  assert.ok(controller.image.brokers.get(nodeId(7))?.isFenced);
});

test("queued fencings change a partition once, and elect none of their brokers", async () => {
  const { world, controller, fencing, quorum } = await start();
  const brokers = [8, 9].map((id) => brokerRecord({ id, epoch: 1 }));
  const records = [...brokers, ...topicRecords("t", 1, [{ replicas: [7, 8, 9] }])];
  await world.settle(controller.decide(() => ({ records, reply: undefined })));
  const partition = () => topicNamed(controller.image, "t")?.partitions[0];
  const epoch = partition()?.partitionEpoch ?? 0;
  for (const id of [7, 8]) fencing.heard({ id: nodeId(id), epoch: 1 }, new AbortController());
  const blocked = Promise.withResolvers<void>();
  void quorum.exclusively(() => blocked.promise);
  await world.clock.runUntil(world.clock.monotonic() + 20_000);
  blocked.resolve();
  await world.clock.runUntil(world.clock.monotonic() + 1000);
  assert.equal([partition()?.leader, partition()?.partitionEpoch], [9, epoch + 1]);
});

test("a new active controller makes the elections that an unfencing has lost", async () => {
  const { world, controller, quorum } = await start();
  const partitions = [7, 8].map((id) => ({ replicas: [7, 8], isr: [id], leader: -1 }));
  const records = topicRecords("t", 1, partitions);
  await world.settle(controller.decide(() => ({ records, reply: undefined })));
  controller.leads(quorum.epoch);
  await world.clock.runUntil(world.clock.monotonic() + 100);
  const leaders = topicNamed(controller.image, "t")?.partitions.map(({ leader }) => leader);
  assert.equal(leaders, [7, -1]);
});

test("a decision in progress is dropped with the leadership, as are the queued ones", async () => {
  const { world, controller, quorum } = await start();
  const { endOffset } = quorum;
  const decisions = [1, 2].map(() =>
    controller.decide(() => slow(() => false)).catch(({ error }: Refusal) => error),
  );
  controller.leads(undefined);
  assert.equal(await world.settle(Promise.all(decisions)), ["NOT_CONTROLLER", "NOT_CONTROLLER"]);
  assert.is(quorum.endOffset, endOffset);
});

test("a batch is appended before the next is encoded, and a failover drops the rest", async () => {
  const { world, controller, quorum } = await start();
  const { endOffset } = quorum;
  let appended = 0;
  const last = {
    get type() {
      appended = quorum.endOffset - endOffset;
      controller.leads(undefined);
      return "NoOpRecord" as const;
    },
  };
  const records = [...Array(BATCH_RECORDS_MAX).fill({ type: "NoOpRecord" }), last];
  const deciding = controller.decide(() => ({ records, reply: "committed" }));
  assert.is(await world.settle(deciding.catch(({ error }: Refusal) => error)), "NOT_CONTROLLER");
  assert.equal([appended, quorum.endOffset - endOffset], [BATCH_RECORDS_MAX, BATCH_RECORDS_MAX]);
});

function cluster(topics: number): ClusterImage {
  const partitions = Array.from({ length: 10 }, () => ({ replicas: [1, 2] }));
  return imageOf([
    ...[1, 2].map((id) => brokerRecord({ id, epoch: 1 })),
    brokerRecord({ id: 7, epoch: 1, isInControlledShutdown: true }),
    ...Array.from({ length: topics }, (_, i) => topicRecords(`t${i}`, i + 1, partitions)).flat(),
  ]);
}

test("steps grow with the partitions that a decision changes, and with no others", () => {
  const given = { ...circumstances(), sessions: { isMissed: () => true } };
  for (const topics of [20, 200]) {
    const image = cluster(topics);
    const fencing = [...decideFenceBrokers(image, [{ id: nodeId(1), epoch: 1 }], given)];
    assert.ok(fencing.length >= topics, `${fencing.length} steps for ${topics} topics`);
    const stopping = () =>
      decideBrokerHeartbeat(image, { ...HEARTBEAT, wantShutDown: true }, given);
    runSteps(stopping());
    assert.is([...stopping()].length, 0);
  }
});

test.run();

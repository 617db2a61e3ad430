// A batch must not overtake its producer's rejected first batch.

import { allowAll } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { Produce } from "@odradek/protocol/messages/produce";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { produceEndpoint } from "../../requests/produce.ts";
import { clusterImage, type ImageDraft, testUuid } from "../../testing/images.ts";
import { ownedPartitions } from "../../testing/owned.ts";
import { answerOf } from "../../testing/requests.ts";
import { appendTo, batchOf } from "../../testing/world.ts";
import { isRefused } from "../../calls/refused.ts";
import { RejectedFirstBatches } from "./first_batches.ts";
import { BYTES_PER_ITERATION, claimValidation } from "./validation_budget.ts";

const test = suite("partitions/batches/first_batches");

const ID = testUuid(1);
const topicWith = (partition: object): ImageDraft => ({
  topics: [{ name: "t", id: ID, partitions: [partition] }],
});
const sequenced = (baseSequence: number, producerId = 7) =>
  batchOf(["a"], { producerId, producerEpoch: 0, baseSequence });

/** A broker that has rejected sequence 0 with the metadata `before`, and now leads. */
async function afterRejection(before: ImageDraft, error: string) {
  const owned = ownedPartitions();
  let draft = before;
  const image = () => clusterImage(draft);
  const endpoint = produceEndpoint({ image, hooks: allowAll, partitions: owned.service });
  const send = async (sequence: number, producerId?: number) => {
    const partitionData = [{ index: 0, records: sequenced(sequence, producerId).bytes }];
    const body = { acks: 1, timeoutMs: 100, topicData: [{ topicId: ID, partitionData }] };
    const response = await owned.world.settle(answerOf(Produce, endpoint, { version: 13, body }));
    return errorName(response.responses[0]?.partitionResponses[0]?.errorCode ?? -1);
  };
  await owned.apply(draft);
  assert.is(await send(0), error);
  draft = topicWith({ leaderEpoch: 1, partitionEpoch: 1 });
  await owned.apply(draft);
  return { owned, send };
}

const FOLLOWER = topicWith({ replicas: [2, 1], leader: 2 });

for (const [state, before, error] of [
  ["does not know the topic", {}, "UNKNOWN_TOPIC_ID"],
  ["has no replica", topicWith({ replicas: [2], leader: 2 }), "NOT_LEADER_OR_FOLLOWER"],
  ["is a follower", FOLLOWER, "NOT_LEADER_OR_FOLLOWER"],
] as const) {
  test(`batches stay in order if the first arrives while the broker ${state}`, async () => {
    const { send } = await afterRejection(before, error);
    assert.is(await send(5, 8), "NONE", "another producer may start at any sequence");
    assert.equal([await send(1), await send(0), await send(1)], [error, "NONE", "NONE"]);
  });
}

test("a first batch that has reached the log through another leader delays nothing", async () => {
  const { owned, send } = await afterRejection(FOLLOWER, "NOT_LEADER_OR_FOLLOWER");
  await owned.world.settle(appendTo(owned.find(ID), sequenced(0), 1));
  assert.is(await send(1), "NONE");
});

test("only retriable errors are kept, and only for five seconds", () => {
  const rejected = new RejectedFirstBatches();
  const first = { topic: "t", partition: 0, batch: sequenced(0), nowMs: 0 };
  rejected.add(first, "MESSAGE_TOO_LARGE");
  assert.ok(rejected.isEmpty);
  rejected.add(first, "NOT_ENOUGH_REPLICAS");
  const next = { ...first, batch: sequenced(1) };
  assert.throws(() => rejected.check({ ...next, nowMs: 4999 }), /first batch of producer 7/);
  rejected.check({ ...next, nowMs: 5000 });
  assert.ok(rejected.isEmpty);
});

test("batches stay in order if the first is rejected after it has waited", async () => {
  const { service, world, apply } = ownedPartitions();
  const send = async (baseSequence: number) => {
    const producer = { producerId: 7, producerEpoch: 0, baseSequence };
    const call = {
      topicId: ID,
      partition: 0,
      batch: batchOf(["a".repeat(200_000)], producer).bytes,
    };
    void claimValidation(world.clock, BYTES_PER_ITERATION);
    const appending = service.append([{ ...call, acks: 1 }], { timeoutMs: 100 });
    assert.instance(appending, Promise);
    const [outcome = {}] = await world.settle(appending);
    return isRefused(outcome) ? outcome.refused : "NONE";
  };
  await apply(FOLLOWER);
  const error = await send(0);
  await apply(topicWith({ leaderEpoch: 1, partitionEpoch: 1 }));
  assert.equal([await send(1), await send(0), await send(1)], [error, "NONE", "NONE"]);
});

test.run();

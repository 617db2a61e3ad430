// The limit on producer states, from the Produce request to the log.

import { sleep } from "@odradek/base";
import { allowAll, NodeBounds } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { Produce } from "@odradek/protocol/messages/produce";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testUuid } from "../testing/images.ts";
import { ownedPartitions } from "../testing/owned.ts";
import { answerOf } from "../testing/requests.ts";
import { appendTo, batchOf } from "../testing/world.ts";
import { produceEndpoint } from "./produce.ts";
import { ProducerFloods } from "./producer_floods.ts";

const test = suite("requests/producer_floods");

const MAX = 400;
const TOPIC = { name: "events", id: testUuid(1), partitions: [{ replicas: [1] }] };

/** A broker on which the client "leak" has filled the limit, after "app" has written with id 0. */
async function flooded() {
  const node = NodeBounds.of();
  const owned = ownedPartitions({
    bounds: node,
    config: { "odradek.producer.states.max": `${MAX}` },
  });
  await owned.apply({ topics: [TOPIC] });
  const image = clusterImage({ topics: [TOPIC] });
  const lines: string[] = [];
  const endpoint = produceEndpoint({
    image: () => image,
    hooks: allowAll,
    partitions: owned.service,
    floods: new ProducerFloods({ node, met: (_, text) => void lines.push(text) }),
  });
  /** Returns the offset, or the error. */
  const send = async (clientId: string, producerId: number, baseSequence = 0) => {
    const records = batchOf(["x"], { producerId, producerEpoch: 0, baseSequence }).bytes;
    const topicData = [{ name: TOPIC.name, partitionData: [{ index: 0, records }] }];
    const body = { acks: 1, timeoutMs: 100, topicData };
    const answering = answerOf(Produce, endpoint, { version: 12, body, clientId });
    const result = (await owned.world.settle(answering)).responses[0]?.partitionResponses[0];
    return result?.errorCode === 0 ? Number(result.baseOffset) : errorName(result?.errorCode ?? -1);
  };
  await send("app", 0);
  for (let id = 1; id < MAX; id++) assert.is(await send(`leak-${id}`, id), id);
  const recount = () => owned.world.settle(sleep(owned.world.clock, 5001));
  return { owned, node, lines, send, recount };
}

test("a flooding client is rejected and named, and established producers go on", async () => {
  const { lines, send } = await flooded();
  assert.is(await send("leak-400", 400), "POLICY_VIOLATION");
  assert.is(await send("leak-400", 400, 1), "POLICY_VIOLATION");
  assert.match(lines[0] ?? "", 'User:ANONYMOUS with client id "leak-400"');
  assert.match(lines[0] ?? "", "odradek.producer.states.max (400) is reached");
  const ofKnown = [await send("leak-7", 7), await send("leak-7", 7, 1), await send("app", 0, 5)];
  assert.equal(ofKnown, [7, 400, "OUT_OF_ORDER_SEQUENCE_NUMBER"]);
  assert.equal([await send("leak-401", -1), await send("app", 1000)], [401, 402]);
});

test("appends that bypass the limit are counted, and expiration lifts it", async () => {
  const { owned, node, lines, send, recount } = await flooded();
  const replica = owned.find(TOPIC.id);
  for (let producerId = MAX; producerId < 1.25 * MAX; producerId++) {
    await appendTo(replica, batchOf(["x"], { producerId, producerEpoch: 0, baseSequence: 0 }), 1);
  }
  await recount();
  assert.equal([node.producerStates, await send("app", 1000)], [500, "POLICY_VIOLATION"]);
  assert.match(lines[0] ?? "", 'came from User:ANONYMOUS with client id "leak-*"');
  // The first check exempts the latest appends.
  for (let check = 0; check < 2; check++) replica.log.expireProducers(Number.NEGATIVE_INFINITY);
  await recount();
  assert.equal([node.producerStates, await send("leak-1", 1001)], [0, 500]);
});

test("rejected attempts do not make a client a flooding one", async () => {
  const { node, send } = await flooded();
  node.addProducerStates(0.25 * MAX);
  for (let id = 1000; id < 1010; id++) assert.is(await send("app", id), "POLICY_VIOLATION");
  node.addProducerStates(-0.25 * MAX);
  assert.is(await send("app", 1010), MAX);
});

test.run();

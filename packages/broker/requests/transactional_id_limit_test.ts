// The limit on transactional ids, from the InitProducerId request to the coordinator's state.

import type { NodeId } from "@odradek/base";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll } from "@odradek/network";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testUuid } from "../testing/images.ts";
import { answerOf } from "../testing/requests.ts";
import { TEST_TRANSACTION, TransactionBench } from "../testing/transaction_bench.ts";
import type { TransactionCommand } from "../transactions/commands.ts";
import { initProducerIdEndpoint } from "./init_producer_id.ts";

const test = suite("requests/transactional_id_limit");

const KEY = "odradek.transactional.ids.max";
const REJECTED = "POLICY_VIOLATION";

/** Broker 1 has 50 coordinators and a limit of 400. One of them has its share of 8 ids. */
async function flooded() {
  const bench = new TransactionBench();
  const ask = async (_: string, command: TransactionCommand) => {
    const [result, epoch] = bench.ask(command).split(":");
    if (epoch === undefined) throw new Refusal(result as ErrorName);
    return { type: "producer", producerId: Number(result), epoch: Number(epoch) };
  };
  const partitions = Array.from({ length: 100 }, (_, i) => ({ replicas: [1 + (i % 2)] }));
  const topics = [{ name: "__transaction_state", id: testUuid(1), partitions }];
  const image = clusterImage({ topics });
  const lines: string[] = [];
  const services = {
    nodeId: 1 as NodeId,
    heapBytes: 400 * 2048,
    image: () => image,
    config: configOf({}),
    hooks: allowAll,
    bounds: { met: (key: string, text: string) => void lines.push(`${key}: ${text}`) },
    transactions: { ask } as never,
    producerIds: {} as never,
    logger: {} as never,
  };
  const endpoint = initProducerIdEndpoint(services);
  /** Returns the epoch, or the error. */
  const init = async (clientId: string, transactionalId = clientId) => {
    const request = { version: 5, clientId, body: { transactionalId, transactionTimeoutMs: 100 } };
    const { errorCode, producerEpoch } = await answerOf(InitProducerId, endpoint, request);
    return errorCode === 0 ? producerEpoch : errorName(errorCode);
  };
  await init("app", TEST_TRANSACTION);
  for (let i = 1; i < 8; i++) assert.is(await init(`leak-${i}`), 0);
  return { bench, services, lines, init };
}

test("a flooding client is rejected and named, and others have a reserve", async () => {
  const { lines, init } = await flooded();
  assert.is(await init("leak-8"), REJECTED);
  const client = 'User:ANONYMOUS with client id "leak-8"';
  assert.match(lines[0] ?? "", `${KEY}: Rejected a new transactional id of ${client}`);
  assert.match(lines[0] ?? "", `${KEY} (400) is reached`);
  assert.equal([await init("x"), await init("y"), await init("z")], [0, 0, REJECTED]);
  assert.match(lines[1] ?? "", 'came from User:ANONYMOUS with client id "leak-*"');
});

test("known ids keep working beyond the limit, also after a failover", async () => {
  const { bench, services, init } = await flooded();
  services.config = configOf({ [KEY]: "1" });
  bench.restart();
  assert.equal([await init("x"), await init("app", TEST_TRANSACTION)], [REJECTED, 1]);
  const producer = { producerId: 7, epoch: 1 };
  assert.equal([bench.add(producer), bench.end(producer, true)], ["done", "7:2"]);
});

test("a long id counts by its length, also after a failover", async () => {
  const { bench, services, init } = await flooded();
  services.config = configOf({ [KEY]: "4000" });
  assert.is(await init("long", "x".repeat(19_000)), 0);
  assert.is(await init("long"), REJECTED, "the reserve is for other clients");
  assert.is(await init("other", "y".repeat(5000)), 0);
  assert.is(await init("short"), REJECTED);
  bench.restart();
  assert.is(await init("short"), REJECTED);
  bench.pass(1001);
  bench.chores();
  assert.is(bench.state.weight, 0);
});

test("expiration lifts the limit", async () => {
  const { bench, init } = await flooded();
  assert.is(await init("leak-8"), REJECTED);
  bench.pass(1001);
  bench.chores();
  assert.is(await init("leak-8"), 0);
});

test.run();

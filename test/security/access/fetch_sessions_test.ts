// Authorization of what outlives one request: fetch sessions and parked fetches.

import { uuidOf } from "@odradek/metadata/testing/image_of";
import { Fetch } from "@odradek/protocol/messages/fetch";
import type { RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ChangingNode } from "./changing_node.ts";
import { type Client, errorsIn } from "./client.ts";

const test = suite("access of fetch sessions");

type Body = RequestDraft<typeof Fetch>;

const TOPIC_ID = uuidOf(101);
const READ = "Allow User:bob Read Topic orders";
const DENIED = "TOPIC_AUTHORIZATION_FAILED";
const [BY_NAME, BY_ID] = [12, 17];
const PARTITIONS = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
const FULL = {
  maxWaitMs: 0,
  minBytes: 1,
  topics: [{ topic: "orders", topicId: TOPIC_ID, partitions: PARTITIONS }],
} satisfies Body;

/** The errors of a response, and "records" if it has any. */
function outcomeOf(response: Response<typeof Fetch>): string {
  const partitions = response.responses.flatMap((topic) => topic.partitions);
  const hasRecords = partitions.some(({ records }) => (records?.length ?? 0) > 0);
  return [...errorsIn(response), ...(hasRecords ? ["records"] : [])].join();
}

/** Opens a session. Returns a function that makes its next request, which names no partition. */
async function openSession(client: Client, version: number): Promise<() => Body> {
  const open = async () =>
    (await client.ask(Fetch, version, { ...FULL, sessionEpoch: 0 })).sessionId;
  // The first request creates no session if the connection is about to move.
  const sessionId = (await open()) || (await open());
  assert.is.not(sessionId, 0);
  let epoch = 1;
  return () => ({ ...FULL, topics: [], sessionId, sessionEpoch: epoch++ });
}

function each(name: string, run: (node: ChangingNode, version: number) => Promise<void>): void {
  // Only with one reactor does a session skip idle partitions.
  for (const reactors of [1, 3]) {
    for (const version of [BY_NAME, BY_ID]) {
      test(`${name} (version ${version}, ${reactors} reactors)`, async () => {
        const node = await ChangingNode.start(reactors);
        await run(node, version);
        await node.house.stop();
      });
    }
  }
}

each("a session that is older than its topic needs Read on it", async (node, version) => {
  await node.grant("Allow User:bob Write Topic orders");
  const bob = await node.connect("bob");
  const next = await openSession(bob, version);
  await node.createTopic("orders", TOPIC_ID);
  await node.produce("orders");
  assert.is(outcomeOf(await bob.ask(Fetch, version, next())), DENIED);
  await node.grant(READ);
  assert.is(outcomeOf(await bob.ask(Fetch, version, next())), "records");
});

each("a session follows the ACLs wherever its client is", async (node, version) => {
  await node.createTopic("orders", TOPIC_ID);
  await node.grant(READ);
  let bob = await node.connect("bob");
  const next = await openSession(bob, version);
  const fetch = async () => outcomeOf(await bob.ask(Fetch, version, next()));
  const changes = [
    () => node.move(bob),
    () => bob.authenticate("bob"),
    async () => (bob = await node.connect("bob")),
  ];
  for (const change of changes) {
    for (let i = 0; i < 2; i++) assert.is(await fetch(), "");
    await node.revoke(READ);
    await change();
    assert.is(await fetch(), DENIED);
    await node.grant(READ);
  }
  await node.revoke(READ);
  await node.createTopic("orders", uuidOf(102));
  await node.produce("orders");
  assert.is(await fetch(), DENIED, "it does not reveal that the topic was recreated");
});

each(
  "a parked fetch returns nothing that is produced after a revocation",
  async (node, version) => {
    await node.createTopic("orders", TOPIC_ID);
    await node.grant(READ);
    const next = await openSession(await node.connect("bob"), version);
    const parked = [];
    for (const body of [FULL, { ...FULL, sessionEpoch: 0 }, next()]) {
      const bob = await node.connect("bob");
      parked.push(bob.send(Fetch, version, { ...body, maxWaitMs: 20_000 }));
    }
    await node.house.pass(500);
    await node.revoke(READ);
    await node.produce("orders");
    const responses = await node.house.within(30_000, Promise.all(parked));
    assert.equal(responses.map(outcomeOf), [DENIED, DENIED, DENIED]);
  },
);

each("only the client that created a session can use or close it", async (node, version) => {
  await node.createTopic("orders", TOPIC_ID);
  await node.grant(READ);
  const bob = await node.connect("bob");
  const request = (await openSession(bob, version))();
  for (const other of [await node.connect("alice"), await node.connect("bob", "10.0.0.10")]) {
    assert.is(outcomeOf(await other.ask(Fetch, version, request)), "FETCH_SESSION_ID_NOT_FOUND");
    await other.ask(Fetch, version, { ...request, sessionEpoch: -1 });
  }
  assert.is(outcomeOf(await bob.ask(Fetch, version, request)), "");
});

each("a replica id needs ClusterAction, in a session too", async (node, version) => {
  await node.createTopic("orders", TOPIC_ID);
  await node.grant(READ);
  const bob = await node.connect("bob");
  const replica = version === BY_NAME ? { replicaId: 2 } : { replicaState: { replicaId: 2 } };
  const next = await openSession(bob, version);
  assert.is(outcomeOf(await bob.ask(Fetch, version, { ...next(), ...replica })), DENIED);
  const response = await bob.ask(Fetch, version, { ...FULL, ...replica, sessionEpoch: 0 });
  assert.is(outcomeOf(response), DENIED);
  assert.is(response.sessionId, 0, "a follower's session could evict those of consumers");
});

test.run();

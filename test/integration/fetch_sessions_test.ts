// The fetch sessions of a real node with several reactors: consumers of one partition all come to
// the reactor that owns it, and may have every slot of the node.
// Runs in test:full.

import { type Socket, systemClock } from "@odradek/base";
import { Admin, connect, unwrap } from "@odradek/client";
import { Peer, tcpTransport } from "@odradek/network";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster, type TestCluster } from "../harness/cluster.ts";

const SLOTS = 3;
/** Fetches by name: the last version. */
const VERSION = 12;
const TIMEOUT_MS = 60_000;

const test = suite<{ node: TestCluster }>("fetch sessions of a node");

test.before(async (house) => {
  house.node = await startCluster({
    nodes: 1,
    config: ["odradek.reactors=3", `max.incremental.fetch.session.cache.slots=${SLOTS}`],
  });
});

test.after(({ node }) => node[Symbol.asyncDispose]());

/** Asks for a new session, as a consumer does that has none. Returns its id; 0: there is none. */
async function askForSession(peer: Peer): Promise<number> {
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
  const body = {
    maxWaitMs: 0,
    minBytes: 0,
    sessionId: 0,
    sessionEpoch: 0,
    topics: [{ topic: "t", partitions }],
  };
  const answer = await peer.ask(Fetch, { version: VERSION, body }, { timeoutMs: TIMEOUT_MS });
  assert.is(answer.errorCode, 0);
  return answer.sessionId;
}

test("consumers of one partition get all slots of the node", async ({ node }) => {
  const cluster = connect(node.addresses);
  const topic = { name: "t", partitions: 1 };
  unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
  const transport = tcpTransport();
  const peers: Peer[] = [];
  const ids: number[] = [];
  for (let i = 0; i <= SLOTS; i++) {
    const socket: Socket = await transport.connect({ host: "127.0.0.1", port: node.portOf(1) });
    const peer = new Peer(socket, { clock: systemClock, clientId: "test" });
    peers.push(peer);
    // The first fetch makes none if the connection moves to the partition's reactor.
    ids.push((await askForSession(peer)) || (await askForSession(peer)));
  }
  assert.is(new Set(ids.slice(0, SLOTS)).size, SLOTS);
  assert.equal(
    ids.map((id) => id > 0),
    [true, true, true, false],
  );
  for (const peer of peers) peer.close();
  cluster.close();
});

test.run();

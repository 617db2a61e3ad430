// Connections go from reactor to reactor while their clients send, and the clients notice nothing:
// the listeners of three reactors on one thread, over TCP and over a simulated network.

import {
  type Address,
  seededRandom,
  type Socket,
  systemClock,
  type Transport,
} from "@odradek/base";
import { duplicate } from "@odradek/native/sockets/duplicate";
import {
  Admission,
  allowAll,
  Dispatch,
  type Endpoint,
  endpoint,
  Listener,
  type MovedConnection,
  NodeBounds,
  type OfferedLogins,
  Peer,
  SASL_ENDPOINTS,
  tcpTransport,
  ThreadBounds,
  ThreadCounters,
} from "@odradek/network";
import { Pile } from "@odradek/network/testing/echo";
import { plainExchange } from "@odradek/network/security/sasl/server/plain";
import { SimulatedNetwork } from "@odradek/network/testing/simulated_network";
import { SaslAuthenticate } from "@odradek/protocol/messages/sasl_authenticate";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("reactors/relocation");
const opened: Listener[] = [];
test.after.each(async () => {
  for (const listener of opened.splice(0)) {
    listener.destroy();
    await listener.close();
  }
});

const logger = pino({ level: "silent" });
const HERE: Address = { host: "127.0.0.1", port: 0 };
const REACTORS = 3;
const OPEN = {
  connectionsMax: 1000,
  listenerConnectionsMax: 1000,
  fromAddressMax: () => 1000,
  perSecondMax: 1e6,
  listenerPerSecondMax: 1e6,
};

/** Each request names the reactor that it concerns in its first letter. */
function echo(reactor: number, served: string[]): Endpoint {
  return endpoint(Pile, {
    overlaps: true,
    handle: async ({ text, hold }, { connection, receivedAtMs }) => {
      served.push(`${reactor} ${connection.id} ${connection.software?.name}`);
      connection.software ??= { name: "tester", version: "1" };
      connection.affinity?.count(Number(text[0]), receivedAtMs);
      for (let i = 0; i < hold; i++) await new Promise((resolve) => setImmediate(resolve));
      return { text, errorCode: 0 };
    },
    refuse: (_, { code }) => ({ text: "", errorCode: code }),
  });
}

interface Bench {
  readonly node: NodeBounds;
  readonly counters: readonly ThreadCounters[];
  /** The reactor that served each request, the connection's id there, and its software. */
  readonly served: readonly string[];
  readonly moves: readonly MovedConnection[];
  /** Only the first one accepts. */
  readonly listeners: readonly Listener[];
  connect(): Promise<Peer>;
  /** Those of the clients. */
  readonly sockets: readonly Socket[];
}

async function bench(transports: readonly Transport[], login?: OfferedLogins): Promise<Bench> {
  const node = NodeBounds.of();
  const served: string[] = [];
  const sockets: Socket[] = [];
  const moves: MovedConnection[] = [];
  const counters = transports.map(() => new ThreadCounters());
  const listeners = transports.map((_, thread): Listener => {
    const bounds = new ThreadBounds(systemClock, logger, node);
    const terms = { clock: systemClock, limits: () => OPEN, waitingMax: 1, threads: REACTORS };
    return new Listener({
      name: "PLAINTEXT",
      securityProtocol: "PLAINTEXT",
      login,
      dispatch: new Dispatch({
        endpoints: [echo(thread, served), ...SASL_ENDPOINTS],
        hooks: allowAll,
        logger,
        fatal: (bug) => {
          throw bug;
        },
        counters: counters[thread],
      }),
      limits: { requestBytesMax: 1_000_000 },
      idleMsMax: 600_000,
      clock: systemClock,
      logger,
      shared: {
        bounds,
        admission: new Admission({ bounds, ...terms }),
        index: 0,
        isInternal: false,
        relocation: {
          thread,
          threads: REACTORS,
          terms: { window: 4, stayMsMin: 0 },
          move: (connection) => {
            moves.push(connection);
            const moved = structuredClone(connection);
            setImmediate(() => {
              const socket = transports[moved.thread]?.takeOver?.(moved.handle);
              if (socket !== undefined) listeners[moved.thread]?.resume(socket, moved);
            });
          },
        },
      },
    });
  });
  opened.push(...listeners);
  const [transport] = transports as [Transport];
  const address = await (listeners[0] as Listener).listen(transport, HERE);
  return {
    ...{ node, counters, served, moves, listeners, sockets },
    async connect() {
      const socket = await transport.connect(address);
      sockets.push(socket);
      return new Peer(socket, { clock: systemClock, clientId: "test" });
    },
  };
}

const overTcp = (login?: OfferedLogins): Promise<Bench> =>
  bench(
    Array.from({ length: REACTORS }, () => tcpTransport(undefined, duplicate)),
    login,
  );

function overMemory(): Promise<Bench> {
  const network = new SimulatedNetwork({ clock: systemClock, random: seededRandom(3) });
  return bench(Array.from({ length: REACTORS }, () => network.transport("node")));
}

const ask = (peer: Peer, text: string, hold = 0) =>
  peer.ask(Pile, { version: 0, body: { text, hold } }, { timeoutMs: 20_000 });

for (const [name, start] of [
  ["TCP", overTcp],
  ["a simulated network", overMemory],
] as const) {
  test(`Connections move over ${name}, and each request is answered once, in order`, async () => {
    const { node, counters, served, moves, connect } = await start();
    const random = seededRandom(7);
    const peers = await Promise.all([connect(), connect(), connect()]);
    const counts = await Promise.all(
      peers.map(async (peer) => {
        const answered: string[] = [];
        const sent: string[] = [];
        for (let round = 0; round < 60; round++) {
          const size = random.below(10) === 0 ? 30_000 : 10;
          const asked = Array.from({ length: 1 + random.below(12) }, (_, i) => {
            const text = `${round % REACTORS} ${round} ${i} ${"x".repeat(size)}`;
            sent.push(text);
            return ask(peer, text, random.below(3)).then((answer) => answered.push(answer.text));
          });
          // Some rounds begin before the last one has ended: there is no quiet moment.
          if (random.below(4) === 0) await Promise.all(asked);
          else await asked[0];
        }
        while (answered.length < sent.length) await new Promise((done) => setImmediate(done));
        assert.equal(answered, sent);
        return sent.length;
      }),
    );
    assert.is(
      served.length,
      counts.reduce((sum, count) => sum + count),
    );
    assert.ok(moves.length > 30, `${moves.length} moves`);
    // In memory each write is read for itself.
    const haveReadMore = moves.some(({ received }) => received.length > 0);
    assert.ok(haveReadMore || start === overMemory);
    // A connection is the same one everywhere, and is counted once.
    assert.equal(new Set(served.map((one) => one.split(" ")[1])), new Set(["1", "4", "7"]));
    assert.is(served.filter((one) => one.endsWith("undefined")).length, 3);
    assert.is(node.connections, 3);
    assert.is(node.connectionsFrom(moves[0]?.facts.clientAddress ?? ""), 3);
    const open = counters.map((one) => one.openCount(0));
    assert.ok(open.every((count) => count >= 0));
    assert.is(
      open.reduce((sum, count) => sum + count),
      3,
    );
    assert.is(
      counters.reduce((sum, one) => sum + one.openedCount(0), 0),
      3,
    );
    for (const peer of peers) peer.close();
    while (node.connections > 0) await new Promise((done) => setImmediate(done));
    assert.is(node.heldBytes, 0);
    assert.equal(
      counters.map((one) => one.openCount(0)),
      [0, 0, 0],
    );
  });
}

test("A connection leaves when its client has read what it was sent before", async () => {
  const { node, moves, connect, sockets } = await overTcp();
  const peer = await connect();
  sockets[0]?.pause();
  const asked: Promise<unknown>[] = [];
  // Until the system takes no more for the client.
  while (node.pools.unread.usedBytes === 0) {
    asked.push(ask(peer, `0 ${"x".repeat(30_000)}`));
    await new Promise((done) => setImmediate(done));
  }
  for (let i = 0; i < 8; i++) asked.push(ask(peer, `1 ${i}`));
  for (let i = 0; i < 50; i++) await new Promise((done) => setImmediate(done));
  assert.is(moves.length, 0);
  sockets[0]?.resume();
  await Promise.all(asked);
  assert.is((await ask(peer, "1 there")).text, "1 there");
  assert.is(moves.length, 1);
  peer.close();
});

test("A connection stays where its transport cannot hand it over", async () => {
  const { moves, connect } = await bench([tcpTransport(), tcpTransport()]);
  const peer = await connect();
  for (let i = 0; i < 20; i++) assert.is((await ask(peer, `1 ${i}`)).text, `1 ${i}`);
  assert.equal(moves, []);
  peer.close();
});

test("A connection takes its login along, and the time when that ends", async () => {
  const begin = () => plainExchange(new Map([["alice", "al"]]));
  const mechanisms = new Map([["PLAIN", { begin, sessionMsMax: 1000 }]]);
  const { moves, connect } = await overTcp({ mechanisms, failureDelayMs: 0, clock: systemClock });
  const peer = await connect();
  const timeoutMs = 20_000;
  const hello = { version: 1, body: { mechanism: "PLAIN" } };
  await peer.ask(SaslHandshake, hello, { timeoutMs });
  const token = { version: 1, body: { authBytes: Buffer.from("\0alice\0al") } };
  assert.is((await peer.ask(SaslAuthenticate, token, { timeoutMs })).errorCode, 0);
  for (let i = 0; i < 8; i++) assert.is((await ask(peer, `1 ${i}`)).text, `1 ${i}`);
  assert.equal(
    moves.map(({ facts }) => facts.principal),
    [{ type: "User", name: "alice" }],
  );
  while (peer.isOpen) await ask(peer, "1 more").catch(() => undefined);
  assert.is(moves.length, 1);
});

test("A connection that comes to a listener which has closed is answered, and ends", async () => {
  const { listeners, connect } = await overTcp();
  const peer = await connect();
  await listeners[1]?.close();
  const asked = Array.from({ length: 4 }, (_, i) => ask(peer, `1 ${i}`));
  assert.is((await Promise.all(asked)).length, 4);
  while (peer.isOpen) await new Promise((done) => setImmediate(done));
});

test.run();

// Connections between brokers: how many there are, and what happens when one ends.

import { Fault, nodeId, type Socket, type Transport } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import {
  allowAll,
  apiVersionsEndpoint,
  Dispatch,
  Listener,
  localSockets,
  type Logger,
} from "@odradek/network";
import { Echo, Echoes, Pile } from "@odradek/network/testing/echo";
import { socketPair } from "@odradek/network/testing/memory_sockets";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ConnectedBrokers } from "./broker_links.ts";
import { clusterImage } from "../testing/images.ts";

const test = suite("broker links");

/** Each broker listens on a port of its own, and says what it is asked. */
function bench(ports: ReadonlyMap<number, number>) {
  const clock = new SimulatedClock();
  const echoes = new Echoes();
  const logger = {} as Logger;
  const features = { supported: new Map(), finalized: new Map(), epoch: -1 };
  const endpoints = [
    ...echoes.endpoints,
    apiVersionsEndpoint(
      () => echoes.endpoints,
      () => features,
    ),
  ];
  const hooks = allowAll;
  const dispatch = new Dispatch({ endpoints, hooks, logger, fatal: assert.unreachable });
  const rest = { limits: { requestBytesMax: 10_000 }, idleMsMax: 600_000, clock, logger };
  const listener = new Listener({
    name: "INSIDE",
    securityProtocol: "PLAINTEXT",
    dispatch,
    ...rest,
  });
  const connected: number[] = [];
  const sockets: Socket[] = [];
  const transport: Pick<Transport, "connect"> = {
    connect: ({ port }) => {
      connected.push(port);
      if (port === 0) return Promise.reject(new Fault("network", "refused"));
      const [near, far] = socketPair();
      listener.accept(far);
      sockets.push(far);
      return Promise.resolve(near);
    },
  };
  const links = new ConnectedBrokers({
    nodeId: nodeId(1),
    listener: "INSIDE",
    broker: (id) => {
      const port = ports.get(id);
      const endpoint = (name: string, at: number) => ({
        name,
        host: "there",
        port: at,
        securityProtocol: 0,
      });
      if (port === undefined) return undefined;
      return { endpoints: [endpoint("OUTSIDE", 1), endpoint("INSIDE", port)] };
    },
    clock,
    transport,
    connectSelf: () => {
      const [near, far] = localSockets();
      listener.accept(far);
      return near;
    },
  });
  const ask = (to: number, text: string, hold = 0) => {
    const request = { version: 2, body: { text, hold }, timeoutMs: 1000 };
    return clock.runFor(links.ask(nodeId(to), Echo, request));
  };
  return { clock, echoes, connected, sockets, links, ask };
}

const faultOf = (asked: Promise<unknown>): Promise<unknown> =>
  asked.then(
    () => "answered",
    (error: unknown) => (error instanceof Fault ? error.kind : error),
  );

test("ConnectedBrokers.ask makes one connection for each broker and API", async () => {
  const { connected, ask, links, clock } = bench(
    new Map([
      [2, 9002],
      [3, 9003],
    ]),
  );
  const both = await Promise.all([ask(2, "a"), ask(2, "b"), ask(3, "c")]);
  assert.equal(
    both.map(({ text }) => text),
    ["a", "b", "c"],
  );
  await ask(2, "d");
  assert.equal(connected, [9002, 9003]);
  const request = { version: 0, body: { text: "e", hold: 0 }, timeoutMs: 1000 };
  await clock.runFor(links.ask(nodeId(2), Pile, request));
  assert.equal(connected, [9002, 9003, 9002]);
});

test("ConnectedBrokers.ask reaches its own broker without the network", async () => {
  const { connected, ask, links } = bench(new Map([[1, 9001]]));
  assert.is((await ask(1, "a")).text, "a");
  const waiting = faultOf(ask(1, "held", 1));
  await Promise.resolve();
  links.close();
  assert.is(await waiting, "network");
  assert.is(await faultOf(ask(1, "late")), "network");
  assert.equal(connected, []);
});

test("ConnectedBrokers.ask connects anew to where the broker listens now", async () => {
  const ports = new Map([[2, 9002]]);
  const { connected, ask, sockets } = bench(ports);
  await ask(2, "a");
  ports.set(2, 9992);
  sockets[0]?.destroy();
  await Promise.resolve();
  assert.is((await ask(2, "b")).text, "b");
  assert.equal(connected, [9002, 9992]);
});

test("ConnectedBrokers.ask fails without a broker, and retries on the next call", async () => {
  const ports = new Map([[2, 0]]);
  const { connected, ask } = bench(ports);
  const both = [faultOf(ask(2, "a")), faultOf(ask(2, "b"))];
  assert.equal(await Promise.all(both), ["network", "network"]);
  assert.equal(connected, [0]);
  assert.is(await faultOf(ask(7, "unknown broker")), "network");
  ports.set(2, 9002);
  assert.is((await ask(2, "c")).text, "c");
  assert.is(await faultOf(ask(2, "held", 1)), "network");
  assert.is((await ask(2, "d")).text, "d");
});

test("ConnectedBrokers.ask takes an answer that took as long as it may", async () => {
  const { clock, echoes, ask, connected } = bench(new Map([[2, 9002]]));
  clock.schedule(1001, () => echoes.held.get(1)?.());
  assert.is((await ask(2, "held", 1)).text, "held");
  await ask(2, "a");
  assert.equal(connected, [9002]);
});

test("ConnectedBrokers.close ends what waits, and connects no more", async () => {
  const { connected, ask, links } = bench(new Map([[2, 9002]]));
  await ask(2, "a");
  const waiting = faultOf(ask(2, "held", 1));
  await Promise.resolve();
  links.close();
  assert.is(await waiting, "network");
  assert.is(await faultOf(ask(2, "late")), "network");
  assert.equal(connected, [9002]);
});

test("requests to a broker end when it is fenced, and those to others go on", async () => {
  const { clock, links, ask } = bench(new Map([2, 3].map((id) => [id, 9000 + id])));
  const outcomes = new Map<number, unknown>();
  for (const id of [2, 3]) {
    await ask(id, "connects");
    const request = { version: 2, body: { text: "held", hold: 1 }, timeoutMs: 30_000 };
    void faultOf(links.ask(nodeId(id), Echo, request)).then((one) => outcomes.set(id, one));
  }
  await clock.runUntil(clock.monotonic() + 100);
  links.follow(clusterImage({ brokers: [{ id: 2, isFenced: true }, { id: 3 }] }));
  await clock.runUntil(clock.monotonic() + 100);
  assert.equal([...outcomes], [[2, "network"]]);
  links.close();
});

test.run();

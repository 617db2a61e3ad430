// How a broker reaches itself: under its own identity, and only while it listens.

import { Fault } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import {
  allowAll,
  type ConnectionFacts,
  Dispatch,
  type Endpoint,
  type Logger,
  Peer,
  THIS_BROKER,
} from "@odradek/network";
import { Echo, Echoes } from "@odradek/network/testing/echo";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SelfConnections } from "./self_connections.ts";

const test = suite("reactors/self_connections");

function bench() {
  const clock = new SimulatedClock();
  const logger = {} as Logger;
  const { node } = readNodeConfig({ environment: {}, overrides: [] });
  const senders: ConnectionFacts[] = [];
  const endpoints = new Echoes().endpoints.map((one): Endpoint => {
    const handle: Endpoint["handle"] = (request, context) => {
      senders.push(context.connection);
      return one.handle(request, context);
    };
    return { ...one, handle };
  });
  const fatal = assert.unreachable;
  const dispatch = new Dispatch({ endpoints, hooks: allowAll, logger, fatal });
  const self = new SelfConnections({ node, dispatch, clock, logger });
  const ask = async (text: string) => {
    const peer = new Peer(self.connect(), { clock, clientId: "broker-1" });
    const request = { version: 2, body: { text, hold: 0 } };
    return (await clock.runFor(peer.ask(Echo, request, { timeoutMs: 1000 }))).text;
  };
  return { self, senders, ask };
}

const faultOf = (asked: Promise<unknown>): Promise<unknown> =>
  asked.then(
    () => "answered",
    (error: unknown) => (error instanceof Fault ? error.kind : error),
  );

test("SelfConnections.connect makes the broker the sender of its requests", async () => {
  const { self, senders, ask } = bench();
  self.open();
  assert.is(await ask("who am I?"), "who am I?");
  const [sender] = senders;
  assert.is(sender?.principal, THIS_BROKER);
  assert.equal([sender?.login, sender?.listener], [undefined, "PLAINTEXT"]);
});

test("SelfConnections.connect finds no listener before the broker listens, and after", async () => {
  const { self, ask } = bench();
  assert.is(await faultOf(ask("early")), "network");
  self.open();
  assert.is(await ask("now"), "now");
  await self.close();
  assert.is(await faultOf(ask("late")), "network");
});

test.run();

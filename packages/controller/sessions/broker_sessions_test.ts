// When a session of a broker ends: by time, or early where nobody is there any more.

import { nodeId } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BrokerSessions, type RegisteredBroker, type SessionKey } from "./broker_sessions.ts";

const test = suite("broker sessions");

const LIMITS = { sessionMs: 9000, isEarly: true };

function key(id: number): SessionKey {
  return { id: nodeId(id), epoch: id * 10 };
}

function brokers(...ids: number[]): RegisteredBroker[] {
  return ids.map((id) => ({ ...key(id), isFenced: false }));
}

/** Heard at 0, each on a connection of its own number. */
function heard(...ids: number[]): BrokerSessions {
  const sessions = new BrokerSessions(LIMITS);
  for (const id of ids) sessions.heard(key(id), { connection: id, nowMs: 0 });
  return sessions;
}

test("BrokerSessions.expired tells who was not heard for a whole session", () => {
  const sessions = heard(1, 2);
  sessions.heard(key(2), { connection: 2, nowMs: 4000 });
  assert.is(sessions.nextMs, 9000);
  assert.equal(sessions.expired(8999), []);
  assert.equal(sessions.expired(9000), [key(1)]);
  sessions.ended(key(1));
  assert.is(sessions.nextMs, 13_000);
  assert.ok(sessions.isOver(key(1), 9000), "what is not known is over");
});

test("BrokerSessions.activate grants a whole session, and looks for the silent soon", () => {
  const sessions = new BrokerSessions(LIMITS);
  sessions.activate([...brokers(1, 2), { ...key(3), isFenced: true }], 1000);
  sessions.heard(key(1), { connection: 1, nowMs: 1200 });
  assert.equal(sessions.toProbe(1299), []);
  assert.equal(sessions.toProbe(1300), [key(2)]);
  assert.equal(sessions.toProbe(1300), [], "once");
  assert.not.ok(sessions.isOver(key(2), 9999));
  assert.ok(sessions.isOver(key(2), 10_000));
  assert.ok(sessions.isOver(key(3), 1000), "who is fenced has no session");
});

test("BrokerSessions.broke has it looked for whoever lived on that connection", () => {
  const sessions = heard(1, 2, 3);
  sessions.broke(1, 500);
  assert.equal(sessions.toProbe(500), [key(1)]);
  assert.ok(sessions.isGone(key(1), 800));
  sessions.ended(key(1));
  assert.equal(sessions.expired(800), []);
});

test("BrokerSessions.isThere has it looked for again, until a heartbeat comes", () => {
  const sessions = heard(1, 2, 3);
  sessions.broke(1, 500);
  assert.equal(sessions.toProbe(500), [key(1)]);
  sessions.isThere(key(1), 520);
  assert.equal(sessions.toProbe(719), []);
  assert.equal(sessions.toProbe(720), [key(1)], "soon, while its container may be torn down");
  sessions.isThere(key(1), 3520);
  assert.equal(sessions.toProbe(4519), []);
  assert.is(sessions.nextMs, 4520);
  assert.equal(sessions.toProbe(4520), [key(1)]);
  sessions.isThere(key(1), 4540);
  sessions.heard(key(1), { connection: 4, nowMs: 5000 });
  assert.equal(sessions.toProbe(5540), []);
});

test("BrokerSessions.silentSinceMs is the last heartbeat, or the end of its connection", () => {
  const sessions = heard(1, 2);
  sessions.heard(key(1), { connection: 1, nowMs: 400 });
  sessions.broke(2, 700);
  assert.equal([1, 2, 3].map((id) => sessions.silentSinceMs(key(id))), [400, 700, undefined]);
  assert.is(sessions.silentSinceMs({ ...key(1), epoch: 11 }), undefined, "of another life");
});

test("BrokerSessions.isGone is no where a heartbeat has come, or of another life", () => {
  const sessions = heard(1, 2, 3);
  sessions.broke(1, 500);
  sessions.toProbe(500);
  sessions.heard(key(1), { connection: 9, nowMs: 600 });
  assert.not.ok(sessions.isGone(key(1), 800));
  assert.not.ok(sessions.isGone({ ...key(1), epoch: 99 }, 800));
});

test("BrokerSessions.isGone ends a broker's session early once per session timeout", () => {
  const sessions = heard(1, 2, 3);
  const breakDown = (atMs: number): boolean => {
    sessions.heard(key(1), { connection: 1, nowMs: atMs });
    sessions.broke(1, atMs);
    sessions.toProbe(atMs);
    return sessions.isGone(key(1), atMs + 300);
  };
  assert.ok(breakDown(0));
  assert.not.ok(breakDown(5000), "it flaps");
  assert.ok(breakDown(9001));
});

test("BrokerSessions.isGone is no where most of the brokers broke at once", () => {
  const sessions = heard(1, 2, 3);
  sessions.broke(1, 500);
  sessions.broke(2, 900);
  sessions.toProbe(900);
  assert.not.ok(sessions.isGone(key(1), 1200), "it is this controller that is cut off");
  assert.not.ok(sessions.isGone(key(2), 1901), "the other one is silent still");
  sessions.heard(key(1), { connection: 3, nowMs: 1902 });
  assert.ok(sessions.isGone(key(2), 1903));
});

test("BrokerSessions.isGone is no where the only broker that was heard so far broke", () => {
  const sessions = new BrokerSessions(LIMITS);
  sessions.activate(brokers(1, 2, 3), 0);
  sessions.heard(key(1), { connection: 1, nowMs: 100 });
  sessions.broke(1, 500);
  sessions.toProbe(500);
  assert.not.ok(sessions.isGone(key(1), 700), "who knows whether the others can be reached");
  const alone = heard(1);
  alone.broke(1, 500);
  alone.toProbe(500);
  assert.ok(alone.isGone(key(1), 700), "nobody else could be");
});

test("BrokerSessions ends none early where that is switched off", () => {
  const sessions = new BrokerSessions({ ...LIMITS, isEarly: false });
  sessions.activate(brokers(1), 0);
  sessions.heard(key(2), { connection: 2, nowMs: 0 });
  sessions.broke(2, 100);
  assert.equal(sessions.toProbe(5000), []);
  assert.is(sessions.nextMs, 9000);
});

test("BrokerSessions.expired tells at the moment that was named, whatever its fraction", () => {
  const sessions = heard(1);
  sessions.heard(key(1), { connection: 1, nowMs: 7404.242787271638 });
  assert.equal(sessions.expired(sessions.nextMs), [key(1)]);
});

test("BrokerSessions.isAlive wants a heartbeat in time, on a connection that still is", () => {
  const sessions = heard(1, 2);
  sessions.activate(brokers(3), 0);
  sessions.heard(key(1), { connection: 1, nowMs: 0 });
  sessions.heard(key(2), { connection: 2, nowMs: 0 });
  sessions.broke(2, 10);
  assert.ok(sessions.isAlive(key(1), 8999));
  assert.not.ok(sessions.isAlive(key(1), 9000));
  assert.not.ok(sessions.isAlive({ ...key(1), epoch: 1 }, 1), "another life");
  assert.not.ok(sessions.isAlive(key(2), 20), "its connection is gone");
  assert.not.ok(sessions.isAlive(key(3), 20), "it was never heard");
});

test("BrokerSessions.isMissed until all who stay have read that a broker leads nothing", () => {
  const sessions = heard(1, 2, 3);
  const staying = [key(2), key(3)];
  const isMissed = (): boolean => sessions.isMissed(key(1), staying);
  const read = (id: number, readEndOffset: number): void =>
    sessions.heard(key(id), { connection: id, nowMs: 0, readEndOffset });
  assert.ok(isMissed(), "it has not said that it wants to stop");
  sessions.leaves(key(1), 70);
  sessions.leaves(key(1), 90);
  read(2, 70);
  assert.ok(isMissed());
  read(3, 69);
  assert.ok(isMissed());
  read(3, 75);
  read(1, 80);
  assert.not(isMissed());
  assert.ok(sessions.isMissed(key(1), [...staying, key(4)]), "who has not been heard");
  assert.not(sessions.isMissed(key(1), []), "nobody else is there");
});

test.run();

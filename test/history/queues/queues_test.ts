// Small histories of share groups: each anomaly, and similar histories that are correct.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { AnomalyKind } from "../anomalies.ts";
import { type HistoryEvent, readEvent } from "../events.ts";
import { HistoryCheck } from "../history.ts";
import type { AcknowledgeResult, AcquireEvent, SubscribeEvent, UnlockEvent } from "./events.ts";

const test = suite("history/queues");

const G = { group: "g", topic: "t", partition: 0 } as const;
type Step = HistoryEvent | readonly HistoryEvent[];

function subscribe(more: Partial<SubscribeEvent> = {}): HistoryEvent {
  return { type: "ok", process: "test", op: "subscribe", ...G, deliveryLimit: 3, ...more };
}

function produce(offset: number, more: object = {}): HistoryEvent {
  return { type: "ok", process: "p", op: "produce", ...G, value: `v${offset}`, offset, ...more };
}

/** Delivers offset 0 with a lock that outlasts the history. */
function get(process: string, count: number, more: Partial<AcquireEvent> = {}): HistoryEvent {
  const records = [[0, "v0", count]] as const;
  return { type: "ok", process, op: "acquire", ...G, records, lockMs: 1000, ...more };
}

function ack(process: string, result: AcknowledgeResult, type = "ok"): HistoryEvent[] {
  const event = { process, op: "acknowledge", ...G, result, offsets: [0] };
  return ["invoke", type].map((each) => ({ ...event, type: each }) as HistoryEvent);
}

function archive(deliveryCount: number, deadLetter = true): HistoryEvent {
  return { type: "ok", process: "test", op: "archive", ...G, offset: 0, deliveryCount, deadLetter };
}

function unlock(more: Partial<UnlockEvent> = {}): HistoryEvent {
  return { type: "ok", process: "test", op: "unlock", ...more };
}

/** The first step after these has the time 2. */
const ONE = [subscribe(), produce(0)];
const DEAD = [subscribe({ deadLetters: true }), produce(0)];
const KEY = { key: "k" };
const ORDERED = [subscribe({ keyOrder: true }), produce(0, KEY), produce(1, KEY)];
const SECOND = [
  get("b", 1, { records: [[1, "v1", 1]] }),
  ...ack("b", "accept").map((event) => ({ ...event, offsets: [1] }) as HistoryEvent),
];
const A_ACCEPTS = ack("a", "accept");
const B_ACCEPTS = ack("b", "accept");
const BOTH = [get("a", 1), get("b", 2), ...B_ACCEPTS];
const SHORT = { lockMs: 4 };
const ABORTED = [
  subscribe({ isolation: "read_committed" }),
  produce(0, { transaction: "x" }),
  { type: "ok", process: "p", op: "end", transaction: "x", result: "abort" } as const,
];
const DELETE = { type: "ok", process: "test", op: "delete", ...G, before: 1 } as const;

const HISTORIES: [name: string, steps: readonly Step[], found?: AnomalyKind][] = [
  ["accepted", [ONE, get("a", 1), A_ACCEPTS]],
  ["an accept with an unknown outcome", [ONE, get("a", 1), ack("a", "accept", "info")]],
  ["never delivered", [ONE], "unprocessed"],
  ["only released", [ONE, get("a", 1), ack("a", "release")], "unprocessed"],
  ["a failed accept", [ONE, get("a", 1), ack("a", "accept", "fail")], "unprocessed"],
  ["by one of two groups", [ONE, subscribe({ group: "h" }), get("a", 1), A_ACCEPTS], "unprocessed"],
  ["without an offset", [subscribe(), produce(0, { offset: -1 })], "unseen"],
  ["the last delivery", [ONE, get("a", 3)]],
  ["deleted", [ONE, DELETE]],
  ["compacted", [subscribe({ compacted: true }), produce(0, KEY), produce(1, KEY), SECOND]],
  ["the latest of its key", [subscribe({ compacted: true }), produce(0, KEY)], "unprocessed"],
  ["aborted and withheld", [ABORTED]],
  ["aborted and delivered", [ABORTED, get("a", 1)], "aborted read"],

  ["back after an accept", [ONE, get("a", 1), A_ACCEPTS, get("b", 2)], "redelivered"],
  ["back after a reject", [ONE, get("a", 1), ack("a", "reject"), get("a", 2)], "redelivered"],
  ["fetched before the accept", [ONE, get("a", 2), A_ACCEPTS, get("b", 1, { since: 1 })]],
  ["back after an unknown accept", [ONE, get("a", 1), ack("a", "accept", "info"), get("b", 1)]],

  ["two holders", [ONE, BOTH], "held twice"],
  ["after a release", [ONE, get("a", 1), ack("a", "release"), get("b", 2), B_ACCEPTS]],
  ["after the lock expired", [ONE, get("a", 1, { lockMs: 1 }), get("b", 2), B_ACCEPTS]],
  ["a late response", [ONE, get("a", 2), get("b", 1, { since: 0, lockMs: 1 }), A_ACCEPTS]],
  [
    "a renewed lock",
    [ONE, get("a", 1, SHORT), ack("a", "renew"), produce(0), get("b", 2), B_ACCEPTS],
    "held twice",
  ],
  [
    "a failed renewal",
    [ONE, get("a", 1, SHORT), ack("a", "renew", "fail"), produce(0), get("b", 2), B_ACCEPTS],
  ],
  ["after a failover", [ONE, get("a", 1), unlock(), get("b", 1), B_ACCEPTS]],
  ["a disconnect that is noticed late", [ONE, BOTH, unlock({ holder: "a", since: 2 })]],
  ["a failover before both", [ONE, unlock(), BOTH], "held twice"],
  ["a failover after both", [ONE, BOTH, unlock()], "held twice"],
  ["another member's disconnect", [ONE, BOTH, unlock({ holder: "c", since: 0 })], "held twice"],
  ["another partition's failover", [ONE, BOTH, unlock({ partition: 1, since: 0 })], "held twice"],

  ["beyond the limit", [ONE, get("a", 4)], "delivery count"],
  [
    "a forgotten release",
    [ONE, get("a", 1), ack("a", "release"), get("b", 1), B_ACCEPTS],
    "delivery count",
  ],

  ["rejected", [DEAD, get("a", 1), ack("a", "reject"), archive(1)]],
  ["a last delivery that was lost", [DEAD, get("a", 2), archive(3)]],
  ["a dead letter too soon", [DEAD, get("a", 2), archive(2)], "archived early"],
  ["rejected and dropped", [DEAD, get("a", 1), ack("a", "reject")], "missing dead letter"],
  ["exhausted and dropped", [DEAD, get("a", 3), archive(3, false)], "missing dead letter"],

  ["a key in order", [ORDERED, get("a", 1), A_ACCEPTS, SECOND]],
  ["a key behind a last delivery", [ORDERED, get("a", 3), SECOND]],
  ["a key that overtakes", [ORDERED, get("a", 1), SECOND, A_ACCEPTS], "key order"],
];

for (const [name, steps, expected] of HISTORIES) {
  test(`HistoryCheck finds ${expected ?? "nothing"} in a queue: ${name}`, () => {
    const check = new HistoryCheck();
    for (const [time, event] of steps.flat().entries()) {
      check.add(readEvent(JSON.stringify({ ...event, time }), name));
    }
    const kinds = check.finish().examples.map(({ kind }) => kind);
    assert.equal(kinds, expected === undefined ? [] : [expected]);
  });
}

test("a delivery needs a subscription and a time", () => {
  assert.throws(() => new HistoryCheck().add(get("a", 1)), /"g" has not subscribed to "t"/);
  assert.throws(() => readEvent(JSON.stringify(get("a", 1)), "f:1"), /time cannot be absent/);
});

test.run();

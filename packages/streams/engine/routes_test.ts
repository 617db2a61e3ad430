// Output that a downstream window would not wait for stops the application.

import { type Topic, text, topic } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  aggregate,
  aggregates,
  repartition,
  type StreamTopology,
  session,
  testDriver,
  topology,
  tumbling,
} from "../mod.ts";

const test = suite("streams/routes");

const INPUT = topic("in", { value: text });
const COUNTING = { ...aggregates.count, window: tumbling({ sizeMs: 10, graceMs: 0 }) };
const counts = aggregate("counts", COUNTING);
const RECORD = { key: "k", value: "" };

function counted(upstream: StreamTopology, from: Topic<string, string>): StreamTopology {
  return upstream.on(from, { counts }, (_, { state }) => state.counts.add());
}

/** The error, or "none". */
async function errorOf(built: StreamTopology): Promise<string> {
  const driver = testDriver(built);
  try {
    for (const timestamp of [12, 15, 40]) await driver.send(INPUT, { ...RECORD, timestamp });
    return "none";
  } catch (error) {
    return `${error}`;
  }
}

test("the result of a window needs from, and a timestamp within that window", async () => {
  const chained = (from: string[], shiftMs: number): Promise<string> => {
    const next = repartition("next", { value: text, from });
    const first = aggregate("first", {
      ...COUNTING,
      onClose: ({ start }, { send }) => send(next, { ...RECORD, timestamp: start + shiftMs }),
    });
    const upstream = topology("app").on(INPUT, { first }, (_, { state }) => state.first.add());
    return errorOf(counted(upstream, next));
  };
  assert.match(await chained([], 0), 'Pass { from: ["first"] } to repartition("next")');
  assert.is(await chained(["first"], 0), "none");
  assert.match(await chained(["first"], -1), "the start of its window");
});

test("a merged session needs from", async () => {
  const retracting = (from: string[]): Promise<string> => {
    const next = repartition("next", { value: text, from });
    const visits = aggregate("visits", {
      ...aggregates.count,
      window: session({ gapMs: 5, graceMs: 0 }),
      onRemove: (_, { send }) => send(next, RECORD),
    });
    const upstream = topology("app").on(INPUT, { visits }, (_, { state }) => state.visits.add());
    return errorOf(counted(upstream, next));
  };
  assert.match(await retracting([]), 'Pass { from: ["visits"] }');
  assert.is(await retracting(["visits"]), "none");
});

test("an older timestamp or an ordinary topic is an error only before a window", async () => {
  const sending = (to: Topic<string, string>, shiftMs: number): StreamTopology =>
    topology("app").on(INPUT, {}, ({ timestamp }, { send }) =>
      send(to, { ...RECORD, timestamp: timestamp + shiftMs }),
    );
  const [next, plain] = [repartition("next", { value: text }), topic("plain", { value: text })];
  assert.match(await errorOf(counted(sending(next, -1), next)), "timestamps()");
  assert.match(await errorOf(counted(sending(plain, 0), plain)), "Use repartition()");
  assert.is(await errorOf(counted(sending(next, 1), next)), "none");
  assert.is(await errorOf(sending(plain, -1).on(plain, {}, () => undefined)), "none");
});

test("a window cannot precede the stage that writes its input", async () => {
  const [one, two] = [repartition("one", { value: text }), repartition("two", { value: text })];
  const reversed = counted(topology("app"), two)
    .on(INPUT, {}, (_, { send }) => send(one, RECORD))
    .on(one, {}, (_, { send }) => send(two, RECORD));
  assert.match(await errorOf(reversed), "Declare its readers after its writers");
});

test.run();

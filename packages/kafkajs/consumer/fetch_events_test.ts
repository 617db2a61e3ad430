// What programs hear of fetches.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { createEvents } from "../events/events.ts";
import { CONSUMER_EVENTS } from "../events/names.ts";
import { FetchEvents } from "./fetch_events.ts";

const test = suite("kafkajs/consumer/fetch_events");

test("FetchEvents tells two requests to a node apart", async () => {
  const clock = new SimulatedClock();
  const events = createEvents();
  const durations: number[] = [];
  events.on(CONSUMER_EVENTS.FETCH, ({ payload }) => void durations.push(payload.duration));
  const fetches = new FetchEvents({ clock, events, idleMs: 1000 });
  const endFirst = fetches.begin(1);
  await clock.runUntil(300);
  const endSecond = fetches.begin(1);
  await clock.runUntil(400);
  endSecond();
  assert.is(fetches.idleDueMs, Number.POSITIVE_INFINITY, "the first is in flight");
  await clock.runUntil(500);
  endFirst();
  assert.equal(durations, [100, 500]);
  assert.is(fetches.idleDueMs, 1500);
  fetches.idle([1, 2]);
  assert.equal(durations, [100, 500, 0, 0]);
});

test.run();

// Urgent work reports its progress, and does not wait for the long requests of clients.

import { systemClock } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import { runSliced } from "@odradek/network/answers/sliced_work";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TurnBudget } from "./turn_budget.ts";

const test = suite("calls/turn_budget");

test("TurnBudget reports progress in each turn, and overtakes queued requests", async () => {
  let nowMs = 0;
  const clock = { ...systemClock, monotonic: () => nowMs };
  const events: string[] = [];
  function* work(name: string, steps: number): Steps {
    for (let i = 0; i < steps; i++, nowMs++) yield;
    events.push(name);
  }
  const request = runSliced(clock, work("request", 3000));
  await new TurnBudget(clock, () => events.push("progress")).run(work("urgent", 250));
  await request;
  assert.equal(events, ["progress", "progress", "urgent", "request"]);
});

test.run();

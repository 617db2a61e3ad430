// The names of a queue, and the arithmetic of its ladder.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  DELAY_MS_MAX,
  isSchedulerGroup,
  queueNames,
  queueOfTopic,
  RUNG_COUNT,
  rungDelayMs,
  rungOf,
} from "./names.ts";

const test = suite("queue names");

test("a queue's names follow from its group id", () => {
  const names = queueNames("mail.eu");
  assert.equal(names, {
    delayed: "queue.mail.eu.delayed",
    due: "queue.mail.eu.due",
    deadLetters: "dlq.mail.eu",
    scheduler: "queue.mail.eu.scheduler",
  });
  assert.is(queueOfTopic(names.due), "mail.eu");
  assert.is(queueOfTopic(names.deadLetters), undefined);
  assert.equal([names.scheduler, "mail.eu"].map(isSchedulerGroup), [true, false]);
});

test("any group id gives valid and distinct topic names", () => {
  const ids = ["a:b", "a b", "a-b", "äb", "x".repeat(300), "x".repeat(301)];
  const topics = ids.map((id) => queueNames(id).delayed);
  for (const topic of topics) assert.match(topic, /^[\w.-]{1,249}$/);
  assert.is(new Set(topics).size, ids.length);
});

test("a rung never holds a job beyond its time, and a year takes at most 45 moves", () => {
  assert.equal([-5, 63, 64, 255, 256].map(rungOf), [0, 0, 1, 1, 2]);
  assert.is(rungOf(DELAY_MS_MAX), RUNG_COUNT - 1);
  for (const delayMs of [1000, 86_400_000, 2 ** 34 - 1, DELAY_MS_MAX]) {
    let [leftMs, moves] = [delayMs, 0];
    for (; rungOf(leftMs) > 0; moves++) leftMs -= rungDelayMs(rungOf(leftMs));
    assert.ok(leftMs >= 0 && moves <= 45, `${delayMs} ms: ${moves} moves`);
  }
});

test.run();

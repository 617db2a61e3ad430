// When periodic decisions are taken.

import { runSteps } from "@odradek/base/steps";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { ClusterImage } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { brokerRecord, imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Circumstances, inSteps, type SlicedDecision } from "./decide/decision.ts";
import { ELECTIONS_MAX } from "./decide/periodic_elections.ts";
import { PeriodicDecisions } from "./periodic_decisions.ts";
import { circumstances } from "./testing/circumstances.ts";

const test = suite("PeriodicDecisions");

const S = 1000;
const MIN = 60 * S;

function imageOfAway(count: number): ClusterImage {
  const away = { replicas: [1, 2], leader: 2 };
  return imageOf([
    brokerRecord({ id: 1 }),
    brokerRecord({ id: 2 }),
    ...topicRecords("t", 1, new Array(count).fill(away)),
  ]);
}

/** With a controller that decides on the image alone, until it is told to refuse. */
function bench(image: ClusterImage, texts: Parameters<typeof configOf>[0] = {}) {
  const clock = new SimulatedClock();
  const state = { image, isRefusing: false, decided: 0, lines: [] as string[] };
  const controller = {
    decide: <Reply>(
      decide: (next: ClusterImage, given: Circumstances) => SlicedDecision<Reply>,
    ) => {
      if (state.isRefusing) return Promise.reject(new Refusal("NOT_CONTROLLER"));
      const { records, reply } = runSteps(inSteps(decide(state.image, circumstances())));
      state.image = imageOf(records, state.image);
      state.decided += records.length;
      return Promise.resolve(reply);
    },
  };
  const logger = { info: (line: string) => state.lines.push(line), warn: () => undefined };
  const elections = new PeriodicDecisions({
    controller,
    config: configOf(texts),
    clock,
    logger: logger as never,
  });
  return { clock, elections, state };
}

test("PeriodicDecisions move leaderships back every five minutes", async () => {
  const { clock, elections, state } = bench(imageOfAway(2));
  await clock.runUntil(6 * MIN);
  assert.is(state.decided, 0);
  elections.activity(true);
  await clock.runUntil(11 * MIN - 1);
  assert.is(state.decided, 0);
  await clock.runUntil(11 * MIN);
  assert.is(state.decided, 2);
  assert.equal(state.lines, ["Elected the preferred leader for 2 partitions"]);
  state.image = imageOfAway(1);
  elections.activity(false);
  await clock.runUntil(30 * MIN);
  assert.is(state.decided, 2);
});

test("PeriodicDecisions go on at once where there is more to do", async () => {
  const texts = { "leader.imbalance.check.interval.seconds": "10" };
  const { clock, elections, state } = bench(imageOfAway(ELECTIONS_MAX + 5), texts);
  elections.activity(true);
  await clock.runUntil(10 * S);
  assert.is(state.decided, ELECTIONS_MAX + 5);
});

test("PeriodicDecisions leave leaders alone where they should, and outlive refusals", async () => {
  const texts = {
    "auto.leader.rebalance.enable": "false",
    "unclean.leader.election.enable": "true",
  };
  const { clock, elections, state } = bench(imageOfAway(1), texts);
  elections.activity(true);
  state.isRefusing = true;
  await clock.runUntil(9 * MIN);
  state.isRefusing = false;
  await clock.runUntil(20 * MIN);
  assert.is(state.decided, 0);
  const lost = { replicas: [1, 2], isr: [], leader: -1 };
  state.image = imageOf([
    brokerRecord({ id: 2 }),
    ...topicRecords("t", 1, [lost]),
    {
      type: "ConfigRecord",
      resourceType: 2,
      resourceName: "t",
      name: "unclean.leader.election.enable",
      value: "true",
    },
  ]);
  await clock.runUntil(25 * MIN);
  assert.is(state.decided, 1);
});

test("PeriodicDecisions remove delegation tokens that have ended, once an hour", async () => {
  const principals = { owner: "User:a", requester: "User:a", renewers: [] };
  const times = { issueTimestamp: 1n, maxTimestamp: 2n ** 60n, expirationTimestamp: 5n };
  const record = { type: "DelegationTokenRecord", ...principals, ...times } as const;
  const lasting = { ...record, tokenId: "y", expirationTimestamp: 2n ** 60n };
  const { clock, elections, state } = bench(imageOf([{ ...record, tokenId: "x" }, lasting]));
  elections.activity(true);
  await clock.runUntil(60 * MIN);
  assert.equal(
    [...state.image.delegationTokens].map(([id]) => id),
    ["y"],
  );
  assert.equal(state.lines, ["Removed 1 expired delegation tokens"]);
});

test.run();

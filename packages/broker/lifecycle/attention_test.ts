// What a broker does at once, also where more comes while it does something else.

import type { NodeId, Uuid } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Attention } from "./attention.ts";
import { clusterImage, type ImageDraft, testUuid } from "../testing/images.ts";

const test = suite("Attention");

/** Levels of `metadata.version`: the cluster begins to keep log directories. */
const [BEFORE, SINCE] = [16, 17];

function bench(draft: ImageDraft, cordoned: readonly Uuid[] = []) {
  const clock = new SimulatedClock();
  const did: string[] = [];
  let image = clusterImage(draft);
  const attention = new Attention({
    nodeId: 1 as NodeId,
    image: () => image,
    cordoned: () => cordoned,
    lifecycle: {
      beatSoon: () => void did.push("heartbeat"),
      registerAgain: async () => void did.push("registration"),
    },
    clock,
    logger: { warn: assert.unreachable },
    signal: new AbortController().signal,
  });
  const come = (next: ImageDraft): void => {
    image = clusterImage(next);
    attention.look();
  };
  return { clock, did, attention, come };
}

const LEAVING = {
  level: BEFORE,
  brokers: [{ id: 1 }, { id: 2, isInControlledShutdown: true }],
};

test("a broker has heartbeats soon while another one wants to stop, ever fewer", async () => {
  const { clock, did, attention } = bench(LEAVING);
  attention.look();
  await clock.runUntil(1000);
  const count = did.length;
  assert.ok(count > 8 && count < 15, `${count}`);
  await clock.runUntil(60_000);
  assert.ok(did.length < count + 5, "the usual ones are enough by then");
});

test("a broker registers again at once, also while another one wants to stop", async () => {
  const { clock, did, attention, come } = bench(LEAVING);
  attention.look();
  await clock.runUntil(1000);
  assert.not(did.includes("registration"));
  come({ ...LEAVING, level: SINCE });
  await clock.runUntil(2500);
  assert.ok(did.includes("registration"));
});

test("a broker tells of directories that are cordoned, and of nothing else", async () => {
  const table = [[[], []], [[testUuid(1)], ["heartbeat"]]] as const;
  for (const [cordoned, done] of table) {
    const { clock, did, attention } = bench({ level: BEFORE }, cordoned);
    attention.look();
    await clock.runUntil(10);
    assert.equal(did, done);
  }
});

test.run();

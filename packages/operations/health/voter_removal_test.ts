// The check before `quorum remove-controller`, with one of three voters down.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { Cluster } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checkVoterRemoval } from "./voter_removal.ts";

const test = suite("voter removal");

function check(id: number, returnsAtMs = Infinity) {
  const clock = new SimulatedClock();
  const describeQuorum = () => {
    const voters = [1, 2, 3].map((id) => {
      const isDown = id === 3 && clock.monotonic() < returnsAtMs;
      return { id, directoryId: `directory-${id}`, caughtUpAtMs: isDown ? 1 : clock.now() };
    });
    return Promise.resolve({ leaderId: 1, voters, observers: [], endpoints: new Map() });
  };
  const cluster = { clock, admin: { describeQuorum } } as unknown as Cluster;
  return clock.runFor(checkVoterRemoval(cluster, id));
}

test("only the voter that is down can be removed", async () => {
  assert.is(await check(3), undefined);
  for (const id of [1, 2]) assert.match(`${await check(id)}`, /would be lost.*lagging: node 3/);
});

test("a voter that is catching up does not block a removal", async () => {
  assert.is(await check(2, 2000), undefined);
});

test.run();

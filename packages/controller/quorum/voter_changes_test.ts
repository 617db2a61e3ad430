// UpdateRaftVoter as Kafka's followers send it: to every new leader, without fetching meanwhile.

import { nodeId, type Uuid, ZERO_UUID } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { uuidOf } from "@odradek/metadata/testing/image_of";
import { type State, type Voter, VoterSet } from "@odradek/raft";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { VoterChanges } from "./voter_changes.ts";

const test = suite("VoterChanges.update");

const EPOCH = 5;

function voter(id: number, directoryId: Uuid = uuidOf(id), port = 9093): Voter {
  const endpoints = [{ name: "CONTROLLER", host: `c${id}`, port }];
  return { id: nodeId(id), directoryId, endpoints, kraftVersions: { min: 0, max: 1 } };
}

/** A leader that commits nothing. Resolves with the voters that the update appends. */
async function appendedBy(update: Voter, voters: readonly Voter[]): Promise<unknown[]> {
  const clock = new SimulatedClock();
  const appended: unknown[] = [];
  const state = { role: { name: "leader" }, epoch: EPOCH, voters: new VoterSet(voters) } as State;
  const changes = new VoterChanges({
    quorum: {
      state,
      changeVoters: (change) =>
        Promise.resolve(appended.push(...("voter" in change ? [change.voter] : change.voters))),
      whenCommitted: () => new Promise(() => undefined),
    },
    versionsOf: () => Promise.reject(new Error("An update needs no ApiVersions")),
    listenerName: "CONTROLLER",
    clock,
    fetchTimeoutMs: 2000,
    timeoutMs: 2000,
  });
  await clock.runFor(changes.update(update, EPOCH));
  return appended;
}

test("writes nothing with static voters", async () => {
  assert.equal(await appendedBy(voter(2), [voter(1, ZERO_UUID), voter(2, ZERO_UUID)]), []);
});

test("responds before the commit with dynamic voters", async () => {
  const moved = voter(2, uuidOf(2), 9193);
  assert.equal(await appendedBy(moved, [voter(1), voter(2)]), [moved]);
});

test("writes nothing if the voter is unchanged", async () => {
  assert.equal(await appendedBy(voter(2), [voter(1), voter(2)]), []);
});

test("rejects a replica that is no voter", async () => {
  const error = await appendedBy(voter(2, uuidOf(9)), [voter(1), voter(2)]).catch((one) => one);
  assert.is(error.error, "VOTER_NOT_FOUND");
});

test.run();

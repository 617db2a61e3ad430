// Leaders that stood still, and followers that have heard nothing.

import { epoch, nodeId, ZERO_UUID } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { DEFAULT_RAFT_CONFIG, type Raft } from "@odradek/raft";
import { votersOf } from "@odradek/raft/testing/voter";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { MajorityContact } from "./majority_contact.ts";

const test = suite("quorum/majority_contact");

const { fetchTimeoutMs } = DEFAULT_RAFT_CONFIG;

const EPOCH = epoch(4);

/** Node 1 of some voters, which leads, or does not. */
function bench(name: "leader" | "follower", ids: readonly number[], config = DEFAULT_RAFT_CONFIG) {
  const clock = new SimulatedClock();
  const voters = votersOf(...ids);
  const self = { id: nodeId(1), directoryId: ZERO_UUID };
  const role = { name, sinceMs: 1000, progress: new Map() };
  const steps: string[] = [];
  const raft = {
    state: { role, voters, epoch: EPOCH },
    step: ({ type }: { readonly type: string }) => (steps.push(type), []),
  } as unknown as Raft;
  const contact = new MajorityContact(self, config, clock);
  const at = async (ms: number): Promise<string[]> => {
    await clock.runUntil(ms);
    contact.step(raft, { type: "elapsed" });
    return steps.splice(0);
  };
  /** Creates another voter, with its own connection. */
  const voter = (id: number) => {
    const replica = { id: nodeId(id), directoryId: ZERO_UUID };
    let connection = {};
    return {
      asks: (inEpoch = EPOCH) => contact.asked(replica, connection, inEpoch),
      isAnswered: (inEpoch = EPOCH) => contact.answered(connection, inEpoch),
      leaves: () => contact.left(replica),
      connectsAnew: () => void (connection = {}),
    };
  };
  return { at, voter, isFollowed: () => contact.isFollowed(raft.state) };
}

test("MajorityContact lets a leader resign that stood still for a fetch timeout", async () => {
  const { at } = bench("leader", [1, 2, 3]);
  await at(1000);
  assert.equal(await at(1000 + fetchTimeoutMs), ["elapsed"]);
  assert.equal(await at(1001 + 2 * fetchTimeoutMs), ["resign", "elapsed"]);
});

test("MajorityContact leaves alone followers and a sole voter", async () => {
  for (const { at } of [bench("follower", [1, 2, 3]), bench("leader", [1])]) {
    await at(1000);
    assert.equal(await at(9000), ["elapsed"]);
  }
});

test("MajorityContact counts a follower that asks again: it has heard the answer", async () => {
  const { at, voter, isFollowed } = bench("leader", [1, 2, 3]);
  const second = voter(2);
  await at(1000);
  assert.not(second.asks());
  second.isAnswered();
  assert.not(isFollowed(), "the answer may be lost");
  await at(1400);
  assert.ok(second.asks());
  assert.ok(isFollowed());
  await at(1000 + fetchTimeoutMs);
  assert.ok(isFollowed());
  await at(1001 + fetchTimeoutMs);
  assert.not(isFollowed(), "from the answer on, not from when it asked again");
});

test("MajorityContact does not count who asks again over another connection", async () => {
  const { at, voter, isFollowed } = bench("leader", [1, 2, 3]);
  const second = voter(2);
  for (const ms of [1000, 1500, 2000, 2500]) {
    await at(ms);
    assert.not(second.asks());
    second.isAnswered();
    second.connectsAnew();
  }
  assert.not(isFollowed());
});

test("MajorityContact: who gives up a request sooner may elect another leader sooner", async () => {
  const config = { ...DEFAULT_RAFT_CONFIG, requestTimeoutMs: 700 };
  const { at, voter, isFollowed } = bench("leader", [1, 2, 3], config);
  const second = voter(2);
  second.isAnswered();
  second.asks();
  await at(700);
  assert.ok(isFollowed());
  await at(701);
  assert.not(isFollowed());
});

test("MajorityContact needs no contact with a single voter", async () => {
  const { at, isFollowed } = bench("leader", [1]);
  await at(9000);
  assert.ok(isFollowed());
});

test("MajorityContact does not count what was heard of another epoch", async () => {
  const { voter, isFollowed } = bench("leader", [1, 2, 3]);
  const second = voter(2);
  second.isAnswered(epoch(2));
  assert.ok(second.asks(epoch(2)));
  assert.not(isFollowed());
  assert.not(second.asks(), "what it has heard was said by a leader that is none any more");
  assert.not(isFollowed());
});

test("MajorityContact does not count what was heard over a connection that has ended", async () => {
  const { voter, isFollowed } = bench("leader", [1, 2, 3]);
  const others = [voter(2), voter(3)] as const;
  for (const one of others) {
    one.isAnswered();
    one.asks();
  }
  others[0].leaves();
  assert.ok(isFollowed(), "the third one is a majority with the leader");
  others[1].leaves();
  assert.not(isFollowed());
});

test.run();

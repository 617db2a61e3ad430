// Tests which sessions share readings, as permissions change and sessions go idle or end.

import { systemClock } from "@odradek/base";
import type { AppAccess } from "@odradek/http";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ReadingShares, type SharingSession } from "./reading_shares.ts";

const test = suite("ReadingShares");

/** Users have all permissions but those in `lacking`, such as `bob Read Topic`. */
function bench(...missing: string[]) {
  const lacking = new Set(missing);
  const time = { nowMs: 0 };
  const allowsAll: AppAccess["allowsAll"] = ({ name }, operation, type) =>
    !lacking.has(`${name} ${operation} ${type}`);
  const clock = { ...systemClock, monotonic: () => time.nowMs };
  return {
    lacking,
    time,
    shares: new ReadingShares({ clock, access: { allowsAll } as AppAccess }),
  };
}

function sessionOf(name: string): SharingSession {
  return { user: `User:${name}`, identity: { principal: { type: "User", name } }, usedAtMs: 0 };
}

test("ten users who may see everything have one reader", () => {
  const { shares } = bench();
  const sessions = Array.from({ length: 10 }, (_, i) => sessionOf(`user${i}`));
  for (const kind of ["cluster", "groups"] as const) {
    assert.is(new Set(sessions.map((one) => shares.readerFor(one, kind))).size, 1);
  }
});

test("a user who lacks a permission shares only with sessions of the same user", () => {
  const { shares } = bench("bob Describe Topic", "eve Describe Topic", "dan Read Topic");
  const sessions = ["admin", "bob", "eve", "bob", "dan"].map(sessionOf);
  const readers = (kind: "cluster" | "groups") =>
    sessions.map((one) => sessions.indexOf(shares.readerFor(one, kind)));
  assert.equal(readers("cluster"), [0, 1, 2, 1, 0]);
  assert.equal(readers("groups"), [0, 1, 2, 1, 4]);
});

test("a change of permissions applies to the next request, also if it is the reader's", () => {
  const { shares, lacking } = bench();
  const [ann, bob, eve] = [sessionOf("ann"), sessionOf("bob"), sessionOf("eve")];
  for (const one of [ann, bob, eve]) assert.is(shares.readerFor(one, "cluster"), ann);
  lacking.add("eve DescribeConfigs Cluster");
  assert.is(shares.readerFor(eve, "cluster"), eve);
  lacking.add("ann Describe Topic");
  assert.is(shares.readerFor(bob, "cluster"), bob);
});

test("a reader that is idle or has signed out is replaced", () => {
  const { shares, time } = bench();
  const [ann, bob, eve] = [sessionOf("ann"), sessionOf("bob"), sessionOf("eve")];
  shares.readerFor(ann, "groups");
  shares.remove(ann);
  assert.is(shares.readerFor(bob, "groups"), bob);
  time.nowMs = 20_000;
  assert.is(shares.readerFor(eve, "groups"), eve);
});

test.run();

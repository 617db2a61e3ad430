// Acknowledgements are batched, and an invalid one is isolated.

import { ZERO_UUID } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Lock, PartitionLocks } from "./locks.ts";

const test = suite("queue/locks");

const TIMES = { renewedMs: 0, expiresMs: 100 };

function holding(count: number): { locks: PartitionLocks; all: Lock[]; ended: string[] } {
  const locks = new PartitionLocks({ topic: "t", topicId: ZERO_UUID, partition: 0 });
  const ended: string[] = [];
  const all = Array.from({ length: count }, (_, offset) => {
    const lock = locks.add({ firstOffset: offset, lastOffset: offset, deliveryCount: 1 }, TIMES);
    lock.onEnd = (error) => ended.push(`${offset} ${error === undefined ? "confirmed" : "lost"}`);
    return lock;
  });
  return { locks, all, ended };
}

function sent(locks: PartitionLocks): string[] {
  return locks.send().map((one) => `${one.firstOffset}-${one.lastOffset}:${one.acknowledgeTypes}`);
}

test("adjacent offsets of one type share a batch, in ascending order", () => {
  const { locks, all } = holding(5);
  for (const offset of [4, 1, 0]) locks.finish(all[offset] as Lock, "accept");
  locks.finish(all[2] as Lock, "release");
  locks.renew(0);
  assert.equal(sent(locks), ["0-1:1", "2-2:2", "3-3:4", "4-4:1"]);
});

test("only the invalid acknowledgement fails, wherever it is", () => {
  for (let invalid = 0n; invalid < 20n; invalid++) {
    const { locks, all, ended } = holding(20);
    for (const lock of all) locks.finish(lock, "accept");
    let requests = 0;
    for (; locks.hasDue; requests++) {
      const batches = locks.send();
      const hasIt = batches.some((one) => one.firstOffset <= invalid && invalid <= one.lastOffset);
      if (hasIt) locks.invalid(new Error("invalid"));
      else locks.confirmed(TIMES);
    }
    assert.equal(
      [ended.length, ended.filter((one) => one.endsWith("lost"))],
      [20, [`${invalid} lost`]],
    );
    assert.ok(requests <= 12, `${requests} requests`);
  }
});

test("an outcome that follows a renewal in flight is still sent", () => {
  const { locks, all, ended } = holding(1);
  locks.renew(0);
  assert.equal(sent(locks), ["0-0:4"]);
  locks.finish(all[0] as Lock, "reject");
  locks.confirmed({ renewedMs: 90, expiresMs: 190 });
  locks.expire(150);
  assert.equal([ended, sent(locks)], [[], ["0-0:3"]]);
});

test("expiry leaves an outcome in flight to its response", () => {
  const { locks, all, ended } = holding(2);
  locks.finish(all[0] as Lock, "accept");
  locks.renew(0);
  locks.send();
  locks.expire(100);
  locks.confirmed(TIMES);
  assert.equal([ended, locks.isEmpty], [["1 lost", "0 confirmed"], true]);
});

test.run();

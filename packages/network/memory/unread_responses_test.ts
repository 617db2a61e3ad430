// Which bytes of unread responses count as memory.

import { test } from "uvu";
import * as assert from "uvu/assert";
import { Stall, UnreadResponses } from "./unread_responses.ts";

const MAPPED = { bytes: new Uint8Array(900), release: () => undefined };

test("unread responses count no mapped records, and no more than is pending", () => {
  const unread = new UnreadResponses();
  unread.wrote(1000, [MAPPED]);
  assert.is(unread.bytes({ pendingBytes: 1000 }), 100);
  assert.is(unread.bytes({ pendingBytes: 40 }), 40);
  unread.wrote(50);
  assert.is(unread.bytes({ pendingBytes: 90 }), 90);
  assert.is(unread.bytes({ pendingBytes: 0 }), 0);
  assert.is(unread.bytes({ pendingBytes: 500 }), 0);
});

test("copied records count unless they are reserved", () => {
  const unread = new UnreadResponses();
  unread.wrote(1000, [{ ...MAPPED, isBuffered: true }]);
  unread.wrote(1000, [{ ...MAPPED, isBuffered: true, isReserved: true }]);
  assert.equal([unread.bytes({ pendingBytes: 2000 }), unread.hasReserved], [1100, true]);
  assert.equal([unread.bytes({ pendingBytes: 0 }), unread.hasReserved], [0, false]);
});

test("a stall ends whenever the client reads", () => {
  const stall = new Stall();
  assert.is(stall.sinceMs(10, 500), 10);
  assert.is(stall.sinceMs(20, 500), 10);
  assert.is(stall.sinceMs(30, 400), 30);
  assert.is(stall.sinceMs(40, 0), 40);
});

test.run();

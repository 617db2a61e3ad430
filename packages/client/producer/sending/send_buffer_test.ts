// What a buffer takes before others wait.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { HEAP_BYTES_MAX } from "./heap_share.ts";
import { SendBuffer } from "./send_buffer.ts";
import { SharedLimit } from "./shared_limit.ts";

const test = suite("producer/sending/send_buffer");

test("SendBuffer has room until there are too many bytes or calls", async () => {
  const calls = new SharedLimit({ most: 2, leastEach: 1 });
  const buffer = new SendBuffer({ bytesMax: 100, waitingBytesMax: 100, calls });
  buffer.take(10, 1);
  assert.ok(buffer.hasRoom);
  buffer.take(10, 1);
  assert.not(buffer.hasRoom);
  const freed = buffer.freed();
  buffer.free(10, 1);
  await freed;
  buffer.take(90, 0);
  assert.not(buffer.hasRoom);
});

test("SendBuffers share what may wait, and each may have a little", () => {
  const waitingBytes = new SharedLimit({ most: 1000, leastEach: 50 });
  const limit = Number.POSITIVE_INFINITY;
  const [greedy, modest] = [0, 1].map(
    () => new SendBuffer({ bytesMax: limit, waitingBytesMax: limit, waitingBytes }),
  ) as [SendBuffer, SendBuffer];
  for (let i = 0; i < 10; i++) greedy.hold(100);
  assert.throws(() => greedy.hold(100), /^The producer queue is full/);
  for (let i = 0; i < 5; i++) modest.hold(10);
  assert.throws(() => modest.hold(10), /^The producer queue is full/);
  for (let i = 0; i < 2; i++) greedy.release(100);
  modest.hold(100);
});

test("SendBuffers share the calls in batches, and each has room for some", async () => {
  const calls = new SharedLimit({ most: 10, leastEach: 2 });
  const limit = Number.POSITIVE_INFINITY;
  const [greedy, modest] = [0, 1].map(
    () => new SendBuffer({ bytesMax: limit, waitingBytesMax: limit, calls }),
  ) as [SendBuffer, SendBuffer];
  greedy.take(0, 10);
  assert.not(greedy.hasRoom);
  modest.take(0, 1);
  assert.ok(modest.hasRoom);
  modest.take(0, 1);
  assert.not(modest.hasRoom);
  const freed = modest.freed();
  modest.free(0, 1);
  await freed;
});

test("HEAP_BYTES_MAX is less than the heap, and no trifle", () => {
  assert.ok(HEAP_BYTES_MAX > 10_000_000, `${HEAP_BYTES_MAX}`);
});

test.run();

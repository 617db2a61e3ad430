// Large frames, which travel beside the ring, while the ring's positions wrap.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { FrameReceiver } from "./receiver.ts";
import { frameBytesMax, ringBuffer, ringProgress } from "./ring.ts";
import { FrameSender } from "./sender.ts";
import { AtomicWords } from "./shared_words.ts";

const test = suite("FrameSender");

const RING_BYTES = 1 << 20;
/** A lap of one frame of each size: the writer returns to the start early, after the second. */
const LAP = [new Uint8Array(8), new Uint8Array(130 << 10)];
const LARGE = new Uint8Array(9 << 20);

function connected() {
  const buffer = ringBuffer(RING_BYTES);
  const memory = { buffer, words: new AtomicWords(buffer) };
  const received: number[] = [];
  const receiver = new FrameReceiver(memory, {
    post: () => sender.sendWaiting(),
    take: (fields) => void received.push(fields.bytes().length),
  });
  const sender = new FrameSender(memory, (message) => {
    if (message !== 0) receiver.bring(message);
  });
  const send = (bytes: Uint8Array): void => {
    sender.begin(4 + bytes.length).bytes(bytes);
    sender.end();
  };
  assert.ok(LARGE.length > frameBytesMax(buffer));
  return { send, receiver, received };
}

// 2,048 laps are 2^31 positions.
for (const laps of [2047, 2049, 3000, 4095, 4096, 4097]) {
  test(`FrameSender delivers a large frame ${laps} laps after the previous one`, () => {
    const { send, receiver, received } = connected();
    for (const bytes of [
      LARGE,
      ...Array<Uint8Array[]>(laps + 1)
        .fill(LAP)
        .flat(),
      LARGE,
    ]) {
      send(bytes);
      while (receiver.read());
    }
    assert.is(received.length, 2 * laps + 4);
    assert.is(received.at(-1), LARGE.length);
  });
}

test("FrameSender holds back large frames until the earlier ones are read", () => {
  const { send, receiver, received } = connected();
  for (let i = 0; i < 3; i++) send(LARGE);
  for (const count of [1, 2, 3]) {
    receiver.read();
    assert.is(received.length, count);
  }
});

test("ringProgress shows frames that are unread or wait for the ring, and nothing else", () => {
  const buffer = ringBuffer(RING_BYTES);
  const memory = { buffer, words: new AtomicWords(buffer) };
  const progress = ringProgress(buffer);
  // The reader's wake-up message is lost.
  const receiver = new FrameReceiver(memory, { post: () => undefined, take: () => undefined });
  const sender = new FrameSender(memory, (message) => message === 0 || receiver.bring(message));
  assert.is(progress(), undefined);
  for (const bytes of [LARGE, LARGE]) {
    sender.begin(4 + bytes.length).bytes(bytes);
    sender.end();
  }
  const unread = progress();
  receiver.read();
  assert.type(unread, "number");
  assert.type(progress(), "number");
  assert.is.not(progress(), unread);
  sender.sendWaiting();
  receiver.read();
  assert.is(progress(), undefined);
});

test.run();

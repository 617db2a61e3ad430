// Both ends of a ring on one thread: what has room, what is read, and when room comes back.

import { seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { frameBytesMax, RingReader, RingWriter, ringBuffer } from "./ring.ts";
import { AtomicWords } from "./shared_words.ts";

const test = suite("reactors/ring/ring");

function ends(bytes = 1024) {
  const buffer = ringBuffer(bytes);
  const words = new AtomicWords(buffer);
  const writer = new RingWriter(words, buffer);
  const reader = new RingReader(words, buffer);
  const memory = new Uint8Array(buffer);
  /** False: no room. */
  const write = (length: number, value: number): boolean => {
    const start = writer.claim(length);
    if (start < 0) return false;
    memory.fill(value, start, start + length);
    writer.publish(length);
    return true;
  };
  /** The frames that are there: their positions, by their values. */
  const read = (): Map<number, number> => {
    const frames = new Map<number, number>();
    reader.look();
    while (reader.take()) {
      const content = memory.subarray(reader.start, reader.start + reader.length);
      assert.ok(content.every((byte) => byte === content[0]));
      frames.set(content[0] as number, reader.position);
    }
    return frames;
  };
  return { writer, reader, write, read, buffer };
}

test("RingReader gives frames in order, each once", () => {
  const { write, read } = ends();
  assert.equal([...read()], []);
  for (const value of [1, 2, 3]) assert.ok(write(value * 7, value));
  assert.equal([...read().keys()], [1, 2, 3]);
  assert.equal([...read()], []);
});

test("RingWriter has room again where frames were given back, whatever their order", () => {
  const { write, read, reader } = ends();
  for (const value of [1, 2, 3, 4]) assert.ok(write(240, value));
  assert.not(write(240, 5), "the ring is full");
  const held = read();
  for (const value of [3, 2]) reader.giveBack(held.get(value) as number);
  assert.not(write(240, 5), "the oldest is still held");
  reader.giveBack(held.get(1) as number);
  for (const value of [5, 6, 7]) assert.ok(write(240, value));
  assert.not(write(240, 8), "the fourth is still held");
  assert.equal([...read().keys()], [5, 6, 7]);
});

test("RingReader.giveBack refuses a frame that has been given back", () => {
  const { write, read, reader } = ends();
  for (const value of [1, 2]) write(8, value);
  const held = read();
  reader.giveBack(held.get(2) as number);
  assert.throws(() => reader.giveBack(held.get(2) as number), /released only once/);
  reader.giveBack(held.get(1) as number);
  assert.throws(() => reader.giveBack(held.get(1) as number), /released only once/);
});

test("a frame of the largest size has room wherever the last one has ended", () => {
  for (let length = 0; length < 1024; length += 8) {
    const { write, read, reader, buffer } = ends();
    const giveAllBack = () => read().forEach((position) => reader.giveBack(position));
    for (const part of [length / 2, length / 2]) {
      if (part > frameBytesMax(buffer)) continue;
      assert.ok(write(part, 1));
      giveAllBack();
    }
    assert.ok(write(frameBytesMax(buffer), 2), `behind ${length} bytes`);
    giveAllBack();
  }
});

test("a ring goes on when its positions wrap at 2^32", () => {
  // Far enough: each frame moves the position by a quarter of 1 GB, of which no page is touched.
  const buffer = ringBuffer(1 << 30);
  const words = new AtomicWords(buffer);
  const writer = new RingWriter(words, buffer);
  const reader = new RingReader(words, buffer);
  const length = frameBytesMax(buffer);
  for (let i = 0; i < 40; i++) {
    assert.ok(writer.claim(length) >= 0, `frame ${i}`);
    writer.publish(length);
    assert.ok(reader.look() && reader.take());
    assert.is(reader.length, length);
    reader.giveBack(reader.position);
  }
});

test("a sleeping reader or waiting writer is woken once", () => {
  const { write, read, reader, writer } = ends();
  assert.not(writer.mustWake(), "it is awake");
  assert.ok(reader.sleep());
  write(8, 1);
  assert.ok(writer.mustWake());
  assert.not(writer.mustWake(), "a message is on its way");
  assert.not(reader.sleep(), "something is there");
  read();
  assert.not(reader.mustWake(), "the writer does not wait for space");
  writer.waitForRoom();
  assert.ok(reader.mustWake());
  assert.not(reader.mustWake());
});

test("a ring keeps what is written whole, whatever is held for how long", () => {
  const random = seededRandom(7);
  const { write, read, reader } = ends(4096);
  const held: number[] = [];
  let [written, seen] = [0, 0];
  while (seen < 20_000) {
    for (let tries = random.below(5); tries > 0; tries--) {
      if (write(1 + random.below(900), written % 251)) written++;
    }
    for (const [value, position] of read()) {
      assert.is(value, seen++ % 251);
      held.push(position);
    }
    while (held.length > random.below(12)) {
      reader.giveBack(held.splice(random.below(held.length), 1)[0] as number);
    }
  }
});

test("ringBuffer takes powers of two", () => {
  assert.throws(() => ringBuffer(3000), /power of two: bytes=3000/);
  assert.throws(() => ringBuffer(512), /power of two/);
});

test.run();

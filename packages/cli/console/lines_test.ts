// Lines of standard input: encodings, chunk boundaries and limits.

import { reason } from "@odradek/base";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readByteLines, readLines } from "./lines.ts";

const test = suite("console/lines");

const LIMIT = { bytesMax: 1000 };

async function* chunked(bytes: Uint8Array, size: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function allLines(input: AsyncIterable<Uint8Array>): Promise<Buffer[]> {
  return (await Array.fromAsync(readByteLines(input, LIMIT), (lines) => [...lines])).flat();
}

async function linesOf(bytes: Uint8Array, size = 64, as: BufferEncoding = "utf8") {
  const lines = await allLines(chunked(bytes, size));
  return lines.map((line) => line.toString(as));
}

test("readByteLines converts UTF-16 and drops byte-order marks, wherever chunks end", async () => {
  const text = "Müller 🦄\r\n\r\nLee\r\n";
  const utf16 = () => Buffer.from(`\uFEFF${text}`, "utf16le");
  const forms = [Buffer.from(text), Buffer.from(`\uFEFF${text}`), utf16(), utf16().swap16()];
  for (const bytes of forms) {
    for (const size of [1, 2, 3, 64]) {
      assert.equal(await linesOf(bytes, size), ["Müller 🦄", "", "Lee"]);
    }
  }
});

test("readByteLines drops the marks of joined files only after an initial mark", async () => {
  assert.equal(await linesOf(Buffer.from("\uFEFFa\n\uFEFFb")), ["a", "b"]);
  assert.equal(await linesOf(Buffer.from("a\n\uFEFFb")), ["a", "\uFEFFb"]);
  assert.equal(await linesOf(Buffer.from("\uFEFF")), []);
});

test("readByteLines keeps any bytes between line endings", async () => {
  const byte = fc.oneof(fc.constantFrom(0x0a, 0x0d), fc.integer({ min: 0, max: 255 }));
  const keeps = async (rest: number[], size: number): Promise<void> => {
    const bytes = Buffer.from([0x4d, 0xfc, ...rest]);
    const expected = bytes.toString("latin1").split(/\r\n|\r|\n/);
    if (expected.at(-1) === "") expected.pop();
    assert.equal(await linesOf(bytes, size, "latin1"), expected);
  };
  const sizes = fc.integer({ min: 1, max: 9 });
  await fc.assert(fc.asyncProperty(fc.array(byte), sizes, keeps), { seed: 1, numRuns: 300 });
});

test("readByteLines returns a short line without waiting for more input", async () => {
  async function* input(): AsyncGenerator<Uint8Array> {
    yield Buffer.from("y\n");
    assert.unreachable();
  }
  assert.is(String([...(await readByteLines(input(), LIMIT).next()).value]), "y");
});

test("readByteLines stops reading as soon as a line exceeds the limit", async () => {
  let chunks = 0;
  async function* input(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(`${"x".repeat(1000)}\r\n`);
    while (++chunks < 100) yield Buffer.alloc(100, "x");
  }
  assert.is(
    await allLines(input()).catch(reason),
    "Cannot read standard input: line 2 is longer than the limit of 1000 bytes",
  );
  assert.is(chunks, 11);
});

test("readByteLines rejects invalid UTF-16, and UTF-32", async () => {
  const problem = (hex: string) => linesOf(Buffer.from(hex, "hex")).then(String, reason);
  assert.match(await problem("fffe610062"), "is not valid UTF-16LE");
  assert.match(await problem("fffe00d86100"), "is not valid UTF-16LE");
  assert.match(await problem("fffe000061000000"), "contains NUL characters; save it as UTF-8");
});

test("readLines rejects a line that is not UTF-8", async () => {
  const lines = readLines(chunked(Buffer.from("a\nMüller\n", "latin1"), 64));
  assert.match(await Array.fromAsync(lines).then(String, reason), "line 2 is not valid UTF-8");
});

test.run();

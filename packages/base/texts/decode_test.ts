// Text files as editors save them.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { decodeText, detectEncoding } from "./decode.mjs";

const test = suite("texts/decode");

const TEXT = "node.id=1\r\nbroker.rack=Düsseldorf 🚀\r\n";

const bigEndian = (text: string): Buffer => Buffer.from(text, "utf16le").swap16();

const FORMS: readonly (readonly [string, Uint8Array])[] = [
  ["UTF-8", Buffer.from(TEXT)],
  ["UTF-8 with a mark, as Notepad saves it", Buffer.from(`\uFEFF${TEXT}`)],
  ["UTF-16 with a mark, as PowerShell saves it", Buffer.from(`\uFEFF${TEXT}`, "utf16le")],
  ["UTF-16 of the other order, with a mark", bigEndian(`\uFEFF${TEXT}`)],
  ["UTF-16 without a mark", Buffer.from(TEXT, "utf16le")],
  ["UTF-16 of the other order, without a mark", bigEndian(TEXT)],
];

for (const [form, bytes] of FORMS) {
  test(`decodeText reads ${form}`, () => {
    assert.is(decodeText(bytes), TEXT);
  });
}

test("decodeText drops the marks of files that somebody has joined", () => {
  const joined = Buffer.from("\uFEFFa=1\n\uFEFFb=\uFEFF2\r\uFEFF\uFEFFc=3");
  assert.is(decodeText(joined), "a=1\nb=\uFEFF2\rc=3");
});

test("decodeText takes an empty file, and one of a single character", () => {
  for (const text of ["", "a", "\uFEFF"]) {
    assert.is(decodeText(Buffer.from(text)), text.replace("\uFEFF", ""));
  }
});

test("decodeText refuses what is no Unicode, unless it is told what that is", () => {
  const latin = Buffer.from("broker.rack=Düsseldorf", "latin1");
  assert.throws(() => decodeText(latin), /^line 1 is not valid UTF-8; save the file as UTF-8$/);
  assert.is(decodeText(latin, { otherwise: "windows-1252" }), "broker.rack=Düsseldorf");
  const odd = Buffer.from("\uFEFFabc", "utf16le").subarray(0, 7);
  const otherwise = { otherwise: "windows-1252" } as const;
  assert.throws(() => decodeText(odd, otherwise), /^it is not valid UTF-16LE; save the file as/);
});

test("decodeText names the first invalid line", () => {
  const bytes = Buffer.concat([Buffer.from("ü\uFFFD\n\n"), Buffer.from("ü\nü\n", "latin1")]);
  assert.throws(() => decodeText(bytes), /^line 3 is not valid UTF-8/);
});

test("decodeText does not fall back to Windows-1252 after a byte-order mark", () => {
  const bytes = Buffer.concat([Buffer.from("\uFEFFa=1\n"), Buffer.from("b=ü", "latin1")]);
  assert.throws(() => decodeText(bytes, { otherwise: "windows-1252" }), /^line 2 is not valid/);
});

test("decodeText rejects UTF-32", () => {
  for (const hex of ["fffe000061000000", "0000feff00000061"]) {
    assert.throws(() => decodeText(Buffer.from(hex, "hex")), /^UTF-32 is not supported/);
  }
});

test("detectEncoding does not take binary data with one zero byte for UTF-16", () => {
  const detect = (hex: string) => detectEncoding(Buffer.from(hex, "hex"), { mayBeBinary: true });
  assert.is(detect("00414243").encoding, "utf-8");
  assert.is(detect("00000001").encoding, "utf-8");
  assert.is(detect("00410042").encoding, "utf-16be");
});

test.run();

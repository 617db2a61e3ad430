// Text files as editors save them.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { decodeText } from "./decode.ts";

const test = suite("texts/decode");

const TEXT = "node.id=1\r\nbroker.rack=Düsseldorf 🚀\r\n";

const bigEndian = (text: string): Buffer => Buffer.from(text, "utf16le").swap16();

const FORMS: readonly (readonly [string, Uint8Array])[] = [
  ["UTF-8", Buffer.from(TEXT)],
  ["UTF-8 with a mark, as Notepad saves it", Buffer.from(`\uFEFF${TEXT}`)],
  ["UTF-16 with a mark, as PowerShell saves it", Buffer.from(`\uFEFF${TEXT}`, "utf16le")],
  ["UTF-16 of the other order, with a mark", bigEndian(`\uFEFF${TEXT}`)],
];

for (const [form, bytes] of FORMS) {
  test(`decodeText reads ${form}`, () => {
    assert.is(decodeText(bytes), TEXT);
  });
}

test("decodeText drops the marks of concatenated files", () => {
  const joined = Buffer.from("\uFEFFa=1\n\uFEFFb=\uFEFF2\r\uFEFF\uFEFFc=3");
  assert.is(decodeText(joined), "a=1\nb=\uFEFF2\rc=3");
});

test("decodeText takes an empty file, and one of a single character", () => {
  for (const text of ["", "a", "\uFEFF"]) {
    assert.is(decodeText(Buffer.from(text)), text.replace("\uFEFF", ""));
  }
});

test("decodeText rejects other encodings, and names the remedy", () => {
  const cases = [
    [Buffer.from("broker.rack=Düsseldorf", "latin1"), "is not valid UTF-8"],
    [Buffer.from("efbbbf61fc", "hex"), "is not valid UTF-8"],
    [Buffer.from("\uFEFFabc", "utf16le").subarray(0, 7), "is not valid UTF-16LE"],
    [Buffer.from("node.id=1", "utf16le"), "contains NUL characters"],
    [bigEndian("node.id=1"), "contains NUL characters"],
    [Buffer.from("fffe000061000000", "hex"), "contains NUL characters"],
    [Buffer.from("0000feff00000061", "hex"), "is not valid UTF-8"],
  ] as const;
  for (const [bytes, problem] of cases) {
    assert.throws(() => decodeText(bytes), new RegExp(`^it ${problem}; save it as UTF-8$`));
  }
});

test.run();

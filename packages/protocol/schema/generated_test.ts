// Generated codecs behave exactly like interpreted ones, for valid and for invalid input.

import { execFileSync } from "node:child_process";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Reader } from "../wire/reader.ts";
import { Writer } from "../wire/writer.ts";
import { array, EncodedArray } from "./array.ts";
import type { AnyCodec } from "./generated.ts";
import { int8, int16, int64, string } from "./primitives.ts";
import { struct, structType } from "./struct.ts";

const test = suite("schema/generated");

const TYPE = structType({
  "first": int8,
  "odd name": string.nullable(2).default("a"),
  "late": int16.since(2).default(7),
  "ignored": int8.since(3).ignorable(),
  "items": array({ id: int64, note: string.tag(0).since(2) }).nullable(),
  "names": array(string),
  "inner": struct({ id: int8.default(-1) })
    .since(2)
    .tag(1),
});

/** The interpreted and the generated codec of a version. */
function codecs(version: number): AnyCodec[] {
  const form = { version, flexible: version >= 2 };
  return [false, true].map((isGenerated) => TYPE.compile({ ...form, isGenerated }) as AnyCodec);
}

function resultOf(action: () => unknown): unknown {
  try {
    return action();
  } catch (error) {
    return String(error);
  }
}

function encoded(codec: AnyCodec, draft: unknown): Uint8Array {
  const writer = new Writer();
  codec.write(writer, draft);
  return writer.finishWhole();
}

const version = fc.integer({ min: 1, max: 3 });
const small = fc.constantFrom(0, 1, 7, -1);
const text = fc.constantFrom("", "a", "é", "a", "", null);
const item = fc.record({ id: fc.bigInt(-9n, 9n), note: text }, { requiredKeys: ["id"] });
const draft = fc.record(
  {
    "first": small,
    "odd name": text,
    "late": small,
    "ignored": small,
    "items": fc.option(fc.array(item, { maxLength: 2 })),
    "names": fc.array(text, { maxLength: 2 }),
    "inner": fc.record({ id: small }),
  },
  { requiredKeys: [] },
);

test("generated codecs write and reject the same drafts as interpreted ones", async () => {
  assert.is.not(`${codecs(1)[0]?.write}`, `${codecs(1)[1]?.write}`, "the code is generated");
  const property = fc.property(version, draft, (version, draft) => {
    const [expected, actual] = codecs(version).map((one) => resultOf(() => encoded(one, draft)));
    assert.equal(actual, expected);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

test("generated codecs read and reject the same bytes as interpreted ones", async () => {
  const edits = fc.array(fc.tuple(fc.nat(), fc.constantFrom(0, 1, 2, 0xff)), { maxLength: 2 });
  const property = fc.property(version, draft, edits, (version, draft, edits) => {
    const bytes = resultOf(() => encoded(codecs(version)[0] as AnyCodec, draft));
    if (!(bytes instanceof Uint8Array)) return;
    for (const [at, byte] of edits) bytes[at % bytes.length] = byte;
    const [expected, actual] = codecs(version).map((codec) => {
      const reader = new Reader(bytes);
      return [resultOf(() => Object.entries(codec.read(reader) as object)), reader.position];
    });
    assert.equal(actual, expected);
  });
  await fc.assert(property, { seed: 1, numRuns: 1000 });
});

test("a struct reads and writes the same after many uses, also with encoded arrays", () => {
  const type = structType({ rows: array({ ids: array(int8) }) });
  const codec = type.compile({ version: 0, flexible: true }) as AnyCodec;
  const rows = [{ ids: [7] }, { ids: new EncodedArray(2, [Uint8Array.of(8), Uint8Array.of(9)]) }];
  for (let i = 0; i < 1100; i++) {
    const bytes = encoded(codec, { rows });
    assert.equal([...bytes], [3, 2, 7, 0, 3, 8, 9, 0, 0]);
    assert.equal(codec.read(new Reader(bytes)), { rows: [{ ids: [7] }, { ids: [8, 9] }] });
  }
});

test("frequent messages are interpreted where the runtime forbids code generation", () => {
  const code = `import { ResponseHeader as header } from "${import.meta.resolve("../header.ts")}";
    console.log(header.decode(header.encode({ correlationId: 7 }, 1), 1).correlationId + "");`;
  const flags = ["--conditions=odradek", "--disallow-code-generation-from-strings"];
  const args = [...flags, "--input-type=module", "--eval", code];
  assert.is(execFileSync(process.execPath, args, { encoding: "utf8" }), "7\n");
});

test.run();

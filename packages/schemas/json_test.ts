// The lossless JSON parser against `JSON.parse`.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { InvalidSchema } from "./invalid_schema.ts";
import { parseJson, printJson } from "./json.ts";
import { Budget } from "./limits.ts";
import { Dice } from "./testing/dice.ts";

const test = suite("lossless JSON");

const reprinted = (text: string, indent = ""): string =>
  printJson(parseJson(text, new Budget()), indent);

test("numbers and the order of keys are kept; comments are not", () => {
  const text = '{"b":9223372036854775807,"2":1.50,"1":[],"__proto__":{}}';
  assert.is(reprinted(`/* a */ ${text} // b`), text);
  assert.is(reprinted('{"a":[1,{}]}', "  "), JSON.stringify({ a: [1, {}] }, null, 2));
});

test("it accepts and reads what JSON.parse does", async () => {
  const outcome = (read: () => unknown, error: new () => Error): string => {
    try {
      return JSON.stringify(read());
    } catch (thrown) {
      assert.instance(thrown, error);
      return "invalid";
    }
  };
  const stringUnit = fc.constantFrom(...`a1 "\\/\n\u001f\u2028é😀`, "\ud800");
  const agreement = fc.property(fc.json({ stringUnit }), fc.nat(), (valid, seed) => {
    for (const text of [valid, new Dice(seed).damaged(valid)]) {
      const expected = outcome(() => JSON.parse(text), SyntaxError);
      if (expected === "invalid" && text.includes("/")) continue;
      assert.is(
        outcome(() => JSON.parse(reprinted(text)), InvalidSchema),
        expected,
        text,
      );
    }
  });
  await fc.assert(agreement, { seed: 1, numRuns: 300 });
});

test.run();

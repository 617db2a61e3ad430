// Properties files as keys: what must not be overlooked.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parseProperties } from "./properties.ts";

const test = suite("configs/sources/properties");

function refusal(text: string): string {
  try {
    parseProperties(text, "server.properties");
  } catch (thrown) {
    assert.instance(thrown, Fault);
    return (thrown as Fault).message;
  }
  return "it was taken";
}

test("parseProperties names the file and the line of a broken escape", () => {
  const message = "Cannot read server.properties, line 2: \\u must be followed by four " +
    "hexadecimal digits";
  assert.is(refusal("a=1\nb=\\u00zz"), message);
});

test("parseProperties refuses a key that only looks like one", () => {
  const key = "authorizer.class.name";
  const names = [`\u00a0${key}`, `\u200b${key}`, `authorizer\u200d.class.name`, `${key}\u2060`];
  for (const name of names) {
    const code = /[^a-z.]/.exec(name)?.[0].charCodeAt(0).toString(16).toUpperCase();
    assert.is(
      refusal(`# first\n${name}=x`),
      `Cannot read server.properties, line 2: the name ${key} contains an invisible character ` +
        `(U+${code?.padStart(4, "0")}); retype it`,
    );
  }
});

test("parseProperties leaves values and names with blanks alone", () => {
  const text = "a=\u00a01\u200b\nb\\ c\\td=2\nü=3";
  const pairs = parseProperties(text).map(({ name, text }) => [name, text]);
  assert.equal(pairs, [["a", "\u00a01\u200b"], ["b c\td", "2"], ["ü", "3"]]);
});

test.run();

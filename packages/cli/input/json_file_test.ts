// Errors in JSON files name the line, the field and the value.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { run } from "../program.ts";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { readJson } from "./json_file.ts";
import { scanJson } from "./json_syntax.ts";

const test = suite("input/json_file");

const DELETE_RECORDS = ["delete-records", "--offset-json-file"];
const ELECTION = ["leader-election", "--election-type", "preferred", "--path-to-json-file"];

/** The error of a command that rejects its file before it connects. */
function errorOf(command: readonly string[], text: string): Promise<string> {
  return inTemporaryDirectory(async (folder) => {
    const path = join(folder, "file.json");
    await writeFile(path, text);
    const terminal = new MemoryTerminal();
    assert.is(await run([...command, path, "--bootstrap-server", "127.0.0.1:1"], terminal), 1);
    return terminal.remarks.join("\n").replace(path, "FILE");
  });
}

const withEntry = (entry: string): string =>
  `{"partitions":[\r\n{"topic":"a","partition":0,"offset":1},\r\n${entry}\r\n]}`;

test("an invalid entry is reported with its line, field and value", async () => {
  const cases: readonly (readonly [string, string])[] = [
    ['{"topic":"a","partition":"two"}', '.partition is "two"; expected an integer without quotes'],
    ['{"topic":"a","partition":-1}', ".partition is -1; expected an integer of at least 0"],
    ['{"topic":"a","partition":1.5}', ".partition is 1.5; expected an integer with all its digits"],
    ['{"topic":"a ","partition":1}', '.topic is "a "; expected a topic name'],
    ['{"Topic":"a"}', '.topic is missing from {"Topic":"a"}; expected a topic name'],
    ["7", ' is 7; expected an object with the field "topic"'],
  ];
  for (const command of [DELETE_RECORDS, ELECTION]) {
    for (const [entry, problem] of cases) {
      const error = await errorOf(command, withEntry(entry));
      assert.match(error, `Cannot use "FILE", line 3: partitions[1]${problem}`);
    }
  }
});

test("delete-records rejects an offset without all its digits, shown as written", async () => {
  for (const offset of ["9007199254740993", "1.23457E+11", "1e3"]) {
    const text = withEntry(`{"topic":"a","partition":1,"offset":${offset}}`);
    assert.match(await errorOf(DELETE_RECORDS, text), `partitions[1].offset is ${offset}; `);
  }
});

test("a syntax error is reported with its line and column", async () => {
  const cases: readonly (readonly [string, string])[] = [
    ["", "line 1, column 1: expected a value, found the end of the file"],
    ['{"a":[1,\n]}', "line 2, column 1: expected a value, found ']}'"],
    ["{\r“a”:1}", "line 2, column 1: expected a value or a field name in straight double quotes"],
    ['{"a":"C:\\data"}', "line 1, column 6: expected a string that is closed on its line"],
    ['{"a":1\n"b":2}', `line 2, column 1: expected "," or a closing bracket, found '"b":2}'`],
    ["{\n// plan\n}", "line 2, column 1: expected JSON without comments"],
    ["{}\n{}", "line 2, column 1: expected the end of the file"],
  ];
  for (const [text, problem] of cases) {
    assert.match(await errorOf(ELECTION, text), `Cannot read "FILE" as JSON: ${problem}`);
  }
});

test("deep nesting is rejected with the limit, also under version", async () => {
  const deep = "[".repeat(200_000) + "]".repeat(200_000);
  for (const text of [deep, `{"version":${deep}}`]) {
    assert.match(await errorOf(DELETE_RECORDS, text), "nested deeper than the limit of 64 levels");
  }
  scanJson("[".repeat(64) + "]".repeat(64));
});

test("readJson rejects a device that never ends", async () => {
  assert.match(await readJson("/dev/zero").then(String, reason), "limit of 67108864 bytes");
});

test("scanJson accepts exactly what JSON.parse accepts", async () => {
  const accepts = (parse: (text: string) => unknown, text: string): boolean => {
    try {
      parse(text);
      return true;
    } catch (error) {
      assert.instance(error, SyntaxError);
      return false;
    }
  };
  const inserted = fc.constantFrom("", ...'{}[],:"\\u0-+.e1 \t\n\0\u00a0');
  const agrees = fc.property(fc.json(), fc.nat(), inserted, (json, position, character) => {
    const at = position % (json.length + 1);
    const changed = [0, 1].map((cut) => json.slice(0, at) + character + json.slice(at + cut));
    for (const text of [json, ...changed]) {
      assert.is(accepts(scanJson, text), accepts(JSON.parse, text), text);
    }
  });
  await fc.assert(agrees, { seed: 1, numRuns: 1500 });
});

test.run();

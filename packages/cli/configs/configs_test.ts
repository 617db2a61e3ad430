// How the flags of `configs` are read.

import { pbkdf2Sync } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { ScramCredential } from "@odradek/client";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Failure } from "../failure.ts";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { parseAdditions, parseDeletions, withoutBrackets } from "./changes.ts";
import { type EntityFlag, readEntities } from "./entity.ts";
import { scramCredential } from "./scram.ts";

const test = suite("configs");

const isFailure = (thrown: unknown): boolean => thrown instanceof Failure;
const type = (text: string): EntityFlag => ({ flag: "type", text });
const name = (text: string): EntityFlag => ({ flag: "name", text });

test("readEntities gives names and defaults to the types before them", () => {
  const cases: [EntityFlag[], unknown[]][] = [
    [[type("topics"), name("t")], [{ type: "topics", name: "t" }]],
    [[type("brokers")], [{ type: "brokers", name: undefined }]],
    [[type("brokers"), { flag: "default" }], [{ type: "brokers", name: null }]],
    [[type("users"), name("u"), type("clients"), { flag: "default" }], [
      { type: "users", name: "u" },
      { type: "clients", name: null },
    ]],
    [[type("users"), type("clients"), name("u"), name("c")], [
      { type: "users", name: "u" },
      { type: "clients", name: "c" },
    ]],
    [[{ flag: "entity", entity: { type: "groups", name: "g" } }], [{ type: "groups", name: "g" }]],
  ];
  for (const [flags, entities] of cases) assert.equal(readEntities(flags), entities);
});

test("readEntities wants one type, or users with clients", () => {
  for (
    const flags of [
      [],
      [name("t")],
      [type("topic"), name("t")],
      [type("topics"), type("brokers")],
      [type("users"), type("ips")],
    ]
  ) assert.throws(() => readEntities(flags), isFailure);
});

test("parseAdditions leaves the commas within brackets alone", () => {
  const additions = parseAdditions("a=1, b=[x,y],c=d=e,d=,SCRAM-SHA-256=[iterations=1,password=p]");
  assert.equal([...additions], [
    ["a", "1"],
    ["b", "[x,y]"],
    ["c", "d=e"],
    ["d", ""],
    ["SCRAM-SHA-256", "[iterations=1,password=p]"],
  ]);
  assert.is(withoutBrackets("[x,y]"), "x,y");
  assert.throws(() => parseAdditions("a=1,b"), isFailure);
  assert.equal(parseDeletions("a, b,,"), ["a", "b"]);
});

test("scramCredential salts and stretches a password", async () => {
  const context = { user: "alice", terminal: new MemoryTerminal() };
  const credential = (name: string, text: string) => scramCredential(name, text, context);
  const { mechanism, iterations, salt, saltedPassword } = await credential(
    "SCRAM-SHA-512",
    "[iterations=8192,password=a=b]",
  );
  assert.equal([mechanism, iterations, saltedPassword.length], ["SCRAM-SHA-512", 8192, 64]);
  assert.ok(salt.length >= 20);
  assert.is((await credential("SCRAM-SHA-256", "[password=p,iterations=5000]")).iterations, 5000);
  const refused: [string, RegExp][] = [
    ["[iterations=8192]", /needs a password: SCRAM-SHA-256=\[password-file=…\]/],
    ["[password=]", /needs a password/],
    ["[iterations=1024,password=x]", /^Iterations 1024 is less than the minimum 4096 required for/],
    ["[iterations=99999,password=x]", /from 4096 to 16384/],
    ["[iteration=9999,password=x]", /not "iteration"/],
  ];
  for (const [text, problem] of refused) {
    const failure = await credential("SCRAM-SHA-256", text).catch((error: Error) => error);
    assert.ok(isFailure(failure), text);
    assert.match((failure as Failure).message, problem);
  }
});

test("scramCredential takes a password from a file, or asks for it twice", () =>
  inTemporaryDirectory(async (directory) => {
    const file = join(directory, "password");
    await writeFile(file, "a,b]\n");
    const saltedBy = ({ salt, iterations }: ScramCredential, password: string) =>
      new Uint8Array(pbkdf2Sync(password, salt, iterations, 32, "sha256"));
    const given = (input: string, text: string) => {
      const terminal = new MemoryTerminal(input, { isInputTyped: true });
      return scramCredential("SCRAM-SHA-256", text, { user: "alice", terminal });
    };
    const filed = await given("", `[iterations=4096,password-file=${file}]`);
    assert.equal(filed.saltedPassword, saltedBy(filed, "a,b]"));
    const typed = await given("x y\nx y\n", "[]");
    assert.equal(typed.saltedPassword, saltedBy(typed, "x y"));
    const differing = await given("x\ny\n", "[]").catch((error: Error) => error.message);
    assert.match(String(differing), /passwords do not match/);
  }));

test.run();

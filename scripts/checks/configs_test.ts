// Which keys some code follows, by the text of the sources.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checkMarks, KeyReaders } from "./configs.ts";
import { checkExtensionKeys } from "./extension_keys.ts";
import { sources } from "./sources.ts";

const test = suite("checks/configs");

/** Whether `code` in the package of the broker reads `key`. */
function reads(key: string, code: string, path = "packages/broker/some.ts"): boolean {
  return new KeyReaders([{ path, text: code }]).reads(key);
}

test("KeyReaders finds a key that is asked for", () => {
  assert.ok(reads("fetch.max.bytes", `const max = config.value("fetch.max.bytes");`));
  assert.ok(reads("leader.rate", "config().value(`${side}.rate`)"));
});

test("KeyReaders wants the field that a key is read into to be used", () => {
  const read = `interface A { readonly ms: number }\nreturn { ms: config.value("linger.ms") };`;
  assert.not.ok(reads("linger.ms", read));
  assert.ok(reads("linger.ms", `${read}\nwait(options.ms)`));
  assert.ok(reads("linger.ms", `${read}\nconst { ms: other } = options;`));
});

test("KeyReaders passes over comments, tests, and who judges keys or cannot read them", () => {
  const code = `config.value("fetch.max.bytes")`;
  assert.not.ok(reads("fetch.max.bytes", `// ${code}`));
  const others = [
    "packages/broker/some_test.ts",
    "packages/broker/testing/some.ts",
    "packages/metadata/configs/tables/log.ts",
    "packages/metadata/configs/node/consistency.ts",
    "packages/network/some.ts",
  ];
  for (const path of others) assert.not.ok(reads("fetch.max.bytes", code, path), path);
});

test("checkMarks finds every key that is marked wrongly", async () => {
  const all = await sources("packages", [".ts"]);
  const reader = { path: "packages/broker/new.ts", text: `config.value("num.io.threads")` };
  const without = all.filter(({ text }) => !text.includes(`value("fetch.max.bytes")`));
  // The check `configs` shows that the unchanged sources have no finding.
  const found = checkMarks([...without, reader]);
  assert.ok(found.includes("num.io.threads is read: take the mark noEffect off in its table"));
  assert.ok(found.some((line) => line.startsWith("no code reads fetch.max.bytes: ")));
});

test("checkExtensionKeys rejects a state key that is declared outside the table", () => {
  const problems = (text: string) =>
    checkExtensionKeys([{ path: "packages/controller/some.ts", text }]).join();
  assert.match(problems('const KEY = "odradek.new.mark";'), "declare odradek.new.mark in");
  assert.match(problems("`odradek.mirroring.new.${link}`"), "declare odradek.mirroring.new. in");
  assert.is(problems('config.value("odradek.reactors")'), "");
});

test.run();

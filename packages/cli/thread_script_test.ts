// The code cache of a bundled thread is used only if it is intact and belongs to the script.

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("thread scripts");

test("a valid cache is kept, a stale or corrupt one replaced, an unusable one ignored", () => {
  using folder = fs.mkdtempDisposableSync(join(tmpdir(), "odradek-script-"));
  const script = join(folder.path, "thread.js");
  const main = `
    import { runThreadScript } from "${import.meta.resolve("./launcher/thread_script.mjs")}";
    import { saveCodeCache } from "${import.meta.resolve("@odradek/network/code_cache")}";
    runThreadScript(new URL("${pathToFileURL(script)}"));
    saveCodeCache();`;
  const run = (word: string): void => {
    fs.writeFileSync(script, `(function (require) { require("fs").writeSync(1, "${word}"); })`);
    const options = { env: { NODE_COMPILE_CACHE: folder.path }, encoding: "utf8" } as const;
    assert.is(execFileSync(process.execPath, ["--input-type=module", "-e", main], options), word);
  };
  run("old");
  const [cache] = fs.globSync(join(folder.path, "*.code"));
  assert.ok(cache);
  const replacesCache = (word: string): boolean => {
    fs.utimesSync(cache, 0, 0);
    run(word);
    return fs.statSync(cache).mtimeMs > 0;
  };
  assert.not.ok(replacesCache("old"));
  assert.ok(replacesCache("new"), "V8 itself compares only the length of the source");
  fs.writeFileSync(cache, fs.readFileSync(cache, "latin1").replace("new", "bad"), "latin1");
  assert.ok(replacesCache("new"));
  fs.rmSync(cache);
  fs.mkdirSync(cache);
  run("new");
});

test.run();

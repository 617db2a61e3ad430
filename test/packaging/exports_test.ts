// The entry points that the packages declare.

import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../harness/folders.ts";

const test = suite("package exports");

test("every exported source file exists", () => {
  const exported = globSync("packages/*/package.json", { cwd: root }).flatMap((path) => {
    const entries = readFileSync(join(root, path), "utf8").matchAll(/"odradek": "([^*"]+\.ts)"/g);
    return Array.from(entries, ([, file = ""]) => join(dirname(path), file));
  });
  assert.ok(exported.includes("packages/client/mod.ts"));
  assert.equal(
    exported.filter((path) => !existsSync(join(root, path))),
    [],
  );
});

test.run();

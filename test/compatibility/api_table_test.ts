// The compatibility page lists exactly the APIs and features that a node advertises.

import { readFile } from "node:fs/promises";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PAGE, withCurrentTables } from "../../scripts/docs/compatibility.ts";

const test = suite("compatibility/api_table");

test("docs/reference/compatibility.md is what the task write-compatibility writes", async () => {
  const page = await readFile(PAGE, "utf8");
  assert.fixture(page, await withCurrentTables(page));
});

test("each API that is not served is listed with a reason", async () => {
  const page = await readFile(PAGE, "utf8");
  const [, reasons = ""] = /^### APIs that are not served$(.*?)^## /ms.exec(page) ?? [];
  const listed = [...reasons.matchAll(/^\| (.*?) \|/gm)].flatMap(
    ([, names = ""]) => names.match(/\b[A-Z][a-z]+[A-Z]\w+/g) ?? [],
  );
  const missing = [...page.matchAll(/^\| \d+ \| (\w+) \|.*\*\*no\*\*/gm)].map(([, name]) => name);
  assert.ok(missing.length > 0);
  assert.equal(listed.sort(), missing.sort());
});

test.run();

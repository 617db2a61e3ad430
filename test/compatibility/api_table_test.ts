// The compatibility page lists exactly the APIs and features that a node advertises.

import { readFile } from "node:fs/promises";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PAGE, withCurrentTables } from "../../scripts/docs/compatibility.ts";

const test = suite("compatibility/api_table");

test("docs/compatibility.md is what node scripts/write_compatibility.ts writes", async () => {
  const page = await readFile(PAGE, "utf8");
  assert.fixture(page, await withCurrentTables(page));
});

test.run();

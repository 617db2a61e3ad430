// The page of all configs is what the tables make of it now.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { referencePage } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../checks/sources.ts";
import { PAGE } from "./configuration.ts";

const test = suite("docs/configuration");

test("docs/reference/configuration.md is what the task write-configuration writes", async () => {
  assert.is(await readFile(join(root, PAGE), "utf8"), referencePage());
});

test.run();

// The licence texts that a package reproduces for the libraries that it bundles.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../test/harness/folders.ts";
import { root } from "../checks/sources.ts";
import { licenceOf } from "./notices.ts";

const test = suite("packaging/notices");

test("a library's licence file is taken as it is", async () => {
  const folder = join(root, "node_modules", "yaml");
  assert.is(await licenceOf(folder), await readFile(join(folder, "LICENSE"), "utf8"));
});

test("without that file, each distinct licence header is taken once", async () => {
  const licence = await licenceOf(join(root, "node_modules", "@bufbuild", "protobuf"));
  assert.is(licence.match(/^Copyright .* Buf Technologies/gm)?.length, 1);
  assert.match(licence, "Apache License, Version 2.0");
  assert.match(licence, /^Copyright 2008 Google Inc.*Redistributions in binary form/ms);
});

test("every runtime dependency has a licence text", async () => {
  const { dependencies } = JSON.parse(await readFile(join(root, "package.json"), "utf8"));
  for (const name of Object.keys(dependencies)) {
    assert.match(await licenceOf(join(root, "node_modules", name)), /copyright|licen[cs]e/i, name);
  }
});

test("a library without any licence text is rejected", async () => {
  const folder = await temporaryFolder("notices");
  try {
    await writeFile(join(folder, "index.js"), "// A module.\n");
    const outcome = await licenceOf(folder).catch((error: Error) => error.message);
    assert.match(outcome, /^Cannot bundle .*neither a licence file nor licence headers/);
  } finally {
    await removeFolder(folder);
  }
});

test.run();

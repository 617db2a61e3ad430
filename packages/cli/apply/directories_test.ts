// Which files of a directory `apply` reads, and which it protects from --prune.

import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { findManifests } from "./directories.ts";

const test = suite("findManifests");

test("a manifest with a wrong extension counts as skipped, and other files do not", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "odradek-manifests-"));
  const misnamed = {
    "b": "# Orders\n\n---\napiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic",
    "c.txt": Buffer.from("\ufeff# Billing\r\ntopics: [{name: c}]\r\n", "utf16le"),
    "d.ymal": '\ufeff{\n  "topics": []}',
  };
  const others = {
    "a.yaml": "topics: []",
    "README": "Declare topics like this:\ntopics: [{name: example}]",
    "page.md": "---\ntopics: [kafka]\n---",
    "keystore.p12": Uint8Array.of(0x30, 0x82, 0xff, 0),
    "empty": "",
  };
  for (const [name, content] of Object.entries({ ...misnamed, ...others })) {
    await writeFile(join(folder.path, name), content);
  }
  const { applied, skipped } = await findManifests([folder.path], false);
  const names = [applied, skipped].map((paths) => paths.map((path) => basename(path)));
  assert.equal(names, [["a.yaml"], Object.keys(misnamed)]);
});

test.run();

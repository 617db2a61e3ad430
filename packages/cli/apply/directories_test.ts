// Which files of a directory `apply` reads, and which it protects from --prune.

import { mkdir, mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { findManifests } from "./directories.ts";
import { readManifests } from "./files.ts";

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

test("a kustomization needs no kind, and what it includes is protected from --prune", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "odradek-manifests-"));
  await mkdir(join(folder.path, "base"));
  await writeFile(join(folder.path, "a.yaml"), "topics: [{name: a}]");
  await writeFile(join(folder.path, "base/b.yaml"), "topics: [{name: b}]");
  const read = async (text: string) => {
    await writeFile(join(folder.path, "kustomization.yaml"), text);
    return await readManifests({ file: [folder.path] });
  };
  for (const head of ["", "apiVersion: kustomize.config.k8s.io/v1beta1", "kind: Kustomization"]) {
    const { resources, spared, unreadable, warnings } = await read(
      `${head}\nresources: [a.yaml, base/]`,
    );
    assert.equal([resources.length, [...spared], unreadable], [1, ["topic b"], []]);
    assert.match(warnings.join(), "ignoring a resource of kind Kustomization");
    assert.is((await read(`${head}\nresources: [.., example.com/x]`)).unreadable.length, 2);
  }
  assert.is((await read("topics: [{name: c}]")).resources.length, 2);
});

test.run();

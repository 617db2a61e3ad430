// Tests the folder and the simulated bucket. `test/tiered/minio_test.ts` does the same for S3.

import { readdir, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { OBJECTS_CONTRACT, rejection } from "../testing/objects_contract.ts";
import { TestStore } from "../testing/test_store.ts";
import { FolderObjects } from "./folder.ts";

const test = suite("Objects");

for (const [name, check] of Object.entries(OBJECTS_CONTRACT)) {
  test(`SimulatedBucket ${name}`, () => {
    const { bucket } = new TestStore({ pageKeys: 2 });
    const unfinishedUploads = async () => bucket.unfinishedUploads.size;
    return check({ objects: bucket.connect(), partBytes: 10, unfinishedUploads });
  });

  test(`FolderObjects ${name}`, () =>
    inTemporaryDirectory((root) => {
      const unfinishedUploads = async () => (await readdir(join(root, ".incomplete"))).length;
      return check({ objects: new FolderObjects(root, 2), partBytes: 10, unfinishedUploads });
    }));
}

test("FolderObjects removes empty folders, and the temporary files of a crash", () =>
  inTemporaryDirectory(async (root) => {
    await new FolderObjects(root).beginUpload("a/b");
    const [name = ""] = await readdir(join(root, ".incomplete"));
    await utimes(join(root, ".incomplete", name), 0, 0);
    const objects = new FolderObjects(root);
    await objects.put("a/b/c", Uint8Array.of(1));
    await objects.delete("a/b/c");
    assert.equal(await readdir(root, { recursive: true }), [".incomplete"]);
  }));

test("FolderObjects names its setting if the root is unusable", () =>
  inTemporaryDirectory(async (folder) => {
    await writeFile(join(folder, "file"), "");
    const { message } = await rejection(new FolderObjects(join(folder, "file")).list("a/"));
    assert.match(message, "not a directory; check rsm.config.storage.root");
  }));

test.run();

// Tests the folder and the simulated bucket. `test/tiered/minio_test.ts` does the same for S3.

import { mkdir, readdir, rm, utimes } from "node:fs/promises";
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

test("FolderObjects is unavailable without its root, and names the setting", () =>
  inTemporaryDirectory(async (root) => {
    const [objects, bytes] = [new FolderObjects(root), Uint8Array.of(1)];
    const put = () => objects.put("a/b", bytes);
    await put();
    await rm(root, { recursive: true });
    for (const call of [put, put, () => objects.list("a/"), () => objects.get("a/b", 0, bytes)]) {
      assert.match((await rejection(call())).message, "directory; check rsm.config.storage.root");
    }
    await mkdir(root);
    await put();
  }));

test.run();

// The tests that every driver of the port `Objects` must pass.

import * as assert from "uvu/assert";
import { hasKind } from "../failure.ts";
import { getBytes, listPages, type Objects } from "../objects/objects.ts";
import { sweepPrefix } from "../writing/sweeps.ts";

export interface TestedDriver {
  /** Its listings should have pages of two keys. */
  readonly objects: Objects;
  readonly partBytes: number;
  unfinishedUploads(): Promise<number>;
}

const NOTHING = new Uint8Array(0);

export function rejection(operation: Promise<unknown>): Promise<Error> {
  return operation.then(
    () => Promise.reject(new Error("The operation has succeeded")),
    (error: Error) => error,
  );
}

async function keysUnder(objects: Objects, prefix: string): Promise<string[]> {
  const pages = await Array.fromAsync(listPages(objects, prefix));
  return pages.flat().map(({ key }) => key.slice(prefix.length));
}

export const OBJECTS_CONTRACT: Readonly<Record<string, (driver: TestedDriver) => Promise<void>>> = {
  async "reads ranges, and tells missing objects from short ones"({ objects }) {
    const key = "ranges/a=b/c";
    await objects.put(key, Uint8Array.of(9));
    await objects.put(key, Uint8Array.of(0, 1, 2, 3, 4).subarray(1));
    const shared = new Uint8Array(new SharedArrayBuffer(4));
    await objects.get(key, 1, shared.subarray(1, 3));
    assert.equal([...shared], [0, 2, 3, 0]);
    assert.equal((await objects.list("ranges/")).objects, [{ key, sizeBytes: 4 }]);
    for (const position of [1, 9]) {
      assert.ok(hasKind(await rejection(objects.get(key, position, shared)), "corrupt"));
    }
    await objects.delete(key);
    await objects.delete(key);
    assert.ok(hasKind(await rejection(objects.get(key, 0, shared)), "missing"));
  },

  async "lists in order and in pages, also while keys are deleted"({ objects }) {
    const keys = ["1/a", "1/b", "1/c", "10/a", "2/a"];
    await Promise.all(keys.toReversed().map((key) => objects.put(`list/${key}`, NOTHING)));
    assert.equal(await keysUnder(objects, "list/"), keys);
    assert.equal(await keysUnder(objects, "list/1/"), ["a", "b", "c"]);
    assert.is(await sweepPrefix(objects, "list/"), keys.length);
    assert.equal(await keysUnder(objects, "list/"), []);
  },

  async "shows a multipart upload only when it is complete"({ objects, partBytes }) {
    const upload = await objects.beginUpload("parts/a");
    await upload.putPart({ index: 1, position: partBytes, bytes: Uint8Array.of(2) });
    await upload.putPart({ index: 0, position: 0, bytes: new Uint8Array(partBytes).fill(1) });
    assert.equal(await keysUnder(objects, "parts/"), []);
    await upload.complete();
    await objects.abortUploads("parts/a");
    const seam = await getBytes(objects, "parts/a", { position: partBytes - 1, length: 2 });
    assert.equal([...seam], [1, 2]);
  },

  async "lets a sweep abort an unfinished upload"({ objects, unfinishedUploads }) {
    await objects.put("abort/a.pending", NOTHING);
    const upload = await objects.beginUpload("abort/a.log");
    await upload.putPart({ index: 0, position: 0, bytes: Uint8Array.of(1) });
    assert.is(await unfinishedUploads(), 1);
    await sweepPrefix(objects, "abort/");
    assert.is(await unfinishedUploads(), 0);
    assert.ok(hasKind(await rejection(upload.complete()), "unavailable"));
    assert.equal(await keysUnder(objects, "abort/"), []);
  },
};

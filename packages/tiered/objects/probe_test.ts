// Tests the startup test of a store, with a folder in which one operation fails.

import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { hasKind, missingObject } from "../failure.ts";
import { rejection } from "../testing/objects_contract.ts";
import { FolderObjects } from "./folder.ts";
import { intercepted } from "./intercepted.ts";
import { probeStore } from "./probe.ts";

const test = suite("probeStore");

const OPTIONS = { prefix: "cluster/", nodeId: 1, isReadOnly: false };

test("it names the operation that fails, and deletes its object if it can", () =>
  inTemporaryDirectory(async (root) => {
    const folder = new FolderObjects(root);
    for (const denied of ["put", "get", "list", "delete"]) {
      const objects = intercepted(folder, (operation, send) =>
        operation === denied ? Promise.reject(missingObject("a")) : send(),
      );
      const error = await rejection(probeStore(objects, OPTIONS));
      assert.ok(hasKind(error, "unavailable"));
      assert.match(error.message, `${denied.toUpperCase()} failed`);
      assert.is((await folder.list("cluster/")).objects.length, denied === "delete" ? 1 : 0);
    }
    await probeStore(folder, OPTIONS);
    assert.equal((await folder.list("cluster/")).objects, []);
  }));

test("a read-only node only lists", () =>
  inTemporaryDirectory(async (root) => {
    const operations: string[] = [];
    const objects = intercepted(new FolderObjects(root), (operation, send) => {
      operations.push(operation);
      return send();
    });
    await probeStore(objects, { ...OPTIONS, isReadOnly: true });
    assert.equal(operations, ["list"]);
  }));

test.run();

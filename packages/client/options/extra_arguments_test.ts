// An admin method does not ignore arguments, or act on incomplete ones.

import assert from "node:assert/strict";
import { suite } from "uvu";
import { Admin } from "../admin/admin.ts";

const test = suite("extra arguments");

test("options for a method that has none are rejected before any request", async () => {
  const unused = new Proxy({}, { get: () => assert.fail("The method used the cluster") });
  const admin = new Admin(unused as never);
  for (const name of ["deleteTopics", "deleteRecords", "deleteGroups", "deleteAcls"] as const) {
    const call = Reflect.apply(admin[name], admin, [["a"], { validateOnly: true }]);
    const message = `${name}() has no argument 2: remove it`;
    await assert.rejects(call, { kind: "configuration", message });
  }
});

test("a reassignment whose replicas are misspelled cancels nothing", async () => {
  const misspelled = [{ topic: "t", partition: 0, replica: [2] }] as never;
  const call = new Admin({} as never).alterReassignments(misspelled);
  await assert.rejects(call, { kind: "configuration", message: /^Invalid replicas .* null to/ });
});

test.run();

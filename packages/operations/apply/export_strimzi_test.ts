// The ACLs that a KafkaUser cannot express.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { exportStrimzi } from "./export_strimzi.ts";
import type { AclState } from "./state.ts";

const test = suite("export --strimzi");

function acl(principal: string, permission: AclState["permission"]): AclState {
  const resource = { resourceType: "topic", resourceName: "a", patternType: "literal" } as const;
  return { ...resource, principal, host: "*", operation: "read", permission };
}

function exportOf(...acls: AclState[]) {
  const rest = { resources: [], users: [], quotas: [], deniedSections: [], unavailableBrokers: [] };
  return exportStrimzi({ ...rest, acls, internalTopics: new Set() }, "my-cluster", []);
}

test("an Allow is not exported without a Deny that may limit it", () => {
  for (const principal of ["User:*", "Group:interns"]) {
    const acls = [acl("User:alice", "allow"), acl(principal, "deny")];
    assert.throws(() => exportOf(...acls), /cannot express 1 Deny ACL.*--only/);
  }
});

test("other omissions grant nothing, and cause a warning", () => {
  for (const omitted of [acl("User:*", "allow"), acl("User:Not_A_Name", "deny")]) {
    const { documents, warnings } = exportOf(acl("User:alice", "allow"), omitted);
    assert.equal([documents.length, warnings.length], [1, 1]);
  }
  assert.is(exportOf(acl("User:*", "deny")).warnings.length, 1);
});

test.run();

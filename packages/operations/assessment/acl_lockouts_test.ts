// Lockouts by ACLs that a cluster of super users cannot show.

import type { Acl } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { aclLockouts } from "./acl_lockouts.ts";
import type { ClusterPrincipals } from "./reads.ts";

const test = suite("aclLockouts");

const PRINCIPALS: ClusterPrincipals = {
  caller: "User:ops",
  host: "10.0.0.1",
  mechanism: "PLAIN",
  superUsers: [],
  nodes: [{ principal: "User:node", mechanism: "PLAIN" }],
  isOpenWithoutAcls: false,
  isReported: true,
};

function allow(user: string, operation: Acl["operation"], host = "*"): Required<Acl> {
  const resource = { resourceType: "cluster", resourceName: "kafka-cluster" } as const;
  const entry = { principal: `User:${user}`, operation, host, permission: "allow" } as const;
  return { ...resource, ...entry, patternType: "literal" };
}

function lockedOut(...args: Parameters<typeof aclLockouts>): unknown[] {
  return aclLockouts(...args).map(({ message }) => /User:(\w+)/.exec(message)?.[1]);
}

test("the first ACL on an open cluster locks out all who are not super users", () => {
  const change = { createAcl: [allow("app", "describe")] };
  const open = { ...PRINCIPALS, isOpenWithoutAcls: true };
  assert.equal(lockedOut([], change, open), ["node", "ops"]);
  assert.equal(lockedOut([], change, { ...open, superUsers: ["User:node", "User:ops"] }), []);
});

test("a replacement counts only if it covers the caller's address", () => {
  const old = [allow("ops", "all")];
  const from = (host: string) => ({ deleteAcl: old, createAcl: [allow("ops", "alter", host)] });
  assert.equal(lockedOut(old, from("10.0.0.0/8"), PRINCIPALS), []);
  assert.equal(lockedOut(old, from("10.0.0.2"), PRINCIPALS), ["ops"]);
});

test("where brokers do not report their principal, ClusterAction identifies it", () => {
  const acls = [allow("kafka", "cluster-action", "10.1.0.0/16")];
  assert.equal(lockedOut(acls, { deleteAcl: acls }, PRINCIPALS), []);
  const unreported = { ...PRINCIPALS, nodes: [], isReported: false };
  assert.equal(lockedOut(acls, { deleteAcl: acls }, unreported), ["kafka"]);
});

test.run();

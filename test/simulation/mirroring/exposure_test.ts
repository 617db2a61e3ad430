// A link stops if this cluster would serve records that the source's ACLs protect.
// Runs in test:full.

import { type Acl, unwrap } from "@odradek/client";
import { type LinkChange, planLink } from "@odradek/operations/mirroring/links";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertFails, scenariosOf } from "./scenario.ts";
import { AUTHORIZER, type Site, TOPIC } from "./site.ts";

const test = suite("mirrors of protected topics");
const scenario = scenariosOf(test);
const CLOSED = { settings: AUTHORIZER };
const OPEN = { settings: { ...AUTHORIZER, "allow.everyone.if.no.acl.found": true } };
const CLUSTER_AUTHORIZATION_FAILED = 31;

async function addAcl({ admin }: Site, principal: string, given: Partial<Acl> = {}): Promise<void> {
  const acl = { resourceType: "topic", resourceName: TOPIC, operation: "read" } as const;
  (await admin.createAcls([{ ...acl, principal, permission: "allow", ...given }])).forEach(unwrap);
}

async function obstacles(site: Site, change: LinkChange = {}): Promise<string> {
  await site.pass(1000);
  return (await planLink(site.context, "a", change)).obstacles.join();
}

scenario("a cluster without an authorizer needs the flag", { a: CLOSED }, async (a, b) => {
  assert.is(await obstacles(b), "");
  await addAcl(a, "User:billing");
  for (const change of [{}, { copiesAcls: true }, { topicPattern: "future.*" }]) {
    assert.match(await obstacles(b, change), /The source has ACLs.*no authorizer.*--allow-access/);
  }
  const { warnings } = await planLink(b.context, "a", { allowAccess: true });
  assert.match(warnings.join(), "The source has ACLs");
  await b.mirror(a, { allowAccess: true, topicPattern: TOPIC });
  assert.is(await obstacles(b, { bytesPerSecond: 1e6 }), "");
  assert.match(await obstacles(b, { topicPattern: ".*" }), "--allow-access");
});

scenario("a source that hides its ACLs counts as protected", { a: CLOSED }, async (a, b) => {
  a.edit(DescribeAcls, (response) => ({ ...response, errorCode: CLUSTER_AUTHORIZATION_FAILED }));
  assert.match(await obstacles(b), /no authorizer.*--allow-access/);
});

scenario("a mirror without ACLs must not be open to all", { a: CLOSED, b: OPEN }, async (a, b) => {
  await a.createTopic("public");
  await addAcl(a, "User:billing", { resourceName: "ord", patternType: "prefixed" });
  assert.match(await obstacles(b), /No ACL matches 1 topic \(orders\).*--acls.*--allow-access/);
  assert.is(await obstacles(b, { topicPattern: "public" }), "");
  assert.is(await obstacles(b, { copiesAcls: true }), "");
  await addAcl(b, "User:billing");
  assert.is(await obstacles(b), "");
});

scenario("a denied principal must not become a reader", { a: CLOSED, b: CLOSED }, async (a, b) => {
  await addAcl(a, "User:intern", { permission: "deny" });
  await addAcl(b, "User:billing");
  assert.is(await obstacles(b), "");
  await addAcl(b, "User:*", { resourceName: "*" });
  assert.match(await obstacles(b), /denies Read on 1 topic \(orders\).*--allow-access/);
  await addAcl(b, "User:intern", { permission: "deny", operation: "all" });
  assert.is(await obstacles(b), "");
});

scenario("a switch checks the opposite link", { b: CLOSED }, async (a, b) => {
  await addAcl(b, "User:billing");
  await a.produce("a");
  await b.mirror(a);
  await b.catchUp(a);
  await assertFails(b.reverse(a), /no authorizer.*--allow-access/);
  await b.reverse(a, { allowAccess: true });
  await a.catchUp(b);
});

test.run();

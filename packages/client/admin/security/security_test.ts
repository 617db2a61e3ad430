// Access control lists and delegation tokens: what goes to a broker, and what comes of its answer.

import { errorCode } from "@odradek/protocol/errors";
import { CreateAcls } from "@odradek/protocol/messages/create_acls";
import { CreateDelegationToken } from "@odradek/protocol/messages/create_delegation_token";
import { DeleteAcls } from "@odradek/protocol/messages/delete_acls";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import { DescribeDelegationToken } from "@odradek/protocol/messages/describe_delegation_token";
import { ExpireDelegationToken } from "@odradek/protocol/messages/expire_delegation_token";
import { RenewDelegationToken } from "@odradek/protocol/messages/renew_delegation_token";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BrokerRefused } from "../../refused.ts";
import type { Serve } from "../../testing/fake_broker.ts";
import { FakeCluster } from "../../testing/fake_cluster.ts";
import type { Acl } from "./acls.ts";
import { Admin } from "../admin.ts";
import { unwrap } from "../outcome.ts";

const test = suite("admin/security");

function adminOf(more: (serve: Serve) => ReturnType<Serve>[]) {
  const fake = new FakeCluster({ more });
  return { fake, admin: new Admin(fake.cluster()) };
}

const RULE: Acl = {
  resourceType: "transactional-id",
  resourceName: "shop",
  patternType: "prefixed",
  principal: "User:alice",
  operation: "two-phase-commit",
  permission: "deny",
};
/** An ACL with an operation that this client does not know. */
const NEWER = { principal: "User:alice", host: "*", operation: 99, permissionType: 3 };

test("Admin.createAcls sends numbers, and tells what became of each", async () => {
  const seen: unknown[] = [];
  const { fake, admin } = adminOf((serve) => [
    serve(CreateAcls, (_, { creations }) => {
      seen.push(...creations);
      const done = { errorCode: 0, errorMessage: null };
      const refused = { errorCode: errorCode("INVALID_REQUEST"), errorMessage: "No principal" };
      return { results: creations.map((_, i) => (i === 0 ? done : refused)) };
    }),
  ]);
  const bad = { ...RULE, principal: "alice" };
  const outcomes = await fake.clock.runFor(admin.createAcls([RULE, bad]));
  assert.is(outcomes.get(RULE), true);
  assert.throws(() => unwrap(outcomes.get(bad)), /^No principal$/);
  assert.equal(seen[0], {
    resourceType: 5,
    resourceName: "shop",
    resourcePatternType: 4,
    principal: "User:alice",
    host: "*",
    operation: 15,
    permissionType: 2,
  });
});

test("Admin.describeAcls leaves out what only newer clients know", async () => {
  const acl = { principal: "User:alice", host: "10.0.0.0/8", operation: 3, permissionType: 3 };
  const filters: unknown[] = [];
  const { fake, admin } = adminOf((serve) => [
    serve(DescribeAcls, (_, filter) => {
      filters.push(filter);
      const resource = { resourceType: 2, resourceName: "t", patternType: 3 };
      return { errorCode: 0, errorMessage: null, resources: [{ ...resource, acls: [acl, NEWER] }] };
    }),
  ]);
  assert.equal(await fake.clock.runFor(admin.describeAcls({ resourceType: "topic" })), [
    {
      resourceType: "topic",
      resourceName: "t",
      patternType: "literal",
      principal: "User:alice",
      host: "10.0.0.0/8",
      operation: "read",
      permission: "allow",
    },
  ]);
  assert.equal(filters, [
    {
      resourceTypeFilter: 2,
      resourceNameFilter: null,
      patternTypeFilter: 1,
      principalFilter: null,
      hostFilter: null,
      operation: 1,
      permissionType: 1,
    },
  ]);
});

test("Admin.deleteAcls returns what was deleted, or why it was not", async () => {
  const { fake, admin } = adminOf((serve) => [
    serve(DeleteAcls, (_, { filters }) => ({
      filterResults: filters.map(({ resourceNameFilter: name }) => ({
        errorCode: 0,
        errorMessage: null,
        matchingAcls: [
          {
            errorCode: name === "t" ? 0 : errorCode("SECURITY_DISABLED"),
            errorMessage: null,
            resourceType: 2,
            resourceName: name ?? "",
            patternType: 3,
            ...NEWER,
            operation: 2,
          },
        ],
      })),
    })),
  ]);
  const [one, other] = [{ resourceName: "t" }, { resourceName: "u" }];
  const outcomes = await fake.clock.runFor(admin.deleteAcls([one, other]));
  assert.equal(
    unwrap(outcomes.get(one)).map(({ operation }) => operation),
    ["all"],
  );
  assert.is((outcomes.get(other) as BrokerRefused).error, "SECURITY_DISABLED");
});

test("Admin creates, renews, expires and describes delegation tokens", async () => {
  const seen: unknown[] = [];
  const alice = { principalType: "User", principalName: "alice" };
  const hmac = new Uint8Array([1, 2]);
  const times = { expiryTimestampMs: 2n, throttleTimeMs: 0, errorCode: 0 };
  const { fake, admin } = adminOf((serve) => [
    serve(CreateDelegationToken, (_, request) => {
      seen.push(request);
      return {
        ...alice,
        ...times,
        tokenRequesterPrincipalType: "User",
        tokenRequesterPrincipalName: "admin",
        issueTimestampMs: 1n,
        maxTimestampMs: 3n,
        tokenId: "id",
        hmac,
      };
    }),
    serve(RenewDelegationToken, (_, request) => (seen.push(request), times)),
    serve(ExpireDelegationToken, (_, request) => (seen.push(request), times)),
    serve(DescribeDelegationToken, (_, { owners }) => {
      seen.push(owners);
      return { errorCode: errorCode("DELEGATION_TOKEN_AUTH_DISABLED"), tokens: [] };
    }),
  ]);
  const asked = { owner: "User:alice", renewers: ["User:bob:x"] };
  assert.equal(await fake.clock.runFor(admin.createDelegationToken(asked)), {
    tokenId: "id",
    hmac,
    owner: "User:alice",
    requester: "User:admin",
    renewers: ["User:bob:x"],
    issuedMs: 1,
    expiresMs: 2,
    endsMs: 3,
  });
  assert.is(await fake.clock.runFor(admin.renewDelegationToken(hmac, 5)), 2);
  assert.is(await fake.clock.runFor(admin.expireDelegationToken(hmac)), 2);
  const described = fake.clock.runFor(admin.describeDelegationTokens());
  assert.instance(await described.catch((error: unknown) => error), BrokerRefused);
  assert.equal(seen, [
    {
      ownerPrincipalType: "User",
      ownerPrincipalName: "alice",
      renewers: [{ principalType: "User", principalName: "bob:x" }],
      maxLifetimeMs: -1n,
    },
    { hmac, renewPeriodMs: 5n },
    { hmac, expiryTimePeriodMs: -1n },
    null,
  ]);
  assert.throws(() => admin.createDelegationToken({ owner: "alice" }), /such as User:alice/);
});

test.run();

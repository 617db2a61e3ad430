// Tests authentication and ACLs of the schema registry, under each security setup of a listener.

import type { Acl } from "@odradek/client";
import { randomSalt, saltedPassword } from "@odradek/network";
import { systemRandom } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import { ROUTER } from "@odradek/registry/api/api";
import { record } from "@odradek/registry/testing/test_node";
import { startBroker, type TestBroker } from "@odradek/testing";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { RegistryClient } from "./registry_client.ts";

const AUTHORIZER = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:admin;User:ANONYMOUS",
};
const USERS = { admin: "a:b", alice: "secret" };
const [A, B] = [record("A"), record("B")];

async function allow(broker: TestBroker, ...acls: readonly Partial<Acl>[]): Promise<void> {
  await using cluster = broker.connect();
  const base = { resourceType: "topic", principal: "User:alice", permission: "allow" };
  await cluster.admin.createAcls(acls.map((acl) => ({ ...base, ...acl }) as Acl));
}

test("with SASL, the listener's passwords and tokens authenticate", async () => {
  const config = { "delegation.token.secret.key": "k" };
  await using broker = await startBroker({
    registry: true,
    tls: true,
    sasl: { users: USERS },
    config,
  });
  const as = (options: object) =>
    new RegistryClient(broker.registryUrl, { ...broker.tls, ...options });
  const bearer = (token: string) => as({ headers: { authorization: `Bearer ${token}` } });
  assert.match(broker.registryUrl, /^https:/);
  const { status, headers, body } = await as({}).send("GET /subjects");
  assert.equal([status, body.error_code], [401, 401]);
  assert.is(headers["www-authenticate"], 'Basic realm="odradek", Bearer realm="odradek"');
  for (const auth of ["alice:wrong", "alice:", "bob:secret", "alice\0alice:secret"]) {
    assert.is(await as({ auth }).status("GET /subjects"), 401, auth);
  }
  assert.is(await bearer("x.y.z").status("GET /subjects"), 401);
  await as({ auth: "admin:a:b" }).ok("GET /subjects");
  const expiring = bearer(broker.token("carol", { lifetimeMs: 20_000 }));
  await expiring.ok("GET /subjects");
  await broker.clock.advance(30_000);
  assert.is(await expiring.status("GET /subjects"), 401);

  await using cluster = broker.connect();
  const mechanism = "SCRAM-SHA-512";
  const salting = { salt: randomSalt(systemRandom), iterations: 4096 };
  const credential = { ...salting, saltedPassword: saltedPassword(mechanism, "pw", salting) };
  await cluster.admin.alterScramUser({ user: "dora", set: [{ mechanism, ...credential }] });
  await as({ auth: "dora:pw" }).ok("GET /subjects");
  await cluster.admin.alterScramUser({ user: "dora", unset: [mechanism] });
  assert.is(await as({ auth: "dora:pw" }).status("GET /subjects"), 401, "a deleted user");
  const { tokenId: id, hmac } = await cluster.admin.createDelegationToken();
  await as({ auth: `${id}:${Buffer.from(hmac).toString("base64")}` }).ok("GET /subjects");
});

test("repeated failures are throttled, but not a user who is already known", async () => {
  // On a busy machine, SCRAM's hashing alone would keep the failures below the limit.
  const config = { "sasl.enabled.mechanisms": "PLAIN" };
  await using broker = await startBroker({ registry: true, sasl: { users: USERS }, config });
  const as = (auth: string) => new RegistryClient(broker.registryUrl, { auth });
  await as("alice:secret").ok("GET /");
  const burst = Array.from({ length: 100 }, (_, at) => as(`alice:${at}`).status("GET /"));
  const statuses = await Promise.all(burst);
  assert.equal([...new Set(statuses)].sort(), [401, 429]);
  await as("alice:secret").ok("GET /");
  const options = { auth: "admin:a:b", localAddress: "127.0.0.2" };
  await new RegistryClient(broker.registryUrl, options).ok("GET /");
  await broker.clock.advance(2000);
  assert.is(await as("alice:later").status("GET /"), 401);
});

test("with mutual TLS, the certificate is the principal", async () => {
  const config = { ...AUTHORIZER, "ssl.principal.mapping.rules": "RULE:^CN=(.*)$/$1/" };
  await using broker = await startBroker({ registry: true, tls: "mutual", config });
  const client = new RegistryClient(broker.registryUrl, broker.tls);
  const { body } = await client.send("POST /subjects/t-value/versions", { schema: A });
  assert.equal(body, { error_code: 40301, message: "User:client needs Write on topic 't'" });
  const anonymous = new RegistryClient(broker.registryUrl, { ca: broker.tls?.ca });
  assert.is(await anonymous.status("GET /").catch(() => "rejected"), "rejected");
});

test("every route needs authentication, and none gives anything without an ACL", async () => {
  const lines: string[] = [];
  const options = { sasl: { users: USERS }, config: AUTHORIZER };
  await using broker = await startBroker({
    ...options,
    registry: true,
    log: (one) => lines.push(one),
  });
  const admin = new RegistryClient(broker.registryUrl, { auth: "admin:a:b" });
  const { guid } = await admin.ok("POST /subjects/hidden-value/versions", { schema: A });
  await admin.register(":.hidden:a", A);
  const values = { subject: "hidden-value", version: "1", id: "1", guid, context: ".hidden" };
  const open: Record<string, unknown> = {
    "GET /": {},
    "GET /v1/metadata/id": await admin.ok("GET /v1/metadata/id"),
    "GET /v1/metadata/version": { version: VERSION, commitId: "unknown" },
    "GET /schemas/guids/:guid/ids": [],
    "GET /schemas/types": ["AVRO", "PROTOBUF", "JSON"],
    "GET /contexts": ["."],
    "GET /subjects": [],
    "GET /schemas": [],
    "GET /schemas/ids/:id/subjects": [],
    "GET /schemas/ids/:id/versions": [],
  };
  for (const pattern of ROUTER.routes) {
    const route = pattern.replace(/:(\w+)/g, (_, name: "id") => values[name]);
    const body = /^P/.test(route)
      ? { schema: A, compatibility: "NONE", mode: "READONLY" }
      : undefined;
    assert.is(await new RegistryClient(broker.registryUrl).status(route, body), 401, route);
    const alice = new RegistryClient(broker.registryUrl, { auth: "alice:secret" });
    const response = await alice.send(route, body);
    if (pattern in open) assert.equal(response.body, open[pattern], route);
    else assert.equal([response.status, response.body.error_code], [403, 40301], route);
    if (!pattern.includes(":subject")) assert.not.match(JSON.stringify(response.body), "hidden");
  }
});

test("the ACLs of a topic apply to its subjects", async () => {
  await using broker = await startBroker({
    registry: true,
    sasl: { users: USERS },
    config: AUTHORIZER,
  });
  const admin = new RegistryClient(broker.registryUrl, { auth: "admin:a:b" });
  const alice = new RegistryClient(broker.registryUrl, { auth: "alice:secret" });
  for (const subject of ["secret-value", "in-value", "listed", ":.c:in-value"]) {
    await admin.register(subject, A);
  }
  await admin.register("secret-key", B);
  await allow(
    broker,
    { resourceName: "in", operation: "read" },
    { resourceName: "out", operation: "write" },
    { resourceName: "listed", operation: "describe" },
    { resourceName: "own.", patternType: "prefixed", operation: "all" },
    { resourceName: "secret", operation: "read", host: "192.0.2.1" },
  );
  await admin.ok("PUT /config/own.alias", { alias: "secret-value" });
  const referring = (subject: string) => ({
    schema: '["A"]',
    references: [{ name: "A", subject, version: 1 }],
  });
  const table: [number, string, object?][] = [
    [200, "GET /schemas/ids/1"],
    [403, "GET /schemas/ids/2"],
    [403, "GET /schemas/ids/1?subject=:.c:"],
    [200, "POST /subjects/in-value", { schema: A }],
    [403, "POST /subjects/in-value/versions", { schema: A }],
    [200, "POST /subjects/out-key/versions", { schema: A }],
    [200, "GET /subjects/out-key/versions/latest"],
    [403, "DELETE /subjects/out-key"],
    [403, "PUT /config/out-key", { compatibility: "NONE" }],
    [403, "PUT /config/out-key", { compatibility: "BACKWARD", normalize: true }],
    [403, "PUT /config/in-value", { compatibility: "BACKWARD" }],
    [200, "PUT /config/out-key", { compatibility: "BACKWARD" }],
    [404, "GET /config/out-key"],
    [200, "GET /config/in-value?defaultToGlobal=true"],
    [403, "GET /config/listed"],
    [200, "GET /subjects/listed/versions"],
    [403, "GET /subjects/listed/versions/1"],
    [403, "POST /subjects/out-value/versions", referring("secret-value")],
    [200, "POST /subjects/out-value/versions", referring("in-value")],
    [403, "GET /subjects/own.alias/versions/1"],
    [200, "PUT /mode/own.a", { mode: "READONLY" }],
    [403, "PUT /mode/own.a", { mode: "IMPORT" }],
  ];
  for (const [status, route, body] of table)
    assert.is(await alice.status(route, body), status, route);
  await admin.register("common.avsc", record("C"));
  const common = "GET /subjects/common.avsc/versions/1";
  assert.is(await alice.status(common), 403);
  const references = [{ name: "C", subject: "common.avsc", version: 1 }];
  await admin.register("in-key", '["C"]', { references });
  assert.is(await alice.status(common), 200, "a readable schema refers to it");
  await admin.register("common.avsc", record("C", "a"));
  await alice.ok("POST /subjects/common.avsc", { schema: record("C") });
  await alice.ok("POST /subjects/in-key", { schema: '["C"]', references });
  assert.is(await alice.status("POST /subjects/common.avsc", { schema: record("C", "a") }), 403);
  await admin.ok("DELETE /subjects/in-key");
  assert.equal(await alice.ok("GET /subjects"), ["in-value", "listed", "out-key", "out-value"]);
  assert.equal(await alice.ok("GET /schemas/ids/1/subjects"), ["in-value", "listed", "out-key"]);
  await allow(broker, {
    resourceType: "cluster",
    resourceName: "kafka-cluster",
    operation: "alter-configs",
  });
  await alice.ok("PUT /config", { compatibility: "FULL" });
  await alice.ok("PUT /mode/own.a", { mode: "IMPORT" });
});

test.run();

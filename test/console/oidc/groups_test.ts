// A node whose provider issues groups and has outages: readiness, the console, the registry,
// delegation tokens and the commands.
// Runs in test:full.

import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster, type TestCluster } from "../../harness/cluster.ts";
import { singleSignOnConfig, TokenIssuer } from "../../harness/oauth/issuer.ts";
import { freePorts } from "../../harness/ports.ts";
import { until } from "../../harness/wait.ts";
import { ConsoleClient } from "../secured.ts";
import { signInAt } from "./api_sign_in.ts";

const test = suite("groups and outages of a provider");

const cleanup = new AsyncDisposableStack();
const [CONSOLE, REGISTRY, METRICS] = [0, 1, 2];
let issuer: TokenIssuer;
let nodes: TestCluster;
let port: number;

const urlOf = (service: number): string => `http://127.0.0.1:${port + service}`;
const signIn = (sub: string, groups: unknown) => signInAt(urlOf(CONSOLE), issuer, { sub, groups });
const browse = async (client: ConsoleClient): Promise<number> =>
  (await client.post("records.browse", { topic: "orders", order: "newest" })).status;
const topicsOf = async (client: ConsoleClient): Promise<string> =>
  (await client.call("topics.list", {})).rows.map(({ topic }) => topic).join();

async function probe(path: string): Promise<string> {
  const response = await fetch(urlOf(METRICS) + path);
  return `${response.status} ${await response.text()}`;
}

async function odradek(line: string): Promise<string> {
  const terminal = new MemoryTerminal();
  await run([...line.split(" "), "--bootstrap-server", nodes.addresses], terminal);
  return terminal.output + terminal.remarks.join("\n");
}

test.before(async () => {
  issuer = cleanup.use(await TokenIssuer.start());
  issuer.isDown = true;
  port = await freePorts(3);
  const config = [
    ...issuer.config,
    ...singleSignOnConfig(issuer.url, port),
    `odradek.schema.registry.listener=127.0.0.1:${port + REGISTRY}`,
    "odradek.schema.registry.security.listener=SASL_PLAINTEXT",
    `odradek.metrics.listener=127.0.0.1:${port + METRICS}`,
    "sasl.oauthbearer.jwks.endpoint.refresh.ms=1000",
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms=1000",
    "listener.name.sasl_plaintext.odradek.oauth.groups.claim=groups",
    "odradek.console.required.groups=staff",
    "listener.name.sasl_ssl.sasl.enabled.mechanisms=PLAIN",
  ];
  const { software } = issuer;
  nodes = cleanup.use(await startCluster({ nodes: 1, isSecure: true, software, config }));
  await odradek("topics --create --topic orders");
  const principals = "--allow-principal Group:sales --allow-principal User:tim";
  const added = await odradek(
    `acls --add ${principals} --deny-principal Group:temps --topic orders`,
  );
  assert.not.match(added, "Warning");
});

test.after(() => cleanup.disposeAsync());

test("readiness needs keys, and a console that starts in an outage gets them", async () => {
  await until(async () => /^503 .*no signing keys/.test(await probe("/readyz")));
  assert.match(await probe("/metrics"), 'authentication_unavailable{listener="SASL_PLAINTEXT"} 1');
  assert.match(await odradek("health --cluster"), "cannot authenticate OAUTHBEARER");
  issuer.isDown = false;
  await until(async () => (await probe("/readyz")).startsWith("200"));
  issuer.isDown = true;
  await until(async () => /^200 .*cannot refresh/.test(await probe("/readyz")));
  const token = issuer.token({ sub: "ann", groups: ["staff"] });
  assert.is((await new ConsoleClient(urlOf(CONSOLE)).post("session.open", { token })).status, 200);
  issuer.isDown = false;
});

test("the console needs its group, and shares no view between different groups", async () => {
  assert.match(await signIn("ann", ["sales"]).then(String, String), /403 .*members of staff/);
  assert.match(await signIn("ann", "staff").then(String, String), /403 .*no complete list/);
  assert.is(await topicsOf(await signIn("ann", ["staff", "sales"])), "orders");
  assert.is(await topicsOf(await signIn("ann", ["staff"])), "");
});

test("a session survives a failing refresh, and follows the groups of the next token", async () => {
  const groups = ["staff", "sales"];
  Object.assign(issuer, { tokenSeconds: 8, refreshError: "temporarily_unavailable" });
  const client = await signIn("bea", groups);
  await until(async () => (await browse(client)) !== 200 || issuer.refreshScopes.length > 0);
  assert.is(await topicsOf(client), "orders");
  assert.equal(issuer.refreshScopes, ["openid profile"]);
  issuer.refreshError = undefined;
  groups.pop();
  await until(async () => (await browse(client)) === 403);
  assert.is(await topicsOf(client), "");
  groups.pop();
  await until(async () => (await browse(client)) === 401);
  issuer.tokenSeconds = 3600;
});

test("the registry applies the ACLs of groups", async () => {
  const register = async (sub: string, groups: unknown): Promise<number> => {
    const authorization = `Bearer ${issuer.token({ sub, groups })}`;
    const headers = { authorization, "content-type": "application/json" };
    const request = { method: "POST", headers, body: JSON.stringify({ schema: '"long"' }) };
    return (await fetch(`${urlOf(REGISTRY)}/subjects/orders-value/versions`, request)).status;
  };
  assert.is(await register("ann", ["sales"]), 200);
  assert.is(await register("ann", ["sales", "temps"]), 403);
  assert.is(await register("tim", []), 200);
  assert.is(await register("tim", undefined), 403);
});

test("a delegation token does not escape the Deny of a group", async () => {
  const address = nodes.addressOf(1, "SASL_PLAINTEXT");
  const token = issuer.token({ sub: "tim", groups: ["temps"] });
  await using tim = connect(address, { sasl: { mechanism: "OAUTHBEARER", token } });
  const { tokenId: username, hmac } = await tim.admin.createDelegationToken();
  const password = Buffer.from(hmac).toString("base64");
  const sasl = { mechanism: "SCRAM-SHA-256", username, password, isDelegationToken: true } as const;
  await using job = connect(address, { sasl });
  assert.equal(await job.admin.listTopics(), []);
});

test("the commands explain verdicts, and block a rollback", async () => {
  const cases = [
    ["User:ann --member-of sales", /has Read on topic orders. An ACL for Group:sales/],
    ["User:tim --member-of temps", /not have Read .* overrides.*\n +denies +DENY Group:temps/],
    ["User:tim --unknown-groups", /because the groups are unknown/],
    ["User:ann", /No ACL allows it.*no group was given/s],
    ["Group:sales", /Group:sales has Read/],
    ["User:admin --member-of temps", /has Read .* super.users/],
    ["User:ann --from-host web", /expected an IP address/],
  ] as const;
  for (const [words, expected] of cases) {
    const line = `acls --explain --topic orders --operation Read --principal ${words}`;
    assert.match(await odradek(line), expected);
  }
  const status = await odradek("migrate status --to kafka --json");
  assert.match(status, /Group:temps[^}]*"code":"group-acls"/, status);
});

test("removing the ACL of the caller's own group is a lockout", async () => {
  await odradek("acls --add --allow-principal Group:ops --cluster");
  const operator = await signIn("olga", ["staff", "ops"]);
  const resource = {
    resourceType: "cluster",
    resourceName: "kafka-cluster",
    patternType: "literal",
  };
  const acl = { principal: "Group:ops", host: "*", permission: "allow", operation: "all" };
  const { body } = await operator.post("acls.delete", { ...resource, ...acl });
  assert.match(`${body}`, "You (User:olga) lose Alter");
});

test.run();

// Permissions by group with Keycloak, three nodes, Chromium and the Java client. It ends with an
// outage of Keycloak, which must stop a rolling restart at its first node.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Acl, connect, unwrap } from "@odradek/client";
import { RollingRestart } from "@odradek/operations/restart/execute";
import { planRestart } from "@odradek/operations/restart/plan";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import type { Page } from "playwright-core";
import { startCluster } from "../../harness/cluster.ts";
import { kafkaClasses, startJava } from "../../harness/java/kafka.ts";
import { allowingUrl, providerConfig, singleSignOnConfig } from "../../harness/oauth/issuer.ts";
import { freePorts, LOOPBACK } from "../../harness/ports.ts";
import type { NodeProcess } from "../../harness/processes.ts";
import { Verdicts } from "../../harness/verdicts.ts";
import { until } from "../../harness/wait.ts";
import { checkView, launchBrowser, openTab, visit } from "../browser.ts";
import { realmFor } from "./realm.ts";
import { administer, PASSWORD, startKeycloak } from "./server.ts";

const CLASSES = "org.apache.kafka.common.security.oauthbearer";
const [RECORD, DENIAL] = ["first-order", "TopicAuthorizationException"];
const OUTCOME = new RegExp(`${RECORD}|${DENIAL}`);

await using cleanup = new AsyncDisposableStack();
const verdicts = new Verdicts();
const port = await freePorts(2);
const keycloak = cleanup.adopt(await startKeycloak(port), async (one) => void (await one.stop()));
const consoleUrl = `http://${LOOPBACK}:${port + 1}`;
await administer(keycloak, "POST", realmFor(consoleUrl));
const issuer = `http://${keycloak.address}/realms/company`;
const endpoints = `${issuer}/protocol/openid-connect`;
const consoleConfig = [
  ...singleSignOnConfig(issuer, port + 1),
  `odradek.console.oidc.client.secret=${PASSWORD}`,
  "odradek.console.required.groups=staff",
];
await using nodes = await startCluster({
  isSecure: true,
  software: allowingUrl(`${endpoints}/certs`),
  config: [
    ...providerConfig(issuer, `${endpoints}/certs`),
    "sasl.oauthbearer.sub.claim.name=preferred_username",
    "odradek.oauth.username.prefix=sso-",
    "odradek.oauth.groups.claim=groups",
    "odradek.oauth.display.name.claim=name",
    "offsets.topic.num.partitions=1",
    "listener.name.sasl_ssl.sasl.enabled.mechanisms=PLAIN",
  ],
  configOf: (id) => (id === 1 ? consoleConfig : []),
});
await using cluster = connect(nodes.addresses, { onWarning: () => undefined });
await using browser = await launchBrowser(["--js-flags=--max-opt=1"]);

function expect(what: string, seen: unknown, expected: string): void {
  verdicts.add(what, `${seen}`.includes(expected), `${seen}`);
}

async function prepare(): Promise<void> {
  await cluster.admin.createTopics([{ name: "orders", replicationFactor: 3 }]);
  await cluster.producer().send({ topic: "orders", value: RECORD });
  const read = {
    resourceType: "topic",
    resourceName: "orders",
    operation: "read",
    permission: "allow",
  } as const;
  const operators = { principal: "Group:ops", operation: "all", permission: "allow" } as const;
  const acls: Acl[] = [
    { ...read, principal: "Group:sales" },
    { ...read, principal: "Group:contractors", permission: "deny" },
    { ...read, principal: "User:sso-service-account-truncated" },
    { ...read, principal: "User:sso-service-account-malformed" },
    { ...read, principal: "User:*", resourceType: "group", resourceName: "*" },
    { ...operators, resourceType: "cluster", resourceName: "kafka-cluster" },
  ];
  for (const outcome of (await cluster.admin.createAcls(acls)).values()) unwrap(outcome);
}

/** Resolves when the consumer has printed the record or a denial. */
async function consumeAs(clientId: string): Promise<NodeProcess> {
  const file = join(nodes.folder, `${clientId}.properties`);
  const properties = [
    ...["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER"],
    `sasl.jaas.config=${CLASSES}.OAuthBearerLoginModule required;`,
    `sasl.login.callback.handler.class=${CLASSES}.OAuthBearerLoginCallbackHandler`,
    `sasl.oauthbearer.token.endpoint.url=${endpoints}/token`,
    `sasl.oauthbearer.client.credentials.client.id=${clientId}`,
    `sasl.oauthbearer.client.credentials.client.secret=${PASSWORD}`,
    "sasl.login.refresh.window.factor=0.5",
  ];
  await writeFile(file, properties.join("\n"));
  const args = [
    `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${endpoints}/token`,
    "org.apache.kafka.tools.consumer.ConsoleConsumer",
    ...["--bootstrap-server", nodes.addressOf(2, "SASL_PLAINTEXT"), "--consumer.config", file],
    ...["--topic", "orders", "--partition", "0", "--offset", "earliest"],
  ];
  const consumer = await startJava(await kafkaClasses(), args, { port: 0, readyLine: OUTCOME });
  return cleanup.adopt(consumer, (one) => one.kill());
}

async function signIn(user: string): Promise<Page> {
  const { page } = await openTab(browser, consoleUrl);
  await page.goto("/");
  await page.getByRole("button", { name: "Continue with single sign-on" }).click();
  await page.locator("#username").fill(user);
  await page.locator("#password").fill(PASSWORD);
  await page.keyboard.press("Enter");
  await page.locator(".account, .sign-in [role=alert]").waitFor();
  return page;
}

async function browse({ request }: Page): Promise<number> {
  const data = { topic: "orders", order: "newest" };
  return (await request.post("/api/records.browse", { data })).status();
}

async function checkLeaving(): Promise<void> {
  const member = await consumeAs("member");
  expect("Java: a member reads", OUTCOME.exec(member.output()), RECORD);
  await using alice = await signIn("alice");
  expect("console: the first page", new URL(alice.url()).pathname, "/topics");
  expect(
    "console: the name",
    await alice.locator(".account .clipped").innerText(),
    "alice Example",
  );
  await alice.getByRole("link", { name: "orders" }).click();
  await alice.getByText(RECORD).waitFor();
  expect("console: a member reads", await browse(alice), "200");
  expect("Java: the member is not denied yet", member.output().includes(DENIAL), "false");
  for (const user of ["alice", "member"]) {
    await administer(keycloak, `DELETE /company/users/${user}/groups/sales`);
  }
  const leftAtMs = Date.now();
  const loses = async (what: string, isDenied: () => boolean | Promise<boolean>): Promise<void> => {
    await until(what, isDenied);
    const seconds = (Date.now() - leftAtMs) / 1000;
    verdicts.add(what, seconds < 25, `after ${seconds} s, with tokens of 20 s`);
  };
  await Promise.all([
    loses("console: access ends", async () => (await browse(alice)) === 403),
    loses("Java: access ends", () => member.output().includes(DENIAL)),
  ]);
  await alice.getByRole("button", { name: "Sign out" }).click();
  await alice.getByRole("button", { name: "Continue with single sign-on" }).waitFor();
  expect("console: sign-out", await browse(alice), "401");
}

async function checkOthers(): Promise<void> {
  for (const client of ["denied", "truncated", "malformed"]) {
    expect(`Java: ${client} groups`, OUTCOME.exec((await consumeAs(client)).output()), DENIAL);
  }
  await using guest = await signIn("guest");
  expect("console: the required group", await guest.getByRole("alert").innerText(), "of staff");
  await using admin = await signIn("admin");
  expect("the account admin is no super user", await browse(admin), "403");
  await using olga = await signIn("olga");
  const data = { topic: "by-ops", replicationFactor: 3, configs: [] };
  const created = await olga.request.post("/api/topics.create", { data });
  expect("a forwarded request has its groups", created.status(), "200");
  await visit(olga, "/access/check");
  await olga.getByLabel("Principal").fill("User:sso-bob");
  await olga.getByLabel("Resource name").fill("orders");
  await olga.getByLabel("Groups in the token").fill("sales\ncontractors");
  await olga.getByRole("button", { name: "Check" }).click();
  const reason = await olga.locator(".notice p").first().innerText();
  expect("console: the explanation", reason, "A Deny for Group:contractors");
  await checkView(olga, "access-check");
}

async function checkOutage(): Promise<void> {
  await keycloak.stop();
  const restarted: number[] = [];
  const roll = async (ids: readonly number[], timeoutMs: number): Promise<unknown> => {
    const plan = planRestart(await readSnapshot(cluster), { nodes: ids });
    const context = { cluster, signal: new AbortController().signal, report: () => undefined };
    const restart = async ({ id }: { readonly id: number }): Promise<void> => {
      restarted.push(id);
      await nodes.stop(id);
      await nodes.start(id);
    };
    return await new RollingRestart(context, plan.nodes, { restart, timeoutMs })
      .run()
      .catch(String);
  };
  expect("a rolling restart stops", await roll(nodes.ids, 15_000), "no signing keys");
  const others = nodes.ids.filter((id) => !restarted.includes(id));
  expect("it does not resume with the others", await roll(others, 3000), "no signing keys");
  expect("restarted nodes", restarted.length, "1");
}

await prepare();
await checkLeaving();
await checkOthers();
await checkOutage();
process.exitCode = verdicts.end();

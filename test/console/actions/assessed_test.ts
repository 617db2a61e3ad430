// The changes of ACLs, users, quotas and configs that the console rejects or has confirmed, and the
// pages that explain access. It uses Chromium, on one node with ACLs.
// Runs in test:full.

import { seededRandom } from "@odradek/base";
import { type Acl, connect, unwrap } from "@odradek/client";
import { searchRecords } from "@odradek/operations/records/search";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../../harness/commands.ts";
import { eventually } from "../../harness/wait.ts";
import { ConsoleClient, PASSWORDS } from "../secured.ts";
import { type ConsoleUser, startConsoleUser } from "./console_user.ts";

const test = suite("the console's assessed changes");
const READ = {
  principal: "User:guest",
  host: "*",
  permission: "allow",
  operation: "read",
  resourceType: "topic",
  patternType: "literal",
  resourceName: "orders",
} as const;
const CLUSTER = { resourceType: "cluster", resourceName: "kafka-cluster" } as const;
let user: ConsoleUser;

async function failure(name: string, input: object, client = user.api): Promise<string> {
  const { status, body } = await client.post(name, input);
  return `${status} ${JSON.parse(body.toString()).message}`;
}

function odradek(...words: string[]): Promise<string> {
  return textOf(...words, "--bootstrap-server", user.node.address);
}

async function withAcls(acls: readonly Acl[], check: () => Promise<void>): Promise<void> {
  (await user.cluster.admin.createAcls(acls)).forEach(unwrap);
  await eventually(check);
  (await user.cluster.admin.deleteAcls(acls)).forEach(unwrap);
}

/** Submits the open dialog, which stays open and shows these texts. */
async function isStopped(...texts: string[]): Promise<void> {
  await user.page.locator("dialog button[type=submit]").click();
  await user.sees(...texts);
}

async function cancel(): Promise<void> {
  await user.click("Cancel");
  await user.page.locator("dialog").waitFor({ state: "detached" });
}

async function brokerConfig(name: string, key: string): Promise<string | null | undefined> {
  const resource = { type: "broker", name } as const;
  const entries = unwrap((await user.cluster.admin.describeConfigs([resource])).get(resource));
  return entries.find((one) => one.name === key)?.value;
}

test.before(async () => {
  user = await startConsoleUser();
  await user.createTopic("orders", [{ value: "x" }]);
});

test.after.each(() => assert.equal(user.problems.splice(0), []));
test.after(() => user?.[Symbol.asyncDispose]());

test("a Deny for everyone needs a confirmation, and an ACL's names are trimmed", async () => {
  await user.visit("/access");
  await user.open("Add ACL", { Principal: "User:*", Permission: "deny", Operation: "all" });
  await isStopped("Invalid resource name: it must not be empty");
  await user.fill({ "Resource name": "*" }, "dialog");
  await isStopped("denies every operation on every topic to every user except the super users");
  assert.equal(await user.cluster.admin.describeAcls(), []);
  const pasted = { "Principal": "User:guest ", "Resource name": " orders", "Host": "192.0.2.7 " };
  await user.fill(pasted, "dialog");
  await isStopped("locks User:guest out of the console");
  await user.page.getByLabel("Proceed anyway").check();
  await user.submit("host-acl");
  await user.visit("/access?search=deny");
  await user.open("Delete: User:guest all orders");
  await user.sees("topic orders, from 192.0.2.7");
  await user.submit();
  const deny = ["acls", "--add", "--deny-principal", "User:*", "--topic", "*"];
  assert.match(await odradek(...deny), /every user .*--allow-lockout.*exit 1/s);
});

test("a host ACL warns its author, and a Deny names who loses access", async () => {
  await withAcls([READ, { ...READ, ...CLUSTER, operation: "alter" }], async () => {
    const guest = await ConsoleClient.signedIn(user.api.url, "guest", PASSWORDS.guest);
    const own = { ...READ, host: "127.0.0.1" };
    assert.match(await failure("acls.create", own, guest), /^409 .+ That includes you/);
    const createAcl = { ...READ, permission: "deny" } as const;
    const { warnings } = await user.api.call("changes.plan", { createAcl });
    assert.match(warnings.join(), /User:guest\) will lose Read on .*topic orders/);
  });
});

test("the API and the commands reject the names that no client has", async () => {
  const password = { mechanisms: ["SCRAM-SHA-512"], password: "x", isConfirmed: true };
  const quota = { key: "producer_byte_rate", value: 1 << 20, isConfirmed: true };
  for (const [route, input, message] of [
    ["acls.create", { ...READ, principal: "User:a\u200b", isConfirmed: true }, "invisible"],
    ["users.setPassword", { ...password, user: "alice " }, "remove the space"],
    ["users.setPassword", { ...password, user: "User:alice" }, "omit User:"],
    ["quotas.set", { ...quota, entity: { user: "User:alice" } }, "omit User:"],
    ["quotas.set", { ...quota, entity: { "client-id": " web" } }, "remove the space"],
    ["quotas.set", { ...quota, entity: { user: "a", ip: "::1" } }, "cannot also name a user"],
    ["quotas.set", { ...quota, entity: { ip: "::1" } }, "only the quota connection_creation_rate"],
    ["quotas.set", { ...quota, entity: {} }, "needs a user, a client id or an IP address"],
  ] as const) {
    assert.match(await failure(route, input), new RegExp(`^422 .*${message}`));
  }
  const alter = ["configs", "--alter", "--user", "User:alice"];
  for (const config of ["producer_byte_rate=2048", "SCRAM-SHA-512=[password=x]"]) {
    assert.match(await odradek(...alter, "--add-config", config), /omit User:.*exit 1/s);
  }
  const entity = { user: "User:alice" };
  await user.cluster.admin.alterQuotas([{ entity, set: { producer_byte_rate: 2048 } }]);
  await eventually(() => user.api.call("quotas.set", { ...quota, entity }));
  await user.api.call("quotas.set", { ...quota, entity, value: null });
});

test("a user gets only enabled mechanisms, and can gain one", async () => {
  const add = ["configs", "--alter", "--user", "old", "--add-config", "SCRAM-SHA-256=[password=x]"];
  assert.match(await odradek(...add), "the brokers enable only SCRAM-SHA-512");
  await user.visit("/access/users");
  await user.open("Set password: old", { Password: "secret" });
  await user.page.getByLabel("Add SCRAM-SHA-512").check();
  await user.submit("add-mechanism");
  await eventually(() => ConsoleClient.signedIn(user.api.url, "old", "secret"));
  await user.open("Add user", { Name: " dana ", Password: "secret" });
  assert.equal(await user.page.locator("dialog option").allInnerTexts(), ["SCRAM-SHA-512"]);
  await user.submit();
  await eventually(() => ConsoleClient.signedIn(user.api.url, "dana", "secret"));
});

test("a quota accepts a percentage, and replaces no other", async () => {
  await user.visit("/access/quotas");
  await user.open("Add quota", { User: "guest ", Quota: "request_percentage", Limit: "50%" });
  await user.submit();
  await user.sees(/^User guest$/, /^50%$/);
  await user.open("Add quota", { User: "guest", Quota: "request_percentage", Limit: "60" });
  await isStopped("is already 50; use Edit");
  await user.fill({ User: "gust", Quota: "producer_byte_rate", Limit: "10" }, "dialog");
  await isStopped("is in bytes per second", "User:gust has no credentials");
  await cancel();
});

test("Grant access doubts a mistyped user and topic", async () => {
  const plan = (principal: string, topic: string) =>
    user.api.call("acls.planPreset", { principal, readTopics: [topic] });
  assert.match(
    (await plan("User:gust", "odrers")).warnings.join(),
    /User:gust has no .*\(odrers\)/,
  );
  assert.equal((await plan("User:guest", "orders")).warnings, []);
});

test("Check access has the verdict of a real client, and its form follows Back", async () => {
  const explain = (principal: string) =>
    user.api.call("acls.explain", { ...READ, principal, host: undefined });
  await withAcls([READ, { ...READ, principal: "User:gone" }], async () => {
    assert.is((await explain("User:guest")).isAllowed, true);
    const { isAllowed, reason } = await explain("User:gone");
    assert.match(`${isAllowed} ${reason}`, /^false .* cannot authenticate/);
  });
  await withAcls([READ, { ...READ, permission: "deny", operation: "describe" }], async () => {
    const { isAllowed, reason } = await explain("User:guest");
    assert.match(
      `${isAllowed} ${reason}`,
      /^false A client needs Describe .* A Deny for User:guest/,
    );
    const guest = await ConsoleClient.signedIn(user.api.url, "guest", PASSWORDS.guest);
    assert.match(
      await failure("records.browse", { topic: "orders", order: "newest" }, guest),
      /^403/,
    );
  });
  await user.visit("/access/check?name=orders&operation=write");
  await user.page.getByRole("link", { name: "Check access" }).click();
  await user.fill({ "Operation": "delete", "Resource name": "orders" });
  await user.click("Check");
  await user.sees("has Delete on topic orders");
  await user.page.goBack();
  await user.sees("has Write on topic orders");
  assert.is(await user.page.getByLabel("Operation").inputValue(), "write");
});

test("broker configs are edited for the cluster, and a lockout is confirmed", async () => {
  await user.visit("/brokers");
  await user.page.getByRole("link", { name: "Cluster configuration" }).click();
  await user.fill({ "Search keys": "max.connections" });
  await user.open("Edit max.connections", { Value: "0" });
  await isStopped("every broker accepts no new connections");
  await user.fill({ Value: "5000" }, "dialog");
  await user.submit("cluster-config");
  await eventually(async () => assert.is(await brokerConfig("", "max.connections"), "5000"));
  await user.open("Reset max.connections");
  await user.submit();
  await user.visit("/brokers/1/configuration?search=min.insync");
  await user.open("Edit min.insync.replicas", { Value: "2" });
  await user.sees("Edit min.insync.replicas for all brokers");
  await user.submit();
  await eventually(async () => assert.is(await brokerConfig("", "min.insync.replicas"), "2"));
  const alter = ["configs", "--alter", "--broker", "1", "--add-config"];
  assert.match(await odradek(...alter, "max.connections=0"), /--allow-lockout.*exit 1/s);
  const maintenance = await odradek(...alter, "odradek.maintenance.brokers=1");
  assert.match(maintenance, /Cannot set .* for broker 1: .*odradek maintenance.*exit 1/s);
  await user.visit("/brokers/first");
  await user.sees("There is no page at this address");
});

test("a retention needs a unit, and can be unlimited", async () => {
  await user.visit("/topics");
  await user.open("Create topic", { "Name": "brief", "Retention time": "7" });
  await isStopped("add a unit, such as 7 d or 7 ms");
  await user.fill({ "Retention time": "7 ms", "Retention size": "unlimited" }, "dialog");
  await user.submit();
  await user.sees(/^7 ms$/, "Including this console");
  assert.is((await user.api.call("topics.retention", { topic: "brief" })).retentionBytes, -1);
});

test("a plan names the field that has an invalid value", async () => {
  await user.visit("/brokers");
  await user.open("Balance", { "Throttle, MiB/s per broker": "0.5" });
  await user.sees(/^Throttle, MiB\/s per broker: .* 0 and 1/);
  await cancel();
});

test("an application with the client id of a node is listed", async () => {
  await using application = connect(user.node.address, { clientId: "broker-7" });
  await application.admin.listTopics();
  await eventually(async () => {
    const { rows } = await user.api.call("clients.list", {});
    const ids = rows.map(({ clientId }) => clientId);
    assert.equal(
      ids.filter((id) => /^(broker|replica|odradek-console)/.test(id)),
      ["broker-7"],
    );
  });
});

test("on generated logs, a deletion by time deletes and keeps what it previews", async () => {
  const { api, cluster } = user;
  const baseMs = Date.now() - 60_000;
  let warned = 0;
  for (let seed = 1; seed <= 8; seed++) {
    const [random, topic] = [seededRandom(seed), `generated-${seed}`];
    const records = Array.from({ length: 60 }, (_, i) => {
      return {
        partition: random.below(2),
        value: "v",
        timestamp: baseMs + i + random.below(4 * seed - 3),
      };
    });
    await user.createTopic(topic, records);
    const value = baseMs + 20 + random.below(40);
    const plan = await api.call("records.planDeletion", { topic, before: "time", value });
    assert.is((await api.execute(plan))?.state, "done");
    const left = [];
    const partitions = [0, 1].map((partition) => ({ topic, partition }));
    const search = {
      partitions,
      isolationLevel: "read_uncommitted",
      signal: new AbortController().signal,
    } as const;
    for await (const { timestamp } of searchRecords(cluster, search)) left.push(timestamp);
    const previewed = (pattern: RegExp): number =>
      Number(pattern.exec(plan.warnings.join())?.[1] ?? 0);
    assert.is(previewed(/deletes about (\d+)/), records.length - left.length, topic);
    const older = left.filter((timestamp) => timestamp < value).length;
    assert.is(previewed(/keeps (\d+) record/), older, topic);
    warned += Math.sign(older);
  }
  assert.ok(warned >= 3);
});

test.run();

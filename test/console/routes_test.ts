// The console's API on a node with users and ACLs: every route without a session, without
// permissions and from another site, and the paging of records.
// Runs in test:full.

import { type Cluster, DEAD_LETTER_HEADERS, unwrap } from "@odradek/client";
import { ROUTES } from "@odradek/console/server/routes/mod";
import type { InputOf, RouteName } from "@odradek/console/web/lib/api";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";
import {
  connectAsAdmin,
  ConsoleClient,
  consoleUrlOf,
  PASSWORDS,
  registryAsAdmin,
  securedSettings,
  sendEach,
} from "./secured.ts";

interface Fixture {
  folder: string;
  node: NodeProcess;
  cluster: Cluster;
  url: string;
  admin: ConsoleClient;
}

const test = suite<Fixture>("the console's routes");

const topic = "secret-topic";
const groupId = "secret-group";
const transactionalId = "secret-transaction";
const BASE_MS = Date.now() - 3_600_000;
const RECORDS = 300;
const acl = {
  principal: "User:guest",
  host: "*",
  permission: "allow",
  operation: "read",
  resourceType: "topic",
  patternType: "literal",
  resourceName: topic,
} as const;
const search = { topic, order: "newest" } as const;

/** A valid input for each route, and the status for a user without ACLs. Lists are filtered. */
const CALLS: { readonly [Name in RouteName]: readonly [InputOf<Name>, number] } = {
  "overview.summary": [{}, 200],
  "overview.findings": [{}, 403],
  "overview.history": [{ minutes: 60 }, 403],
  "overview.backup": [{}, 403],
  "overview.mirrors": [{}, 403],
  "overview.quorum": [{}, 403],
  "overview.search": [{ search: "" }, 200],
  "topics.list": [{ withInternal: true }, 200],
  "topics.describe": [{ topic }, 403],
  "topics.retention": [{ topic }, 403],
  "topics.partitions": [{ topic }, 403],
  "topics.create": [{ topic: "new", configs: [] }, 403],
  "topics.addPartitions": [{ topic, partitions: 9 }, 403],
  "topics.planDeletion": [{ topic }, 403],
  "configs.list": [{ type: "topic", name: topic }, 403],
  "configs.alter": [{ type: "topic", name: topic, key: "retention.ms", value: "1" }, 403],
  "records.browse": [search, 403],
  "records.tail": [{ topic }, 403],
  "records.get": [{ topic, partition: 0, offset: 0 }, 403],
  "records.export": [{ ...search, format: "csv", limit: 10 }, 403],
  "records.produce": [{ topic, key: null, value: "1", headers: [] }, 403],
  "records.republish": [{ topic, source: { topic, partition: 0, offset: 0 } }, 403],
  "records.planDeletion": [{ topic, before: "end" }, 403],
  "deadLetters.plan": [{ topic }, 403],
  "groups.list": [{}, 200],
  "groups.describe": [{ groupId }, 403],
  "groups.offsets": [{ groupId }, 403],
  "groups.queue": [{ groupId }, 403],
  "groups.planDeletion": [{ groupId }, 403],
  "groups.planReset": [{ groupId, to: "earliest" }, 403],
  "brokers.list": [{}, 403],
  "brokers.replicas": [{ id: 1 }, 403],
  "brokers.operations": [{}, 403],
  "brokers.planBalance": [{}, 403],
  "brokers.planCancelMoves": [{}, 403],
  "brokers.planMaintenance": [{ id: 1, isOn: true }, 403],
  "brokers.planDecommission": [{ id: 1 }, 403],
  "brokers.planCancelDecommission": [{ id: 1 }, 403],
  "tasks.list": [{}, 200],
  "tasks.start": [{ id: "unknown" }, 409],
  "tasks.dismiss": [{ id: "unknown" }, 200],
  "clients.list": [{}, 403],
  "clients.instances": [{}, 403],
  "clients.metrics": [{ instanceId: "AAAAAAAAQACAAAAAAAAAAQ" }, 403],
  "transactions.list": [{}, 200],
  "transactions.planAbort": [{ transactionalId }, 403],
  "schemas.list": [{}, 200],
  "schemas.ofTopic": [{ topic, part: "value" }, 200],
  "schemas.describe": [{ subject: `${topic}-value` }, 403],
  "schemas.planVersion": [
    { subject: `${topic}-value`, schemaType: "AVRO", schema: '"long"', references: [] },
    403,
  ],
  "schemas.planCompatibility": [{ level: "NONE" }, 403],
  "acls.planPreset": [{ principal: "User:guest", readTopics: ["*"] }, 200],
  "changes.plan": [{ deleteUser: { user: "eve", mechanisms: ["SCRAM-SHA-512"] } }, 200],
  "acls.list": [{}, 403],
  "acls.explain": [
    { principal: "User:a", operation: "read", resourceType: "topic", resourceName: "a" },
    403,
  ],
  "acls.create": [acl, 403],
  "acls.delete": [acl, 403],
  "users.list": [{}, 403],
  "users.setPassword": [{ user: "eve", mechanisms: ["SCRAM-SHA-512"], password: "x" }, 403],
  "users.delete": [{ user: "eve", mechanisms: ["SCRAM-SHA-512"] }, 403],
  "quotas.list": [{}, 403],
  "quotas.set": [{ entity: { user: "eve" }, key: "producer_byte_rate", value: 2048 }, 403],
};
const calls = Object.entries(CALLS);
const SESSION_ROUTES = ["get", "open", "close", "redirect", "callback"].map(
  (verb) => `session.${verb}`,
);

function signInAsAdmin(url: string): Promise<ConsoleClient> {
  return ConsoleClient.signedIn(url, "admin", PASSWORDS.admin);
}

async function createTopic({ admin }: Cluster, name: string, partitions = 1): Promise<void> {
  const request = { name, partitions };
  unwrap((await admin.createTopics([request])).get(request));
}

test.before(async (fixture) => {
  const port = await freePorts(3);
  const listeners = [`PLAINTEXT://127.0.0.1:${port}`, `USERS://127.0.0.1:${port + 1}`];
  const overrides = [
    ...securedSettings(listeners),
    "odradek.console.allowed.hosts=kafka.example.com",
    `odradek.schema.registry.listener=127.0.0.1:${port + 2}`,
    "offsets.topic.num.partitions=1",
    "transaction.state.log.num.partitions=1",
  ];
  fixture.folder = await temporaryFolder("console");
  fixture.node = await startProcess({ port, dataDir: fixture.folder, overrides });
  fixture.url = consoleUrlOf(fixture.node.output());
  const cluster = (fixture.cluster = connectAsAdmin(`127.0.0.1:${port + 1}`));
  await createTopic(cluster, topic, 3);
  await using producer = cluster.producer({ transactionalId });
  // Partition 0 has most of the records, so that the merge must read the partitions unevenly.
  const records = Array.from({ length: RECORDS }, (_, i) => {
    const content = { key: `k${i}`, value: `{"n":${i},"id":900719925474099${i}}` };
    return { topic, partition: i % 7 < 5 ? 0 : (i % 7) - 4, timestamp: BASE_MS + i, ...content };
  });
  await producer.transaction((transaction) => transaction.sendAll(records));
  await cluster.admin.alterGroupOffsets(groupId, [{ topic, partition: 0, offset: 10 }]);
  await registryAsAdmin(port + 2).register(`${topic}-value`, { schema: '"long"' });
  fixture.admin = await signInAsAdmin(fixture.url);
});

test.after(async ({ cluster, node, folder }) => {
  await cluster.close();
  assert.is(await node.stop(), 0);
  await removeFolder(folder);
});

test("every route rejects a missing or forged session", async ({ url, admin }) => {
  assert.equal(Object.keys(CALLS).sort(), Object.keys(ROUTES).sort());
  const client = new ConsoleClient(url);
  for (const cookie of ["", admin.cookie.replace(/=.*/, "="), `${admin.cookie}x`]) {
    client.cookie = cookie;
    for (const [name, [input]] of calls)
      assert.is((await client.post(name, input)).status, 401, name);
  }
});

test("every route and file rejects a foreign Host or Origin", async ({ url, admin }) => {
  const foreign = [
    { host: "evil.example" },
    { host: "localhost.evil.example" },
    { host: "192.0.2.1" },
    { host: "evil.example", origin: "http://evil.example" },
    { origin: "http://evil.example" },
    { origin: "http://127.0.0.1:1" },
    { origin: "null" },
  ];
  for (const headers of foreign) {
    for (const name of [...Object.keys(CALLS), ...SESSION_ROUTES]) {
      const response = await admin.post(name, {}, headers);
      assert.is(response.status, 403, `${name} ${JSON.stringify(headers)}`);
      assert.not.ok(response.headers["access-control-allow-origin"]);
    }
    for (const path of ["/", "/assets/main.css"])
      assert.is((await admin.send(path, { headers })).status, 403);
  }
  const statusWith = async (headers: Record<string, string>) =>
    (await admin.post("tasks.list", {}, headers)).status;
  assert.is(await statusWith({ "sec-fetch-site": "same-site" }), 403);
  assert.is(await statusWith({ "content-type": "text/plain" }), 415);
  assert.is(await statusWith({ origin: url }), 200);
  assert.is(
    await statusWith({ host: "kafka.example.com", origin: "https://kafka.example.com" }),
    200,
  );
  assert.is((await admin.send("/api/tasks.start")).status, 405);
});

test("a user without ACLs can read and change nothing", async ({ url, admin, cluster }) => {
  const { planId } = await admin.call("groups.planReset", { groupId, to: "latest" });
  const guest = await ConsoleClient.signedIn(url, "guest", PASSWORDS.guest);
  assert.is((await guest.post("tasks.start", { id: planId })).status, 409);
  for (const [name, [input, expected]] of calls) {
    const { status, body } = await guest.post(name, input);
    assert.is(status, expected, `${name}: ${body}`);
    if (status === 200) assert.not.match(body.toString(), /secret-|__consumer_offsets/, name);
  }
  const { grants } = JSON.parse((await guest.post("records.browse", search)).body.toString());
  assert.match(
    grants[0],
    `acls add --allow-principal User:guest --operation Read --topic ${topic}`,
  );
  assert.match(grants[0], / --command-config client.properties$/);
  await cluster.admin.createAcls([acl]);
  await until(
    "the ACL applies",
    async () => (await guest.post("records.browse", search)).status === 200,
  );
  const denied = await guest.post("records.produce", CALLS["records.produce"][0]);
  assert.is(denied.status, 403);
  assert.match(denied.body.toString(), `You lack the Write permission on topic ${topic}`);
});

test("shared readings never reach a user who may not see all of them", async ({ url, admin }) => {
  const [username, password] = ["operator", "operator-password"];
  const own = {
    ...acl,
    principal: `User:${username}`,
    operation: "all",
    resourceName: "*",
  } as const;
  await admin.call("users.setPassword", {
    user: username,
    mechanisms: ["SCRAM-SHA-512"],
    password,
  });
  for (const resourceType of ["topic", "group", "transactional-id"] as const) {
    await admin.call("acls.create", { ...own, resourceType });
  }
  await admin.call("acls.create", {
    ...own,
    resourceType: "cluster",
    resourceName: "kafka-cluster",
  });
  const opened = () => new ConsoleClient(url).post("session.open", { username, password });
  await until("the operator exists", async () => (await opened()).status === 200);
  const operator = await ConsoleClient.signedIn(url, username, password);
  const seenBy = async (client: ConsoleClient): Promise<string> => {
    const search = await client.call("overview.search", { search: "" });
    return JSON.stringify([search.topics, (await client.call("topics.list", {})).rows]);
  };
  await until("the operator sees the topic", async () => (await seenBy(operator)).includes(topic));
  assert.match(await seenBy(admin), topic);
  await admin.call("acls.create", { ...own, permission: "deny", resourceName: topic });
  await until("the denial applies", async () => !(await seenBy(operator)).includes(topic));
  for (let i = 0; i < 3; i++) {
    assert.match(await seenBy(admin), topic);
    assert.not.match(await seenBy(operator), topic);
  }
  await operator.post("session.close", {});
  assert.match(await seenBy(admin), topic);
});

test("risky changes need a confirmation, and a new password keeps its iterations", async ({
  admin,
  cluster,
}) => {
  const mechanism = "SCRAM-SHA-256";
  const secret = { salt: new Uint8Array(16), saltedPassword: new Uint8Array(32) };
  await cluster.admin.alterScramUser({
    user: "admin",
    set: [{ mechanism, iterations: 8192, ...secret }],
  });
  const described = async () =>
    (await cluster.admin.describeScramUsers()).find(({ user }) => user === "admin");
  await until("the credential exists", async () => (await described()) !== undefined);
  const user = { user: "admin", mechanisms: [mechanism], password: "new" } as const;
  assert.match(
    (await admin.post("users.setPassword", { ...user, isNew: true })).body.toString(),
    "already exists",
  );
  assert.is((await admin.post("users.setPassword", user)).status, 409);
  assert.match((await admin.post("users.delete", user)).body.toString(), "locks out a super user");
  await admin.call("users.setPassword", { ...user, isConfirmed: true });
  assert.equal((await described())?.credentials, [{ mechanism, iterations: 8192 }]);
  await admin.call("users.delete", { ...user, isConfirmed: true });
  assert.match(
    (await admin.post("topics.planDeletion", { topic: "_schemas" })).body.toString(),
    "read-only",
  );
  const { warnings } = await admin.call("changes.plan", {
    createAcl: { ...acl, principal: "user:ops" },
  });
  assert.match(warnings.join(), "does not begin with User:");
});

test("a session ends with its user, and a host ACL excludes the user", async ({
  url,
  admin,
  node,
}) => {
  const user = { user: "dana", mechanisms: ["SCRAM-SHA-512"] } as const;
  const secret = { username: "dana", password: "dana-password" };
  const anonymous = new ConsoleClient(url);
  await admin.call("users.setPassword", { ...user, password: secret.password });
  await until(
    "dana exists",
    async () => (await anonymous.post("session.open", secret)).status === 200,
  );
  const { headers } = await anonymous.post("session.open", secret);
  assert.match(
    headers["set-cookie"]?.[0] ?? "",
    /=[\w-]{43}; Path=\/api; HttpOnly; SameSite=Strict$/,
  );
  assert.is((await anonymous.post("session.open", { ...secret, password: "wrong" })).status, 401);

  const dana = await ConsoleClient.signedIn(url, secret.username, secret.password);
  const becomes = (status: number) =>
    until(
      `dana gets ${status}`,
      async () => (await dana.post("topics.list", {})).status === status,
    );
  const fromHost = { ...acl, principal: "User:dana", host: "127.0.0.1" };
  await admin.call("acls.create", { ...fromHost, isConfirmed: true });
  await becomes(403);
  await admin.call("acls.delete", fromHost);
  await becomes(200);
  await admin.call("users.delete", user);
  await becomes(401);

  const guest = await ConsoleClient.signedIn(url, "guest", PASSWORDS.guest);
  await guest.post("session.close", {});
  assert.is((await guest.post("topics.list", {})).status, 401);
  const logged = /"principal":"User:admin","address":"127.0.0.1",.*"change":"delete user dana"/;
  await until("the change is logged", () => logged.test(node.output()));
  assert.not.match(node.output(), /dana-password|admin-secret/);
});

test("responses have a strict policy, and only listed files are served", async ({ admin }) => {
  const page = await admin.send("/topics/anything");
  assert.match(
    `${page.headers["content-security-policy"]}`,
    /^default-src 'none'; script-src 'self' 'sha256-/,
  );
  assert.not.match(`${page.headers["content-security-policy"]}`, /unsafe|\*|http/);
  for (const path of ["/assets/../server/app.ts", "/assets/%2e%2e/package.json", "/assets/"]) {
    const { status, headers } = await admin.send(path);
    assert.ok(status === 400 || status === 404, `${path}: ${status}`);
    assert.ok(headers["content-security-policy"]);
  }
  const configs = await admin.call("configs.list", { type: "broker", name: "1", search: "jaas" });
  assert.ok(configs.total > 0);
  assert.not.match(JSON.stringify(configs), PASSWORDS.admin);
});

test("invalid input is rejected with the name of its field", async ({ admin }) => {
  const invalid = [
    [{ ...search, partition: -1 }, "partition"],
    [{ ...search, filter: { field: "key", operator: "regex", value: "(a+)+" } }, "operator"],
    [{ ...search, spans: [[0, "1", 2]] }, "spans"],
    [[], "request"],
  ] as const;
  for (const [input, path] of invalid) {
    const { status, body } = await admin.post("records.browse", input);
    assert.is(status, 400);
    assert.match(body.toString(), `Invalid ${path}: expected`);
  }
  assert.is((await admin.post("constructor", {})).status, 404);
  assert.is((await admin.post("topics.describe", { topic: "missing" })).status, 404);
  assert.is((await admin.post("topics.create", { topic: "a b", configs: [] })).status, 422);
});

async function allRecords(client: ConsoleClient, input: InputOf<"records.browse">) {
  const records = [];
  for (let spans = input.spans; spans?.length !== 0;) {
    const page = await client.call("records.browse", { ...input, spans });
    records.push(...page.records);
    spans = page.remaining;
  }
  return records;
}

async function allKeys(client: ConsoleClient, input: InputOf<"records.browse">): Promise<string[]> {
  return (await allRecords(client, input)).map(({ key }) => key?.text ?? "");
}

test("pages contain every record once, in the order of time", async ({ admin }) => {
  const keys = Array.from({ length: RECORDS }, (_, i) => `k${i}`);
  const timeMs = BASE_MS + 120;
  assert.equal(await allKeys(admin, search), keys.toReversed());
  assert.equal(await allKeys(admin, { topic, order: "oldest" }), keys);
  assert.equal(await allKeys(admin, { topic, order: "oldest", timeMs }), keys.slice(120));
  assert.equal(await allKeys(admin, { ...search, timeMs }), keys.slice(0, 121).reverse());
  assert.equal(await allKeys(admin, { ...search, partition: 1, offset: 1 }), ["k12", "k5"]);
  const sevens = { field: "key", operator: "contains", value: "7" } as const;
  const matching = keys.filter((key) => key.includes("7"));
  assert.equal(await allKeys(admin, { ...search, filter: sevens }), matching.toReversed());
  const id = {
    field: "json",
    path: "id",
    operator: "equals",
    value: "900719925474099201",
  } as const;
  assert.equal(await allKeys(admin, { ...search, filter: id }), ["k201"]);
});

test("a tail reports exactly what it skipped, and marks aborted records", async ({
  admin,
  cluster,
}) => {
  await createTopic(cluster, "busy");
  await using producer = cluster.producer();
  await producer.send({ topic: "busy", value: "before" });
  const { position } = await admin.call("records.tail", { topic: "busy" });
  await sendEach(
    producer,
    Array.from({ length: 1000 }, (_, i) => ({ topic: "busy", value: `${i}` })),
  );
  const tail = await admin.call("records.tail", { topic: "busy", position });
  assert.equal([tail.records.length, tail.unread, tail.records[0]?.value?.text], [50, 950, "999"]);

  await using transactional = cluster.producer({ transactionalId: "aborting" });
  const newest = async () =>
    (await admin.call("records.browse", { topic: "busy", order: "newest" })).records[0];
  const aborted = transactional.transaction(async (transaction) => {
    await transaction.send({ topic: "busy", value: Uint8Array.of(0xff, 1) });
    assert.is((await newest())?.state, "unstable");
    throw new Error("planned abort");
  });
  assert.match(await aborted.then(String, String), "planned abort");
  await until("the abort is visible", async () => (await newest())?.state === "aborted");
  assert.equal((await newest())?.value, { encoding: "hex", text: "ff01", sizeBytes: 2 });
});

test("records that are larger than a fetch are paged and truncated", async ({ admin, cluster }) => {
  await createTopic(cluster, "large", 2);
  await using producer = cluster.producer();
  for (let i = 0; i < 6; i++) {
    await producer.send({
      topic: "large",
      partition: i % 2,
      key: `${i}`,
      value: "x".repeat(500_000),
      timestamp: BASE_MS + i,
    });
  }
  const records = await allRecords(admin, { topic: "large", order: "newest" });
  assert.equal(
    records.map(({ key, value }) => `${key?.text} ${value?.text.length}`),
    [5, 4, 3, 2, 1, 0].map((i) => `${i} 400`),
  );
  const whole = await admin.call("records.get", { topic: "large", partition: 1, offset: 2 });
  assert.is(whole.value?.text.length, 500_000);
});

test("values are encoded and decoded with the schemas that the user may read", async (fixture) => {
  const { admin, cluster, url } = fixture;
  await createTopic(cluster, "encoded");
  const record = { topic: "encoded", key: null, headers: [], valueSubject: `${topic}-value` };
  const place = await admin.call("records.produce", { ...record, value: "9007199254740993" });
  assert.is((await admin.post("records.produce", { ...record, value: '"text"' })).status, 422);
  const { value } = await admin.call("records.get", place);
  assert.equal([value?.text, value?.note], ["9007199254740993", "Avro, schema 1"]);

  await cluster.admin.deleteAcls([acl]);
  await cluster.admin.createAcls([{ ...acl, resourceName: "encoded" }]);
  const guest = await ConsoleClient.signedIn(url, "guest", PASSWORDS.guest);
  await until(
    "the ACL applies",
    async () => (await guest.post("records.get", place)).status === 200,
  );
  const denied = (await guest.call("records.get", place)).value;
  assert.is(denied?.encoding, "hex");
  assert.match(denied?.note ?? "", /^not decoded: /);
});

test("exported CSV cannot run formulas", async ({ admin, cluster }) => {
  await createTopic(cluster, "-sheet");
  const attacks = [
    "=1+1",
    "+1",
    "-1",
    "@SUM(A1)",
    "\t=1",
    " =1",
    "\r=1",
    '=HYPERLINK("x")',
    "x;=1",
    'x;"=1',
    "x\n@1",
  ];
  await using producer = cluster.producer();
  await sendEach(
    producer,
    attacks.map((text) => ({ topic: "-sheet", key: text, value: text })),
  );
  const { text } = await admin.call("records.export", {
    topic: "-sheet",
    order: "oldest",
    format: "csv",
    limit: 99,
  });
  assert.is(text.split(",committed,").length - 1, attacks.length);
  assert.ok(text.includes(`\r\n"'-sheet",0,0,`) && text.includes(`,"'=1+1","'=1+1","[]"\r\n`));
  // A cell starts after an opening quote, and for other locales after these separators.
  assert.not.match(text, /(?:(?<!"),"|[;\t\r\n])[ "]*[=+@-]/);
});

test("filters find text in binary values, and an export has a budget", async (fixture) => {
  const { admin, cluster } = fixture;
  await createTopic(cluster, "zipped", 8);
  await using producer = cluster.producer({ compression: "zstd" });
  const value = `\x01alice${"x".repeat(800_000)}`;
  const records = Array.from({ length: 64 }, (_, i) => ({
    topic: "zipped",
    partition: i % 8,
    value,
  }));
  await sendEach(producer, records);
  const matches = async (text: string) => {
    const filter = { field: "value", operator: "contains", value: text } as const;
    return (await allKeys(admin, { topic: "zipped", order: "newest", partition: 0, filter }))
      .length;
  };
  assert.equal([await matches("ALICE"), await matches("6963"), await matches("0x0161")], [8, 0, 8]);
  const input = { topic: "zipped", order: "oldest", format: "jsonl", limit: 1000 } as const;
  let page = await admin.call("records.export", input);
  // Pages are empty until every partition has been sampled.
  for (let calls = 0; page.count === 0 && calls < 64; calls++) {
    page = await admin.call("records.export", { ...input, spans: page.remaining });
  }
  assert.ok(page.count > 0 && page.count <= 22, `${page.count} records`);
  assert.is(page.count + page.remaining.reduce((sum, [, start, end]) => sum + end - start, 0), 64);
});

test("a task runs only its own preview, and outlives its session", async ({
  url,
  admin,
  cluster,
}) => {
  const reset = { groupId, topic, to: "earliest" } as const;
  const [first, second] = [await signInAsAdmin(url), await signInAsAdmin(url)];
  const plan = await first.call("groups.planReset", reset);
  assert.is(plan.total, 3, "partitions without an offset are included");
  await second.call("groups.planReset", { ...reset, to: "latest" });
  assert.is((await second.post("tasks.start", { id: plan.planId })).status, 409);
  const { id } = await first.call("tasks.start", { id: plan.planId ?? "" });
  await first.post("session.close", {});
  const isDone = async () =>
    (await admin.call("tasks.list", {})).tasks.some((one) => one.id === id && one.state === "done");
  await until("another session sees the result", isDone);
  assert.equal(
    (await cluster.admin.listGroupOffsets(groupId)).map(({ offset }) => offset),
    [0, 0, 0],
  );
  const { obstacles } = await admin.call("brokers.planDecommission", { id: 1 });
  assert.match(obstacles[0] ?? "", "serves this console");
});

test("a plan runs once, and a dead letter is resent once", async ({ admin, cluster }) => {
  await Promise.all(["jobs", "jobs.dead"].map((name) => createTopic(cluster, name)));
  const headers = [
    { key: DEAD_LETTER_HEADERS.topic, value: "jobs" },
    { key: DEAD_LETTER_HEADERS.partition, value: "0" },
  ];
  await using producer = cluster.producer();
  await producer.send({ topic: "jobs.dead", key: "job", value: "retry me", headers });
  const plan = await admin.call("deadLetters.plan", { topic: "jobs.dead" });
  assert.equal(plan.steps, ["Resend 1 record to jobs"]);
  assert.is((await admin.execute(plan))?.state, "done");
  assert.is((await admin.execute(plan))?.state, "done");
  assert.equal(await allKeys(admin, { topic: "jobs", order: "oldest" }), ["job"]);
  const replan = () => admin.call("deadLetters.plan", { topic: "jobs.dead" });
  await until("nothing is left to resend", async () => (await replan()).planId === null);
});

test.run();

// What the console's editing routes reject or warn of, and the command that shares an assessment.
// Runs in test:full.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { eventually } from "../../harness/wait.ts";
import { ConsoleClient, PASSWORDS } from "../secured.ts";
import { type SecuredNode, startSecuredNode } from "./secured_node.ts";

const test = suite("the checks of the console's actions");
const cleanup = new AsyncDisposableStack();
const BASE_MS = Date.now() - 60_000;
const RECORDS = [0, 1, 2].map((i) => ({
  partition: 0,
  key: "k",
  value: "v",
  timestamp: BASE_MS + i,
}));
let secured: SecuredNode;

async function failure(name: string, input: object, client = secured.api): Promise<string> {
  const { status, body } = await client.post(name, input);
  return `${status} ${JSON.parse(body.toString()).message}`;
}

test.before(async () => {
  secured = await startSecuredNode(cleanup, ["allow.everyone.if.no.acl.found=true"]);
  await secured.createTopic("events", RECORDS);
  await secured.createTopic("state", RECORDS, "compact");
});

test.after(() => cleanup.disposeAsync());

test("a deletion resolves times, and rejects what the brokers cannot delete", async () => {
  const { api } = secured;
  const topic = "events";
  const { rows } = await api.call("records.planDeletion", {
    topic,
    before: "time",
    value: BASE_MS + 2,
  });
  assert.equal(rows, [{ topic, partition: 0, offset: 2, deleted: 2, kept: 1 }]);
  const compacted = await api.call("records.planDeletion", { topic: "state", before: "end" });
  assert.match(`${compacted.planId} ${compacted.obstacles}`, /^null .+ only compacted/);
  for (const [input, message] of [
    [{ before: "offset", value: 4 }, /^422 .+ ends at 3/],
    [{ before: "time" }, /^400 Invalid value/],
    [{ before: "end", partition: 2 }, /^422 .+ no partition 2/],
    [{ before: "end", topic: "_schemas" }, /^422 .+ internal/],
  ] as const) {
    assert.match(await failure("records.planDeletion", { topic, ...input }), message);
  }
});

test("delete-records --dry-run has the warnings of the console, and deletes nothing", async () => {
  const { api, cluster, node } = secured;
  const at = (offset: number) => [{ topic: "events", partition: 0, offset }];
  await cluster.admin.alterGroupOffsets("slow", at(2));
  await cluster.admin.alterGroupOffsets("done", at(3));
  await cluster.admin.alterGroupOffsets("new", [{ topic: "events", partition: 1, offset: 0 }]);
  const file = join(cleanup.adopt(await temporaryFolder("dry-run"), removeFolder), "offsets.json");
  await writeFile(file, JSON.stringify({ version: 1, partitions: at(-1) }));
  const flags = ["--bootstrap-server", node.address, "--offset-json-file", file];
  const { warnings } = JSON.parse(await textOf("delete-records", ...flags, "--dry-run", "--json"));
  assert.match(warnings.join(), /about 3 records .+ 2 groups \(new, slow\)$/);
  const plan = await api.call("records.planDeletion", { topic: "events", before: "end" });
  assert.equal(plan.warnings, warnings);
  await cluster.admin.alterGroupOffsets("slow", at(3));
  await cluster.admin.alterGroupOffsets("done", at(0));
  assert.match(await failure("tasks.start", { id: plan.planId }), /^409 .+ Group done has not/);
});

test("a previewed deletion does not apply to a new topic of the same name", async () => {
  const { api, cluster, createTopic } = secured;
  await createTopic("reused", RECORDS);
  const { planId } = await api.call("records.planDeletion", { topic: "reused", before: "end" });
  await cluster.admin.deleteTopics(["reused"]);
  await createTopic("reused", RECORDS);
  assert.match(await failure("tasks.start", { id: planId }), /^409 .+ created again/);
});

test("a topic policy appears in the preview, and fails the task", async () => {
  const { api, cluster, createTopic } = secured;
  await createTopic("ledger", RECORDS);
  const set = { "odradek.topic.policies": "ledger:record.deletion=deny" };
  await cluster.admin.alterConfigs([{ type: "broker", name: "", set }]);
  const plan = () => api.call("records.planDeletion", { topic: "ledger", before: "end" });
  await eventually(async () =>
    assert.match((await plan()).warnings.join(), "protects the records"),
  );
  assert.is((await api.execute(await plan()))?.state, "failed");
  await secured.isAudited('"api":"console task"');
  await secured.isAudited('{"type":"Topic","name":"ledger"}');
  assert.is((await api.call("topics.retention", { topic: "ledger" })).offsets, 3);
});

test("a limited user can neither copy unreadable records nor delete or grant", async () => {
  const { api } = secured;
  const preset = { principal: "User:guest", writeTopics: ["events"] };
  const first = await api.call("acls.planPreset", preset);
  assert.match(first.warnings.join(), "first ACLs of 1 resource (topic events)");
  await api.execute(first);
  const resource = { resourceType: "cluster", resourceName: "kafka-cluster" } as const;
  await secured.cluster.admin.createAcls([
    { ...resource, principal: "User:admin", permission: "allow", operation: "all" },
  ]);
  const guest = await ConsoleClient.signedIn(api.url, "guest", PASSWORDS.guest);
  await eventually(async () => assert.match(await failure("acls.list", {}, guest), /^403/));
  assert.equal((await api.call("acls.planPreset", preset)).warnings, []);
  const topic = "events";
  await eventually(() =>
    guest.call("records.produce", { topic, key: "k", value: null, headers: [] }),
  );
  const source = { topic, partition: 0, offset: 0 };
  assert.match(await failure("records.republish", { topic, source }, guest), /^403/);
  const deletion = await guest.call("records.planDeletion", { topic, before: "end" });
  assert.match(deletion.obstacles.join(), "lack the Delete permission");
  assert.match(deletion.warnings.join(), "Other groups may still need");
  assert.is((await guest.call("acls.planPreset", preset)).planId, null);
  assert.is((await guest.call("topics.retention", { topic })).retentionMs, null);
});

test("a copy needs the same original, a lossless edit, and a confirmation", async () => {
  const { api, createTopic } = secured;
  const topic = "latin";
  const headers = [{ key: "__value_schema_id", value: "id" }];
  await createTopic(topic, [{ partition: 0, key: "k", value: Uint8Array.of(0xe9), headers }]);
  const source = { topic, partition: 0, offset: 0 };
  const { digest } = await api.call("records.get", { ...source, topic: "state" });
  for (const [input, message] of [
    [{ source: { ...source, digest } }, /^409 Another record/],
    [{ value: "\ufffd!" }, /^422 The value is not UTF-8/],
    [{ topic: "state", value: null }, /^409 .+ tombstone deletes/],
    [{ topic: "_schemas" }, /^422 .+ internal/],
  ] as const) {
    assert.match(await failure("records.republish", { topic, source, ...input }), message);
  }
  const sent = await api.call("records.republish", {
    topic,
    source,
    value: "6Q==",
    valueFormat: "base64",
  });
  assert.is((await api.call("records.get", sent)).headers[0]?.key, "__value_schema_id");
});

test("an edit keeps a Protobuf message type and a JSON Schema id", async () => {
  const { api, createTopic } = secured;
  const proto = 'syntax = "proto3"; message A { string a = 1; } message B { int32 b = 1; }';
  for (const [schemaType, schema, before, after] of [
    ["PROTOBUF", proto, "000000000102020801", "000000000102020802"],
    ["JSON", '{"type":"object"}', "00000000027b7d", "00000000027b2262223a327d"],
  ] as const) {
    const topic = schemaType.toLowerCase();
    const version = { subject: `${topic}-value`, schemaType, schema, references: [] };
    assert.match(await failure("schemas.planVersion", { ...version, schema: "{" }), /^422/);
    await api.execute(await api.call("schemas.planVersion", version));
    assert.match(await failure("schemas.planVersion", { ...version, schema: "{" }), /^422/);
    await createTopic(topic, [{ partition: 1, value: Buffer.from(before, "hex") }]);
    const copy = {
      topic,
      source: { topic, partition: 1, offset: 0 },
      valueFormat: "original",
    } as const;
    assert.match(await failure("records.republish", { ...copy, value: "{" }), /^422/);
    const sent = await api.call("records.republish", { ...copy, value: '{"b":2}' });
    assert.is((await api.call("records.get", { ...sent, valueFormat: "hex" })).value?.text, after);
  }
});

test.run();

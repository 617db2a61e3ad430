// Tests registration, lookup, deletion and references through the REST API.

import { createHash } from "node:crypto";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { type ResponseBody, record, TestNode } from "../testing/test_node.ts";

const [A, AB, ABC] = [record("R", "a"), record("R", "a", "b"), record("R", "a", "b", "c")];
const USER = '{"type":"record","name":"User","fields":[{"name":"r","type":"R"}]}';
const TO_A = { references: [{ name: "R", subject: "a", version: 1 }] };

function md5(...parts: (string | Uint8Array)[]): string {
  const hash = createHash("md5").update(Buffer.concat(parts.map((one) => Buffer.from(one))));
  return hash.digest("hex").replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

test("a schema has one id under all subjects, however it is spelled", async () => {
  await using node = new TestNode();
  const entry = { subject: "a", version: 1, id: 1, guid: md5(A), schemaType: "AVRO", schema: A };
  const spaced = JSON.stringify(JSON.parse(A), null, 2);
  assert.equal(await node.ok("POST /subjects/a/versions", { schema: spaced }), entry);
  assert.equal([await node.register("a", A), await node.register("x/y", spaced)], [1, 1]);
  assert.is(await node.register("a", AB), 2);
  assert.equal(await node.ok("POST /subjects/a", { schema: spaced }), entry);
  assert.equal(await node.ok("GET /subjects/a/versions/1/?deleted=False"), entry);
  assert.equal(await node.ok("GET /subjects"), ["a", "x/y"]);
  assert.equal(await node.ok("GET /subjects/x%2Fy/versions"), [1]);
  for (const latest of ["latest", "-1"]) {
    assert.is((await node.send(`GET /subjects/a/versions/${latest}/schema`)).text, AB);
  }
  const { ts } = await node.ok("GET /schemas/ids/1");
  assert.type(ts, "number");
  const body = { subject: "a", version: 1, ts, guid: md5(A), schemaType: "AVRO", schema: A };
  assert.equal(await node.ok("GET /schemas/ids/1"), body);
  assert.equal(await node.ok(`GET /schemas/guids/${md5(A)}`), body);
  assert.is((await node.send("GET /schemas/ids/1/schema")).text, A);
  assert.equal(await node.ok("GET /schemas/ids/1/subjects"), ["a", "x/y"]);
  assert.equal(await node.ok("GET /schemas/ids/2/versions"), [{ subject: "a", version: 2 }]);
});

test("references, metadata and rules are part of the identity and of the guid", async () => {
  await using node = new TestNode();
  await node.register("a", A);
  const referring = await node.ok("POST /subjects/u/versions", { schema: USER, ...TO_A });
  assert.is(referring.guid, md5(USER, "R", "a", Uint8Array.of(0, 0, 0, 1)));
  const metadata = { sensitive: ["s"], properties: { z: "1", k: "2" }, tags: { t: ["y", "x"] } };
  const ruleSet = { domainRules: [{ name: "n", type: "CEL", expr: "e", tags: [], doc: null }] };
  const governed = await node.ok("POST /subjects/a/versions", { schema: A, metadata, ruleSet });
  assert.equal([governed.id, governed.version], [3, 2]);
  assert.is(governed.guid, md5(A, "\x01txy", "k2z1", "s", "\x01nTRANSFORMWRITEREADCELe"));
  const { metadata: stored, ruleSet: rules } = await node.ok("GET /schemas/ids/3");
  assert.is(await node.register("b", A, { metadata: stored, ruleSet: rules }), 3);
  assert.is(await node.register("a", A, { metadata: {}, ruleSet: null, references: [] }), 1);
  assert.is((await node.ok("GET /subjects/a/metadata?key=k&value=2")).id, 3);
  await node.fails(40403, "GET /subjects/a/metadata?key=k&value=1");
  // These two have the same guid.
  const ids = [
    await node.register("c", A, { metadata: { properties: { a: "bc" } } }),
    await node.register("c", A, { metadata: { properties: { ab: "c" } } }),
  ];
  assert.equal(ids, [4, 5]);
});

test("errors have their codes and the texts that clients match (Karapace 1273)", async () => {
  await using node = new TestNode();
  await node.register("a", A);
  assert.is(await node.fails(40401, "GET /subjects/x/versions"), "Subject 'x' not found.");
  assert.is(await node.fails(40402, "GET /subjects/a/versions/2"), "Version 2 not found.");
  assert.is(await node.fails(40403, "GET /schemas/ids/2"), "Schema not found");
  const register = "POST /subjects/a/versions";
  const deep = JSON.parse(`${'{"a":'.repeat(100)}1${"}".repeat(100)}`);
  const table: [number, string, unknown?][] = [
    [404, "GET /associations/resources/-/orders"],
    [405, "PUT /subjects"],
    [400, register, "{"],
    [400, register, "[]"],
    [400, "GET /subjects?limit=x"],
    [40401, "POST /subjects/x", { schema: A }],
    [40403, "POST /subjects/a", { schema: AB }],
    [40403, "GET /schemas/ids/x/versions"],
    [42201, register, {}],
    [42201, register, { schema: "{" }],
    [42201, register, { schema: A, schemaType: "XML" }],
    [42201, register, { schema: AB, references: [{ name: "R" }] }],
    [42201, register, { schema: AB, metadata: deep }],
    [42201, register, { schema: AB, id: 1.5 }],
    [42201, register, { schema: AB, version: 3 }],
    [42205, register, { schema: AB, id: 7 }],
    [42202, "GET /subjects/a/versions/0"],
    [42202, "DELETE /subjects/a/versions/2147483648"],
    [42208, "POST /subjects/a%0Ab/versions", { schema: A }],
    [42208, "POST /subjects/:.ctx:/versions", { schema: A }],
    [42208, "POST /subjects/:.::.::.ctx:a/versions", { schema: A }],
    [42209, register, { schema: JSON.stringify({ type: "int", note: "ü".repeat(600_000) }) }],
    [42209, register, { schema: " ".repeat(2_000_000) }],
    [42209, register, " ".repeat(5_000_000)],
    [42209, register, { schema: A, metadata: { sensitive: Array(30_000).fill("a") } }],
  ];
  await node.ok("PUT /config/a", { compatibility: "NONE" });
  for (const [code, route, body] of table) await node.fails(code, route, body);
  assert.equal(await node.ok("GET /subjects/a/versions"), [1]);
});

test("only content types that need a preflight in a browser are accepted", async () => {
  await using node = new TestNode();
  const post = (headers: Record<string, string>) =>
    node.send("POST /subjects/a/versions", { schema: A }, headers);
  const subtypes = ["vnd.schemaregistry.v1+json", "vnd.schemaregistry+json", "octet-stream"];
  for (const subtype of [...subtypes, "json; charset=utf-8"]) {
    const { status, headers } = await post({ "content-type": `application/${subtype}` });
    assert.equal([status, headers?.["content-type"]], [200, `application/${subtypes[0]}`]);
  }
  assert.is((await post({ "content-type": "text/plain" })).status, 415);
  assert.is((await post({ origin: "https://example.com" })).status, 415);
});

test("a soft-deleted schema stays readable, and returns with its id (Redpanda 18561)", async () => {
  await using node = new TestNode();
  for (const schema of [A, AB]) await node.register("a", schema);
  await node.fails(40407, "DELETE /subjects/a/versions/2?permanent=true");
  assert.is(await node.ok("DELETE /subjects/a/versions/latest"), 2);
  await node.fails(40406, "DELETE /subjects/a/versions/2");
  await node.fails(40402, "GET /subjects/a/versions/2");
  await node.fails(40403, "POST /subjects/a", { schema: AB });
  assert.is((await node.ok("POST /subjects/a?deleted=true", { schema: AB })).version, 2);
  assert.is((await node.ok("GET /subjects/a/versions/2?deleted=true"))["deleted"], true);
  assert.equal(await node.ok("GET /subjects/a/versions?deletedOnly=true"), [2]);
  await node.fails(40405, "DELETE /subjects/a?permanent=true");
  assert.equal(await node.ok("DELETE /subjects/a"), [1]);
  await node.fails(40404, "DELETE /subjects/a");
  await node.fails(40401, "GET /subjects/a/versions/latest");
  assert.equal(await node.ok("GET /subjects"), []);
  assert.equal(await node.ok("GET /subjects?deleted=true"), ["a"]);
  assert.equal(await node.ok("GET /subjects?deletedOnly=true"), ["a"]);
  assert.is((await node.ok("GET /schemas/ids/2")).schema, AB);
  assert.equal(await node.ok("GET /schemas/ids/2/subjects"), []);
  assert.equal(await node.ok("GET /schemas/ids/2/subjects?deleted=true"), ["a"]);
  const again = await node.ok("POST /subjects/a/versions", { schema: A });
  assert.equal([again.id, again.version], [1, 3]);
  assert.equal(await node.ok("GET /subjects/a/versions"), [3]);
  assert.equal(await node.ok("GET /subjects/a/versions?deleted=true"), [1, 2, 3]);
});

test("a hard delete takes the id with its last version, and the subject's settings", async () => {
  await using node = new TestNode();
  for (const subject of ["a", "b"]) await node.register(subject, A);
  await node.register("a", AB);
  await node.ok("PUT /config/a", { compatibility: "FULL" });
  await node.ok("PUT /mode/a", { mode: "READWRITE" });
  await node.purge("a/versions/1");
  assert.is((await node.ok("GET /schemas/ids/1")).schema, A);
  assert.equal(await node.ok("GET /config/a"), { compatibilityLevel: "FULL" });
  await node.purge("a/versions/2");
  await node.fails(40403, "GET /schemas/ids/2");
  await node.fails(40408, "GET /config/a");
  await node.fails(40409, "GET /mode/a");
  await node.fails(40401, "DELETE /subjects/a?permanent=true");
  const again = await node.ok("POST /subjects/a/versions", { schema: AB });
  assert.equal([again.id, again.version], [3, 1]);
});

test("references resolve transitively, and block deletion", async () => {
  await using node = new TestNode();
  await node.fails(42201, "POST /subjects/u/versions", { schema: USER, ...TO_A });
  await node.register("a", A);
  await node.register("u", USER, { references: [{ name: "R", subject: "a", version: -1 }] });
  assert.equal((await node.ok("GET /schemas/ids/2"))["references"], TO_A.references);
  const toUser = { references: [{ name: "User", subject: "u", version: 1 }] };
  await node.register("list", '{"type":"array","items":["User","R"]}', toUser);
  assert.equal(await node.ok("GET /subjects/a/versions/1/referencedby"), [2]);
  await node.fails(42206, "DELETE /subjects/u/versions/1");
  await node.ok("DELETE /subjects/list");
  assert.equal(await node.ok("GET /subjects/u/versions/latest/referencedby"), []);
  await node.ok("DELETE /subjects/u");
  await node.fails(42206, "DELETE /subjects/u?permanent=true");
  await node.fails(42201, "POST /subjects/new/versions", { schema: '["User"]', ...toUser });
  await node.ok("DELETE /subjects/list?permanent=true");
  assert.equal(await node.ok("DELETE /subjects/u?permanent=true"), [1]);
  await node.purge("a");
});

test("normalize finds a schema that was stored without it (Confluent 2956)", async () => {
  await using node = new TestNode();
  const [one, other] = ['{"type":"int","z":1,"a":2}', '{"type":"int","a":2,"z":1}'];
  await node.register("a", one);
  await node.fails(40403, "POST /subjects/a", { schema: other });
  const found = await node.ok("POST /subjects/a?normalize=true", { schema: other });
  assert.equal([found.id, found.schema], [1, one]);
  assert.is((await node.ok("POST /subjects/a/versions?normalize=true", { schema: other })).id, 1);
  await node.ok("PUT /config", { normalize: true });
  assert.is((await node.ok("POST /subjects/b/versions", { schema: one })).schema, other);
});

test("lists filter by prefix and take offset and limit", async () => {
  await using node = new TestNode();
  const names = Array.from({ length: 40 }, (_, i) => `s${String(i).padStart(2, "0")}`);
  for (const name of names.toReversed()) await node.register(name, A);
  for (const schema of [AB, ABC]) await node.register("s39", schema);
  await node.ok("DELETE /subjects/s39/versions/3");
  assert.equal(await node.ok("GET /subjects?limit=-1"), names);
  assert.equal(await node.ok("GET /subjects?subjectPrefix=s1&offset=8&limit=5"), ["s18", "s19"]);
  assert.equal(await node.ok("GET /subjects/s39/versions?offset=1"), [2]);
  const versions = async (query: string): Promise<number[]> =>
    (await node.ok<ResponseBody[]>(`GET /schemas?subjectPrefix=s39${query}`)).map(
      (one) => one.version,
    );
  assert.equal(await versions(""), [1, 2]);
  assert.equal(await versions("&deleted=true"), [1, 2, 3]);
  assert.equal(await versions("&latestOnly=true"), [2]);
  assert.is((await node.ok<unknown[]>("GET /schemas")).length, 41);
  assert.equal(await node.ok("GET /"), {});
  assert.equal(await node.ok("GET /schemas/types"), ["AVRO", "PROTOBUF", "JSON"]);
});

test.run();

// Tests which version a schema matches, and what a new version inherits.

import { test } from "uvu";
import * as assert from "uvu/assert";
import { record, TestNode } from "../testing/test_node.ts";

const [A, AB] = [record("R", "a"), record("R", "a", "b")];
const metadata = { properties: { owner: "x" } };
const ruleSet = { domainRules: [{ name: "pii", type: "ENCRYPT" }] };
const REGISTER = "POST /subjects/s/versions";
const to = (name: string, version = 1) => ({ name, subject: name, version });
const holding = (name: string, type: unknown): string =>
  JSON.stringify({ type: "record", name, fields: [{ name: "f", type }] });
const proto = (body: string) => ({ schemaType: "PROTOBUF", schema: `syntax = "proto3"; ${body}` });

test("absent metadata and rules are inherited, and empty ones remove them", async () => {
  await using node = new TestNode();
  await node.fails(42201, REGISTER, { metadata });
  const first = await node.ok(REGISTER, { schema: A, metadata, ruleSet });
  for (const route of ["POST /subjects/s", REGISTER]) {
    assert.equal(await node.ok(route, { schema: A }), first);
    assert.equal(await node.ok(route, { schema: ` ${A}`, metadata }), first);
  }
  const second = await node.ok(REGISTER, { schema: AB });
  assert.equal([second["metadata"], second["ruleSet"]], [metadata, first["ruleSet"]]);
  const third = await node.ok(REGISTER, { ruleSet: {} });
  assert.equal(
    [third.version, third.schema, third["metadata"], third["ruleSet"]],
    [3, AB, metadata, undefined],
  );
});

test("a registration without a text takes effect although an older version equals it", async () => {
  await using node = new TestNode();
  await node.register("s", A);
  const versions: number[] = [];
  for (const rules of [ruleSet, {}, {}, ruleSet, ruleSet]) {
    versions.push((await node.ok(REGISTER, { ruleSet: rules })).version);
    assert.is("ruleSet" in (await node.ok("GET /subjects/s/versions/latest")), rules === ruleSet);
  }
  assert.equal(versions, [2, 3, 3, 4, 4]);
});

test("confluent:version is optional in a lookup, and follows the version number", async () => {
  await using node = new TestNode();
  const numbered = (version: string) => ({ properties: { "confluent:version": version } });
  await node.register("s", A, { metadata: numbered("1") });
  assert.equal((await node.ok(REGISTER, { schema: AB }))["metadata"], numbered("2"));
  assert.equal([await node.register("s", A), await node.register("s", AB)], [1, 2]);
  await node.register("t", A);
  await node.ok("POST /subjects/t", { schema: A, metadata: numbered("1") });
  await node.fails(40403, "POST /subjects/t", { schema: A, metadata: numbered("2") });
});

test("references match inlined or reordered, and the first of each name counts", async () => {
  await using node = new TestNode();
  for (const schema of [A, AB]) await node.register("R", schema);
  const id = await node.register("X", holding("X", "R"), { references: [to("R")] });
  await node.register("Y", holding("Y", "R"), { references: [to("R", 2)] });
  const inlined = holding("X", JSON.parse(A));
  assert.is(await node.register("X", inlined), id);
  assert.is((await node.ok(`GET /schemas/ids/${id}?format=resolved`)).schema, inlined);
  await node.fails(40403, "POST /subjects/X", { schema: holding("X", JSON.parse(AB)) });
  const union = { schema: '["X","Y"]', references: [to("Y"), to("X")] };
  const registered = await node.ok(REGISTER, union);
  const reordered = { ...union, references: union.references.toReversed() };
  await node.fails(40403, "POST /subjects/s", reordered);
  assert.equal(await node.ok("POST /subjects/s?normalize=true", reordered), registered);
});

test("a change of an unknown option is a new version", async () => {
  await using node = new TestNode();
  const withMin = (min: number) =>
    proto(`import "v.proto"; message M { int32 a = 1 [(v.min) = ${min}]; }`);
  await node.ok(REGISTER, withMin(1));
  await node.fails(40403, "POST /subjects/s", withMin(2));
  assert.is((await node.ok(REGISTER, withMin(2))).version, 2);
  const { schema } = await node.ok("GET /schemas/ids/2?format=serialized");
  assert.is(await node.register("s", schema, { schemaType: "PROTOBUF" }), 2);
});

test("validateNewSchemas=false allows what a stored schema may have", async () => {
  await using node = new TestNode();
  const loose = proto("message M { string user_id = 1; string userId = 2; } enum E { A = 1; }");
  assert.match(await node.fails(42201, REGISTER, loose), "validateNewSchemas=false");
  await node.ok("PUT /config", { validateNewSchemas: false });
  await node.ok(REGISTER, loose);
  await node.register("cdc", record("my-db.public.Envelope"));
  await node.ok("DELETE /config");
  await node.ok("GET /schemas/ids/1?format=serialized");
  await node.ok(REGISTER, proto("message M { string user_id = 1; } enum E { Z = 0; A = 1; }"));
});

test.run();

// Tests that each parameter and body field is implemented or rejected.

import { test } from "uvu";
import * as assert from "uvu/assert";
import { record, TestNode } from "../testing/test_node.ts";
import { ROUTER } from "./api.ts";

const [A, AB] = [record("R", "a"), record("R", "a", "b")];

test("every route rejects an unknown parameter or field, and writes nothing", async () => {
  await using node = new TestNode();
  for (const route of ROUTER.routes.map((pattern) => pattern.replace(/:\w+/g, "1"))) {
    assert.match(await node.fails(400, `${route}?dryRun=true`), '"dryRun" is not supported');
    if (!route.startsWith("P")) continue;
    const { status, text } = await node.send(route, { dryRun: true });
    assert.equal([status, text.includes("dryRun")], [422, true], route);
  }
  for (const query of ["aliases=true", "deleted=1", "format=serialized", "constructor="]) {
    await node.fails(400, `GET /schemas?${query}`);
  }
  await node.fails(42203, "PUT /config", { normalize: true, validateFields: true });
  assert.match(await node.fails(42203, "PUT /config", { defaultRuleSet: {} }), "with each schema");
  await node.fails(42201, "POST /subjects/a/versions", { schema: A, schemaTagsToAdd: [{}] });
  assert.equal(node.log.texts, []);
});

test("explicit defaults and the fields of a response are accepted", async () => {
  await using node = new TestNode();
  await node.register("a", A, { schemaTagsToAdd: [], propagateSchemaTags: false, other: null });
  await node.ok("POST /subjects/b/versions?normalize=False", await node.ok("GET /schemas/ids/1"));
  await node.ok("GET /schemas?aliases=false&resourceType=");
  await node.ok("GET /subjects/a/versions/1?name=R");
  await node.ok("GET /schemas/ids/1/versions?normalize=true");
  assert.equal(await node.ok("GET /subjects?deleted_only=true"), []);
  await node.ok("PUT /config/a", { normalize: true, validateFields: false });
  const config = { compatibilityLevel: "BACKWARD", normalize: true, validateFields: false };
  assert.equal(await node.ok("GET /config/a"), config);
  await node.ok("PUT /config/b", { ...config, compatibilityLevel: "FULL" });
  assert.is((await node.ok("GET /config/b"))["compatibilityLevel"], "FULL");
});

test("parameters select and format versions", async () => {
  await using node = new TestNode();
  for (const subject of ["a", "b", ":.c:a"]) await node.register(subject, A);
  await node.register("a", AB, { ruleSet: { domainRules: [{ name: "n", type: "CEL" }] } });
  const { subject, maxId, guid } = await node.ok("GET /schemas/ids/1?subject=b&fetchMaxId=true");
  assert.equal([subject, maxId], ["b", 2]);
  assert.equal(
    await node.ok(`GET /schemas/guids/${guid}/ids`),
    [".", ".c"].map((context) => ({ context, id: 1 })),
  );
  for (const [query, count] of [
    ["", 3],
    ["subjectPrefix=:*:", 4],
    ["ruleType=CEL", 1],
  ]) {
    assert.is((await node.ok<object[]>(`GET /schemas?${query}`)).length, count);
  }
  await node.ok("DELETE /subjects/a/versions/2");
  assert.equal(
    await node.ok("GET /subjects/a/versions?deleted=true&deletedAsNegative=true"),
    [1, -2],
  );
  const reference = { name: "R", subject: "a", version: 1 };
  await node.register(":.c:u", '["R"]', { references: [reference] });
  const { references } = await node.ok("GET /subjects/:.c:u/versions/1?referenceFormat=qualified");
  assert.equal(references, [{ ...reference, subject: ":.c:a" }]);
  const check = "POST /compatibility/subjects/a/versions";
  await node.fails(42201, check, { schema: "{" });
  assert.is((await node.ok(`${check}?verbose=true`, { schema: "{" }))["is_compatible"], false);
});

test("a context's modes are deleted recursively, and the context once it is empty", async () => {
  await using node = new TestNode();
  await node.register(":.c:a", A);
  for (const subject of ["a", ":.c:a"])
    await node.ok(`PUT /mode/${subject}`, { mode: "READONLY_OVERRIDE" });
  await node.fails(42205, "DELETE /subjects/:.c:a");
  await node.ok("DELETE /mode/:.c:?recursive=true");
  assert.equal(await node.ok("GET /mode/a"), { mode: "READONLY_OVERRIDE" });
  await node.fails(42211, "DELETE /contexts/.c");
  await node.purge(":.c:a");
  assert.equal(await node.ok("GET /contexts?contextPrefix=.c"), [".c"]);
  assert.is((await node.send("DELETE /contexts/:.c:")).status, 204);
  assert.equal(await node.ok("GET /contexts"), ["."]);
  assert.is(await node.register(":.c:a", AB), 2);
});

test.run();

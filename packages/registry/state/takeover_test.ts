// Tests that ids, guids and texts survive a takeover, an import and an upgrade.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { formatGuid } from "../model/schema.ts";
import { WRITE_HEADER } from "../store/follower.ts";
import { type ResponseBody, record, TestNode } from "../testing/test_node.ts";

/** The log that release b8920c5 wrote, and its responses to the registrations. */
interface Recording {
  readonly records: readonly [string, string | null][];
  readonly calls: readonly {
    subject: string;
    query: string;
    body: object;
    response: ResponseBody;
  }[];
}

const R = '{"type":"record","name":"R","fields":[{"name":"a","type":"int"}]}';
const md5 = (text: string): string => formatGuid(createHash("md5").update(text).digest("hex"));

function produce({ log }: TestNode, id: number, fields: object): void {
  const name = { subject: `s${id}`, version: 1 };
  log.produce({ keytype: "SCHEMA", ...name, magic: 1 }, { ...name, id, schema: R, ...fields });
}

test("what an earlier release issued resolves, validates and is found again", async () => {
  const file = new URL("../testing/earlier_release.json", import.meta.url);
  const { records, calls } = JSON.parse(readFileSync(file, "utf8")) as Recording;
  await using node = new TestNode();
  for (const [key, value] of records)
    node.log.produce(key, value, [{ key: WRITE_HEADER, value: Buffer.from("w") }]);
  for (const { subject, query, body, response } of calls) {
    const { id, guid, schema } = response;
    assert.is((await node.ok(`GET /schemas/ids/${id}`)).schema, schema);
    assert.is((await node.ok(`GET /schemas/guids/${guid}`)).schema, schema);
    assert.equal(await node.ok(`POST /subjects/${subject}${query}`, body), response);
    assert.equal(await node.ok(`POST /subjects/${subject}/versions${query}`, body), response);
    await node.ok(`GET /schemas/ids/${id}?format=serialized`);
    const claim = {
      topic: subject.replace("-value", ""),
      isKey: false,
      strategy: "TopicNameStrategy",
    } as const;
    const claims = [{ id }, { guid }].map((schemaId) => ({ ...claim, schemaId }));
    assert.equal(await node.registry.verify(claims), [null, null]);
  }
  assert.equal(node.log.texts, records);
});

test("a version from Confluent keeps its guid, also when its record is rewritten", async () => {
  await using node = new TestNode();
  const cases = [
    [{ metadata: { properties: { owner: "x" } } }, "0b6522b6-7c9d-71e3-61d7-a64f2bcd52ee"],
    [{ metadata: {} }, md5(`${R}\x01`)],
    [{ ruleSet: { enableAt: "CLIENT" } }, md5(`${R}\x01CLIENT`)],
    [{ md5: createHash("md5").update("secret").digest("base64") }, md5("secret")],
  ] as const;
  for (const [id, [fields, guid]] of cases.entries()) {
    produce(node, id, fields);
    assert.is((await node.ok(`GET /subjects/s${id}/versions/1`)).guid, guid);
    await node.ok(`DELETE /subjects/s${id}/versions/1`);
    assert.is((await node.ok(`GET /schemas/ids/${id}`)).guid, guid);
    assert.is((await node.ok(`GET /schemas/guids/${guid}`))["subject"], `s${id}`);
  }
  assert.is((await node.ok(`GET /schemas/guids/${md5(`${R}ownerx`)}`)).schema, R, "legacy guid");
});

test("an import keeps the text, and its id is reused under other subjects", async () => {
  await using node = new TestNode();
  const schema = 'syntax = "proto3";\nmessage A {\n  B b = 1;\n}\nmessage B {\n}\n';
  const schemaType = "PROTOBUF";
  await node.ok("PUT /config/a", { normalize: true });
  await node.ok("PUT /mode/a", { mode: "IMPORT" });
  await node.register("a", schema, { schemaType, id: 7 });
  await using other = new TestNode(node.log);
  assert.is((await other.ok(`GET /schemas/guids/${md5(schema)}`)).schema, schema);
  assert.is(await other.register("b", schema, { schemaType }), 7);
});

test("unparsable versions are logged and counted", async () => {
  await using node = new TestNode();
  const count = () =>
    node.registry.metrics().find(({ name }) => name.includes("unparsable"))?.samples[0]?.value;
  produce(node, 1, { schema: '"Missing"' });
  await node.register("a", record("A"));
  assert.match(node.logged.join(), /Cannot parse version 1 of subject "s1" \(id 1\): .*Missing/);
  assert.is(count(), 1);
  await node.purge("s1");
  assert.is(count(), 0);
});

test.run();

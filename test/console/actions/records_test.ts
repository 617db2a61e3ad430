// Producing, searching, exporting and tailing records in Chromium.
// Runs in test:full.

import { readFile } from "node:fs/promises";
import type { SchemaType } from "@odradek/serdes";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { eventually } from "../../harness/wait.ts";
import { ConsoleClient, PASSWORDS, sendEach } from "../secured.ts";
import { type ConsoleUser, startConsoleUser } from "./console_user.ts";

const test = suite("the console's records in a browser");
const PROTO = 'syntax = "proto3"; message A { string a = 1; } message B { int32 b = 1; }';
let user: ConsoleUser;

async function createWithSchema(topic: string, schemaType: SchemaType, schema: string) {
  await user.createTopic(topic, []);
  await user.registry.register(`${topic}-value`, { schemaType, schema });
}

async function newest(topic: string) {
  const [record] = (await user.api.call("records.browse", { topic, order: "newest" })).records;
  return record;
}

/** The texts of a column of the list. */
function column(title: string): Promise<string[]> {
  return user.page.locator(`td[data-label="${title}"]`).allInnerTexts();
}

async function download(fields: Record<string, string>): Promise<string> {
  const event = user.page.waitForEvent("download");
  await user.fill(fields, "dialog");
  await user.click("Download");
  return await readFile(await (await event).path(), "utf8");
}

test.before(async () => {
  user = await startConsoleUser(["transaction.state.log.num.partitions=1"]);
});
test.after.each(() => assert.equal(user.problems.splice(0), []));
test.after(() => user?.[Symbol.asyncDispose]());

test("a JSON Schema validates new and edited values, and raw text is marked", async () => {
  const schema = { required: ["id"], properties: { id: { type: "integer" } } };
  await createWithSchema("checked", "JSON", JSON.stringify({ type: "object", ...schema }));
  await user.visit("/topics/checked");
  await user.open("Produce", { Value: '{"id":"x"}', Partition: "0" });
  await user.page.locator("dialog button[type=submit]").click();
  await user.sees("The value does not match version 1 of checked-value");
  await user.fill({ Value: '{"id":9007199254740993}' }, "dialog");
  await user.submit("produce-json-schema");
  const { text, note } = (await newest("checked"))?.value ?? {};
  assert.equal([text, note], ['{"id":9007199254740993}', "JSON Schema, schema 1"]);
  const source = { topic: "checked", partition: 0, offset: 0 };
  const copy = { topic: "checked", source, value: "{}", valueFormat: "original" } as const;
  assert.match(
    await user.api.call("records.republish", copy).then(String, String),
    "does not match",
  );
  await user.open("Produce", { "Value": '{"id":1}', "Value format": "text" });
  await user.submit();
  await user.sees("Not decoded");
});

test("a pattern that takes exponential time does not block the node", async () => {
  await createWithSchema("slow", "JSON", '{"type":"string","pattern":"^(a+)+$"}');
  const record = { topic: "slow", key: null, value: `"${"a".repeat(60)}b"`, headers: [] };
  assert.match(
    await user.api.call("records.produce", record).then(String, String),
    /422.+took over/,
  );
});

test("a value is encoded although the page cannot look up the schema", async () => {
  await createWithSchema("counts", "AVRO", '"long"');
  await user.visit("/topics/counts");
  await user.page.route("**/api/schemas.*", (call) =>
    call.fulfill({ status: 503, json: { message: "No registry" } }),
  );
  await user.open("Produce", { Value: "7" });
  await user.sees("The schemas of counts are unknown: No registry");
  await user.submit();
  await user.page.unrouteAll();
  assert.match((await newest("counts"))?.value?.note ?? "", /^Avro/);
});

test("a user who may only write also gets the topic's schema", async () => {
  const acl = {
    principal: "User:guest",
    host: "*",
    permission: "allow",
    operation: "write",
  } as const;
  await user.cluster.admin.createAcls([
    { ...acl, resourceType: "topic", patternType: "literal", resourceName: "counts" },
  ]);
  const guest = await ConsoleClient.signedIn(user.api.url, "guest", PASSWORDS.guest);
  const record = { topic: "counts", key: null, value: "8", headers: [] };
  const { value } = await user.api.call(
    "records.get",
    await eventually(() => guest.call("records.produce", record)),
  );
  assert.equal([value?.text, value?.encoding], ["8", "json"]);
});

test("a Protobuf message is chosen", async () => {
  await createWithSchema("proto", "PROTOBUF", PROTO);
  await user.visit("/topics/proto");
  await user.open("Produce", { "Value": '{"b":2}', "Value message": "B" });
  await user.submit("produce-protobuf");
  assert.is((await newest("proto"))?.value?.text, '{"b":2}');
});

test("a copy gets a key, and its edited headers keep line breaks and bytes", async () => {
  const headers = [
    { key: "trace", value: "a\r\nb" },
    { key: "id", value: Uint8Array.of(0, 0xfe) },
  ];
  await user.createTopic("copies", [{ partition: 0, value: "v", headers }]);
  await user.visit("/topics/copies?record=0-0");
  await user.click("Edit and republish");
  const lines = await user.page.getByLabel("Headers").inputValue();
  await user.fill({ Headers: lines.replace("b", "c").replace("fe", "ff"), Key: "k" }, "dialog");
  await user.page.getByLabel("Key", { exact: true }).press("Enter");
  await user.sees("Republished");
  const copy = await newest("copies");
  assert.equal(
    [copy?.key?.text, ...(copy?.headers ?? []).map(({ value }) => value?.text)],
    ["k", "a\r\nc", "00ff"],
  );
});

test("a search explains why it finds nothing, and a shared one finds the same", async () => {
  const values = ['{"total":20.0,"note":""}', '{"total":5,"note":"x"}'];
  await user.createTopic(
    "totals",
    values.map((value) => ({ partition: 0, value })),
  );
  await user.visit("/topics/totals");
  await user.fill({ "Value deserializer": "hex" });
  await user.visit("/topics/totals?field=json&path=total&operator=equals&filter=20");
  await user.sees(/^1 found/);
  await user.fill({ "Path": "nte", "Filter records": "" });
  await user.click("Apply");
  await user.sees("No searched record has “nte”");
  await user.fill({ Path: "note" });
  await user.click("Apply");
  await user.sees(/^1 found/);
  await user.fill({ "Filter records": "10,5", "Operator": "above" });
  await user.sees('Invalid limit "10,5"');
});

test("a search from a time has no earlier record", async () => {
  const baseMs = 1000 * Math.floor(Date.now() / 1000) - 60_000;
  const records = [0, 20, 5, 30].map((s) => ({
    partition: 0,
    value: `at ${s}`,
    timestamp: baseMs + 1000 * s,
  }));
  await user.createTopic("times", records);
  await user.visit(`/topics/times?time=${baseMs + 10_000}`);
  assert.is(await user.page.locator("[name=start] :checked").innerText(), "Up to a time");
  await user.page.getByLabel("Start").selectOption({ label: "From a time" });
  await eventually(async () => assert.equal(await column("Value"), ["at 20", "at 30"]));
});

test("an export has all matches and the chosen columns, or states that more match", async () => {
  const records = Array.from({ length: 2500 }, (_, i) => ({ partition: 0, value: `{"n":${-i}}` }));
  await user.createTopic("many", records);
  await user.visit("/topics/many?filter=n&columns=n");
  await user.click("Export");
  assert.is((await download({ "Maximum records": "1000" })).trim().split("\n").length, 1000);
  await user.sees("Exported 1,000 records. More records match");
  await user.check("export-incomplete");
  const lines = (await download({ "Maximum records": "", "Format": "csv" })).trim().split("\r\n");
  assert.equal([lines.length, lines[0]?.slice(-4), lines[1]?.slice(-6)], [2501, ',"n"', ",-2499"]);
  await user.sees("Exported 2,500 records");
});

test("a first record appears, Apply and Retry search again, and Back leaves", async () => {
  const { page, api } = user;
  const produce = (value: string) =>
    api.call("records.produce", { topic: "fresh", key: null, value, headers: [] });
  await user.createTopic("fresh", []);
  await user.visit("/topics");
  await user.visit("/topics/fresh");
  await user.sees("No records yet");
  await produce("first");
  await user.sees("1 record loaded");
  await produce("second");
  await page.route("**/api/records.browse", (call) => call.fulfill({ status: 503, json: {} }), {
    times: 1,
  });
  await user.click("Apply");
  await user.click("Retry");
  await user.sees("2 records loaded");
  for (const link of await page.locator(".row-link").all()) {
    await link.click();
    await user.click("Close");
  }
  await page.goBack();
  await page.waitForURL("/topics");
});

test("a tail shows how transactions end, and every large record", async () => {
  const { page, cluster } = user;
  await user.createTopic("live", [{ partition: 0, value: "old" }]);
  await user.visit("/topics/live?live=1");
  await user.sees(/^old$/, /^0 received/);
  await using first = cluster.producer({ transactionalId: "first" });
  await using second = cluster.producer({ transactionalId: "second" });
  await first.transaction(async (kept) => {
    await kept.send({ topic: "live", partition: 0, value: "kept" });
    const aborted = second.transaction(async (dropped) => {
      await dropped.send({ topic: "live", partition: 0, value: "dropped" });
      await page.getByText("Uncommitted").nth(1).waitFor();
      throw new Error("planned abort");
    });
    assert.match(await aborted.then(String, String), "planned abort");
  });
  await eventually(async () =>
    assert.equal(await column("Value"), ["Aborted\ndropped", "kept", "old"]),
  );
  await using producer = cluster.producer();
  await sendEach(producer, Array(20).fill({ topic: "live", value: "x".repeat(600_000) }));
  await user.sees(/^22 received/);
  assert.is(await page.getByText("skipped").count(), 0);
});

test("a tail catches up after it was hidden, marks a gap, and follows a new topic", async () => {
  const { page, cluster } = user;
  await using producer = cluster.producer();
  await user.createTopic("bursts", []);
  await user.visit("/topics/bursts?live=1");
  await user.sees("Waiting for records");
  const whileHidden = async (seconds: number, work: () => Promise<unknown>): Promise<void> => {
    await page.evaluate(() =>
      Object.defineProperty(document, "hidden", { value: true, configurable: true }),
    );
    await work();
    await page.evaluate((ms) => {
      const now = Date.now;
      Date.now = () => now() + ms;
      Reflect.deleteProperty(document, "hidden");
      document.dispatchEvent(new Event("visibilitychange"));
    }, 1000 * seconds);
  };
  const send = (count: number) =>
    sendEach(producer, Array(count).fill({ topic: "bursts", partition: 0, value: "v" }));
  await whileHidden(60, () => send(300));
  await user.sees(/^300 received/);
  await whileHidden(0, () => send(2000));
  await user.sees(/^After [\d,]+ skipped$/);
  await whileHidden(0, async () => {
    await cluster.admin.deleteTopics(["bursts"]);
    await user.createTopic("bursts", [{ partition: 0, value: "first of the new topic" }]);
  });
  await eventually(async () => assert.equal(await column("Value"), ["first of the new topic"]));
});

test.run();

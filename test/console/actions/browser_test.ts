// The record browser and the editing actions in Chromium, on one node with ACLs. Each test checks
// its dialog with axe-core, the result with a Kafka client, and the audit event.
// SCREENSHOTS names a folder that receives each checked view in both themes.
// Runs in test:full.

import type { Route } from "playwright-core";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { pushMetrics } from "../../harness/client_metrics.ts";
import { textOf } from "../../harness/commands.ts";
import { eventually } from "../../harness/wait.ts";
import { type ConsoleUser, startConsoleUser } from "./console_user.ts";

const test = suite("the console's actions in a browser");
const CITIES = ["Prague", "Oslo", "Lisbon"];
let user: ConsoleUser;

function envelope(id: number): string {
  const fields = Array.from({ length: 20 }, (_, i) => ({ type: "string", field: `column${i}` }));
  const payload = { id, total: 10 * id, customer: { city: CITIES[id % 3] } };
  return JSON.stringify({ schema: { type: "struct", fields }, payload });
}

function avro(...more: object[]): string {
  const fields = [{ name: "id", type: "long" }, ...more];
  return JSON.stringify({ type: "record", name: "Refund", fields }, null, 2);
}

test.before(async () => {
  user = await startConsoleUser();
  const orders = Array.from({ length: 12 }, (_, i) => ({
    partition: i % 2,
    key: `ord-${i}`,
    value: envelope(i),
  }));
  await user.createTopic("orders", orders);
  const offsets = [0, 1].map((partition) => ({ topic: "orders", partition, offset: 1 }));
  await user.cluster.admin.alterGroupOffsets("billing", offsets);
});

test.after.each(() => assert.equal(user.problems.splice(0), []));
test.after(() => user?.[Symbol.asyncDispose]());

test("fields become columns, filters combine, and the columns are remembered", async () => {
  const { page } = user;
  await user.visit("/topics/orders");
  await user.sees('{"id":7,"total":70', "Policy: delete");
  assert.equal((await page.locator(".stat-value").allInnerTexts()).slice(0, 2), ["12", "7 d"]);
  await user.open("Columns");
  await page.getByLabel("payload.customer.city").check();
  await user.fill({ "Other paths": "payload.total" });
  await user.submit("columns");
  await user.fill({ "Filter records": "Oslo" });
  await user.click("Add filter");
  await user.fill({
    "Field 2": "json",
    "Path 2": "payload.total",
    "Operator 2": "above",
    "Filter records 2": "90",
  });
  await user.click("Apply");
  await user.sees(/^1 found/);
  assert.equal((await page.getByRole("cell").allInnerTexts()).slice(3), ["ord-10", "Oslo", "100"]);
  await user.fill({ Match: "any" });
  await user.sees(/^5 found/);
  await page.reload();
  await user.sees(/^5 found/);
  await user.check("filters");
  await user.click("Remove filter 1");
  await user.sees(/^2 found/);
  await page.getByRole("link", { name: "Records", exact: true }).click();
  await user.sees("12 records loaded", "payload.customer.city");
  assert.is(await page.getByLabel("Filter records").inputValue(), "");
});

test("a deserializer is chosen, and a republished record keeps its unedited bytes", async () => {
  const key = "\x1b[31mred\r\n";
  const headers = [
    { key: "trace", value: Uint8Array.of(255, 0) },
    { key: "none", value: null },
  ];
  const value = Buffer.from("0020000000000001", "hex");
  await user.createTopic("counts", [{ partition: 1, key, value, headers }], "compact");
  await user.visit("/topics/__consumer_offsets");
  await user.sees('"group":"billing"', '"offset":1');
  await user.visit("/topics/counts");
  await user.fill({ "Value deserializer": "long" });
  await user.sees("9007199254740993", /^red\s*$/);
  await user.page.locator(".row-link").click();
  await user.open("Edit and republish", { Value: "-2", Headers: "trace=0xff00\nnone=(null)\na=b" });
  await user.click("Republish");
  await user.sees("replaces the latest value of its key");
  await user.page.getByLabel("Proceed anyway").check();
  await user.submit("republish");
  const address = { topic: "counts", partition: 1, offset: 1 };
  const copy = await user.api.call("records.get", address);
  assert.equal([copy.key?.text, copy.value?.text], [key, "fffffffffffffffe"]);
  assert.equal(
    copy.headers.map((one) => one.value?.text),
    ["ff00", undefined, "b"],
  );
  await user.isAudited("republish offset 0 of counts-1 to counts, with edited value, headers");
});

test("the reset of one partition skips one record", async () => {
  await user.visit("/groups?id=billing");
  await user.open("Reset orders-1");
  await user.sees("Skips 1 record", "ord-3");
  await user.execute("reset-partition");
  const offsets = await user.cluster.admin.listGroupOffsets("billing");
  assert.equal(
    offsets.map(({ offset }) => offset),
    [1, 2],
  );
  await user.isAudited("--topic orders:1 --to-offset 2");
});

/** Lets the node handle the next request of a route, and drops its response. */
async function loseNextResponse(name: string): Promise<void> {
  const drop = (route: Route) => route.fetch().then(() => route.abort());
  await user.page.route(`**/api/${name}`, drop, { times: 1 });
  await user.page.locator("dialog button[type=submit]").click();
  await user.sees("The response was lost, so the change may have run");
}

test("a skip and a produce whose responses are lost run once", async () => {
  await user.createTopic("once", [
    { partition: 0, value: "a" },
    { partition: 0, value: "b" },
  ]);
  await user.cluster.admin.alterGroupOffsets("once", [{ topic: "once", partition: 0, offset: 0 }]);
  await user.visit("/groups?id=once");
  await user.open("Reset once-0");
  await user.sees("Skips 1 record");
  await loseNextResponse("tasks.start");
  await user.execute("lost-response");
  assert.is((await user.cluster.admin.listGroupOffsets("once"))[0]?.offset, 1);
  await user.visit("/topics/once");
  for (const offset of [0, 1]) {
    await user.open("Produce", { Value: "same", Partition: "1" });
    await loseNextResponse("records.produce");
    await user.submit();
    await user.sees(`Produced to partition 1 at offset ${offset}`);
  }
});

test("the confirmation of an assessed change ends with its topic", async () => {
  const create = () => user.createTopic("again", [{ key: "k", value: "v" }], "compact");
  await create();
  await user.visit("/topics/again");
  await user.open("Produce", { "Key": "k", "Value format": "null" });
  const submit = user.page.locator("dialog button[type=submit]");
  await submit.click();
  await user.page.getByLabel("Proceed anyway").check();
  await user.cluster.admin.deleteTopics(["again"]);
  await create();
  await submit.click();
  await user.sees("The cluster has changed since the preview");
  await user.page.getByLabel("Proceed anyway").click();
  await user.submit();
  await user.sees(/^Produced to partition \d at offset 1$/);
});

test("a plan that arrives just after a field has changed is discarded", async () => {
  await user.visit("/topics/orders");
  await user.page.evaluate(() => {
    const original = globalThis.fetch;
    globalThis.fetch = async (url, options) => {
      const response = await original(url, options);
      if (!`${url}`.includes("planDeletion")) return response;
      globalThis.fetch = original;
      const text = await response.text();
      response.text = () => Promise.resolve(text);
      response.json = () => Promise.resolve(JSON.parse(text));
      const field = document.querySelector("dialog [name=partition]") as HTMLInputElement;
      field.value = "0";
      field.dispatchEvent(new Event("input", { bubbles: true }));
      return response;
    };
  });
  await user.open("Delete records");
  await user.sees("deletes about 6 records");
  await user.click("Cancel");
  await user.page.locator("dialog").waitFor({ state: "detached" });
});

test("a deletion of records names the groups that need them, and keeps later ones", async () => {
  await user.visit("/topics/orders");
  await user.open("Delete records", { Partition: "0" });
  await user.sees("deletes about 6 records", "not yet consumed by 1 group (billing)");
  await user.api.call("records.produce", {
    topic: "orders",
    partition: 0,
    key: "late",
    value: "",
    headers: [],
  });
  await user.page.getByLabel("Delete these records permanently").check();
  await user.execute("delete-records");
  await user.sees("7 records loaded", /^late$/);
  await user.isAudited("odradek delete-records");
});

test("a dialog that opens right after a navigation stays open", async () => {
  await user.visit("/groups");
  const isOpen = await user.page.evaluate(async () => {
    history.pushState(null, "", "/topics");
    dispatchEvent(new Event("popstate"));
    // The page is rendered in a microtask, and its deferred effects run after the next frame.
    await Promise.resolve();
    document.body.dispatchEvent(
      new KeyboardEvent("keydown", { key: "k", ctrlKey: true, bubbles: true }),
    );
    await new Promise(requestAnimationFrame);
    await new Promise(requestAnimationFrame);
    await new Promise((resolve) => setTimeout(resolve));
    return document.querySelector("dialog")?.open === true;
  });
  assert.ok(isOpen);
  await user.page.keyboard.press("Escape");
  await user.page.locator("dialog").waitFor({ state: "detached" });
});

test("durations and sizes are entered with units", async () => {
  await user.visit("/topics");
  await user.open("Create topic", {
    "Name": "refunds",
    "Retention time": "36h",
    "Retention size": "1.5 GiB",
  });
  await user.sees("129,600,000 ms");
  await user.submit("create-topic");
  await user.sees("1 d 12 h", "1.5 GiB per partition");
  await user.visit("/topics/refunds/configuration?search=retention");
  await user.open("Edit retention.ms", { Value: "1 fortnight" });
  await user.click("Save");
  await user.sees("expected a number with ms, s, min");
  await user.click("30 d");
  await user.submit("units");
  await user.sees("2592000000");
  await user.isAudited("set retention.ms of topic refunds to 2592000000");
});

test("a preset grants a consumer's ACLs, and the topic lists those that apply", async () => {
  await user.visit("/topics/orders/acls");
  await user.open("Grant access", {
    Principal: "guest",
    Topics: "ord*, counts",
    Groups: "billing",
  });
  await user.sees("Allow read on group billing");
  await user.execute("acl-preset");
  await eventually(async () => {
    const acls = await user.cluster.admin.describeAcls({ principal: "User:guest" });
    assert.equal(
      acls.map((one) => `${one.operation} ${one.patternType} ${one.resourceName}`).sort(),
      [
        "describe literal counts",
        "describe prefixed ord",
        "read literal billing",
        "read literal counts",
        "read prefixed ord",
      ],
    );
    assert.is(await user.page.locator("tbody tr").count(), 2);
  });
  await user.isAudited("acls add --allow-principal User:guest");
});

test("a schema is registered, and an incompatible version needs another level", async () => {
  const breaking = avro({ name: "reason", type: "string" });
  await user.visit("/schemas");
  await user.open("Register schema", { Subject: "refunds-value", Schema: avro() });
  await user.execute("register-schema");
  const record = { topic: "refunds", partition: 0, key: null, value: '{"id":1}', headers: [] };
  await user.api.call("records.produce", { ...record, valueSubject: "refunds-value" });
  await user.page.getByRole("link", { name: "refunds-value" }).click();
  await user.open("New version", { Schema: breaking });
  await user.sees("not BACKWARD compatible");
  await user.check("incompatible-schema");
  await user.click("Cancel");
  await user.open("Set compatibility", { Level: "FORWARD" });
  await user.sees("nothing checks that new schemas can read");
  await user.execute("compatibility");
  await user.open("New version", { Schema: breaking });
  await user.execute();
  await user.sees("2 versions");
  await user.isAudited("schemas compatibility refunds-value --set FORWARD --schema-registry");
  await user.isAudited("schemas register refunds-value");
});

test("an edited record keeps its schema version", async () => {
  await user.visit("/topics/refunds?record=0-0");
  await user.open("Edit and republish", { Value: '{"id":2}' });
  await user.submit();
  const { key, value } = await user.api.call("records.get", {
    topic: "refunds",
    partition: 0,
    offset: 1,
  });
  assert.equal([key, value?.text, value?.note], [null, '{"id":2}', "Avro, schema 1"]);
});

test("a copy keeps its line breaks, and warns of broken JSON and a missing schema", async () => {
  await user.createTopic("notes", [{ partition: 0, value: '{\r\n"a":1}' }]);
  await user.visit("/topics/notes?record=0-0");
  await user.open("Edit and republish", { Topic: "refunds", Value: '{\n"a":1,2}' });
  await user.click("Republish");
  await user.sees("the edited one is not", "expect the schema of refunds-value");
  await user.fill({ Topic: "notes", Value: '{\n"a":2}' }, "dialog");
  await user.submit();
  const copy = await user.api.call("records.get", { topic: "notes", partition: 0, offset: 1 });
  assert.is(copy.value?.text, '{\r\n"a":2}');
});

test("pushed client metrics are listed and searched, and their names stay text", async () => {
  const { page, node } = user;
  const markup = '<b id="injected">';
  await user.visit("/clients/metrics");
  await user.sees("odradek client-metrics alter all");
  const subscription = ["--alter", "--name", "all", "--metrics", "*"];
  await textOf("client-metrics", ...subscription, "--bootstrap-server", node.address);
  const metrics = [
    { name: "org.apache.kafka.producer.record.queue.time.avg", value: 1.23456 },
    { name: "org.apache.kafka.producer.record.send.total", value: 48_200, isCounter: true },
    { name: markup, value: 7, labels: { topic: markup } },
  ];
  await pushMetrics(node.address, { clientId: `checkout ${markup}`, metrics });
  await user.sees(`checkout ${markup}`);
  await user.check("client-instances");
  await page.getByRole("link", { name: "checkout" }).click();
  await user.sees("1.235", "48,200", `topic=${markup}`);
  await user.check("client-metrics");
  assert.is(await page.locator("#injected").count(), 0);
  await user.fill({ "Search metrics": "queue" });
  await page.getByText("48,200").waitFor({ state: "detached" });
});

test.run();

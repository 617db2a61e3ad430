// Drives every page and action of the console in Chromium, on one cluster of three nodes. The tests
// share the cluster and run in order.
// Runs in its own process, which it exits.
// Runs in test:full, for about 200 s.
// Runs nightly.

import { readFile } from "node:fs/promises";
import { type Cluster, unwrap } from "@odradek/client";
import type { Browser, Locator, Page } from "playwright-core";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../harness/wait.ts";
import {
  LAPTOP,
  launchBrowser,
  openTab,
  PHONE,
  settled,
  signIn,
  violationsOf,
  visit,
} from "./browser.ts";
import { type DemoCluster, startDemoCluster } from "./demo_cluster.ts";
import { sendEach } from "./secured.ts";
import { openTransaction, runShop, seedShop } from "./shop.ts";
import { VIEWS } from "./views.ts";

const test = suite("the console in a browser");

const MARKUP = `<img src=x onerror=alert(1)><b id="injected">'`;
const traffic = new AbortController();
let demo: DemoCluster;
let cluster: Cluster;
let browser: Browser;
let page: Page;
let problems: string[];

function button(name: string, within: Page | Locator = page): Locator {
  return within.getByRole("button", { name, exact: true });
}

async function sees(text: string | RegExp, within: Page | Locator = page): Promise<void> {
  await within.getByText(text).first().waitFor();
}

function row(text: string | RegExp): Locator {
  return page.getByRole("row").filter({ hasText: text });
}

/** Opens a dialog, fills its fields by label, and checks it with axe-core. */
async function fillDialog(opener: string, fields: Record<string, string> = {}): Promise<Locator> {
  await button(opener).click();
  const dialog = page.getByRole("dialog");
  await sees(/^Cluster: shop \(\S+\)$/, dialog);
  for (const [label, value] of Object.entries(fields)) {
    const field = dialog.getByLabel(label, { exact: true });
    const isList = await field.evaluate((element) => element instanceof HTMLSelectElement);
    await (isList ? field.selectOption(value) : field.fill(value));
  }
  await settled(page);
  assert.equal(await violationsOf(page), []);
  return dialog;
}

async function submit(opener: string, fields: Record<string, string> = {}): Promise<void> {
  const dialog = await fillDialog(opener, fields);
  await dialog.locator("button[type=submit]").click();
  await dialog.waitFor({ state: "detached" });
}

/** Submits the open dialog of a plan, and waits for its task. */
async function execute(): Promise<void> {
  await page.getByRole("dialog").locator("button[type=submit]").click();
  await button("Dismiss").waitFor();
  assert.match(await page.locator(".task").first().innerText(), /Done$/);
  await dismissTask();
}

async function dismissTask(): Promise<void> {
  await button("Dismiss").click();
  await button("Dismiss").waitFor({ state: "detached" });
}

test.before(async () => {
  // No document lives long enough to repay the optimization of axe-core.
  const flags = ["--js-flags=--max-opt=1"];
  [demo, browser] = await Promise.all([startDemoCluster(), launchBrowser(flags)]);
  cluster = demo.connect();
  ({ page, problems } = await openTab(browser, demo.url));
});

test.after.each(() => assert.equal(problems.splice(0), []));

test.after(async () => {
  traffic.abort();
  await browser?.close();
  await demo?.[Symbol.asyncDispose]();
  // The shop's clients and its open transaction still have timers. uvu reports before this fires.
  setTimeout(() => process.exit(), 1000).unref();
});

test("a user signs in, and an empty cluster shows how to send a record", async () => {
  await visit(page, "/");
  await page.getByLabel("Username").fill("admin");
  await page.getByLabel("Password").fill("wrong");
  await button("Sign in").click();
  await page.getByRole("alert").waitFor();
  assert.equal(await violationsOf(page), []);
  await signIn(page, "admin");
  await sees("echo hello | odradek produce greetings");
  await sees("No problems found");
  await seedShop(demo);
  await openTransaction(demo.connect(), "billing-worker-2");
  runShop(demo, 0.2, traffic.signal);
});

test("every view passes axe-core in both themes, and fits a phone", async () => {
  for (const path of Object.values(VIEWS)) {
    await visit(page, path);
    if (path !== VIEWS["not-found"])
      assert.equal(await page.getByRole("alert").allInnerTexts(), [], path);
    assert.equal(await violationsOf(page), []);
    await page.emulateMedia({ colorScheme: "dark" });
    await page.setViewportSize(PHONE.viewport);
    assert.equal(await violationsOf(page), []);
    assert.is(
      await page.evaluate("document.documentElement.scrollWidth"),
      PHONE.viewport.width,
      path,
    );
    await page.emulateMedia({ colorScheme: "light" });
    await page.setViewportSize(LAPTOP.viewport);
  }
});

test("the overview has charts and the quorum, and the keyboard reaches a record", async () => {
  await visit(page, "/");
  await button("5 min").click();
  await page.getByRole("img", { name: "Chart: Throughput" }).press("ArrowLeft");
  await sees(/^\d\d:\d\d:\d\d$/, page.locator(".chart-legend").first());
  await sees("Leader");
  await page.keyboard.press("/");
  await page.getByRole("combobox").pressSequentially("customers");
  await page.getByRole("option", { name: "customers" }).waitFor();
  await page.keyboard.press("Enter");
  await row("city").first().waitFor();
  while (!(await page.evaluate("document.activeElement.matches('.row-link')")))
    await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await sees("Headers", page.getByRole("dialog"));
  await page.keyboard.press("Escape");
  await page.waitForURL("/topics/customers");
  assert.ok(
    await page.evaluate("document.activeElement.matches('.row-link')"),
    "the focus returns",
  );
  await button("Switch theme").click();
  assert.is(
    await page.evaluate("getComputedStyle(document.body).backgroundColor"),
    "rgb(13, 14, 18)",
  );
  await button("Switch theme").click();
});

test("after an idle period, health is unknown until the node responds", async () => {
  await visit(page, "/");
  await sees("All live");
  const held = Promise.withResolvers<void>();
  // Every gap between two polls now looks like a minute.
  await page.evaluate(() => {
    let nowMs = Date.now();
    Date.now = () => (nowMs += 60_000);
  });
  await page.route("**/api/overview.summary", (call) => held.promise.then(() => call.continue()));
  await sees("Showing earlier data. Refreshing");
  await page.getByText("All live").waitFor({ state: "detached" });
  held.resolve();
  await page.unrouteAll({ behavior: "wait" });
  await page.reload();
});

test("lists are searched, sorted and paged by their URL", async () => {
  await visit(page, "/topics");
  await page.getByRole("searchbox").fill("orders");
  await row("payments").waitFor({ state: "detached" });
  await button("Partitions").click();
  await button("Partitions").click();
  await page.reload();
  await settled(page);
  assert.equal(await page.locator("tbody .name").allInnerTexts(), ["orders.dead", "orders"]);
  await visit(page, "/brokers/1/configuration");
  await button("Next page").click();
  await sees(/^51–100 of/);
});

test("a topic is created, configured, grown, written, exported and deleted", async () => {
  await visit(page, "/topics");
  const layout = { "Partitions": "2", "Replication factor": "1" };
  await submit("Create topic", {
    Name: "scratch",
    ...layout,
    Configuration: "retention.ms=7200000",
  });
  await sees("No records yet");
  await submit("Produce", { Key: "=1+1", Value: '{"id":12345678901234567890}', Headers: "a=b" });
  await row("12345678901234567890").getByRole("link").click();
  await sees('"id": 12345678901234567890', page.getByRole("dialog"));
  await button("Close").click();
  const download = page.waitForEvent("download");
  await submit("Export", { Format: "csv" });
  assert.match(
    await readFile(await (await download).path(), "utf8"),
    `,"'=1+1","{""id"":12345678901234567890}",`,
  );

  await page.getByRole("link", { name: "Configuration" }).click();
  await submit("Edit retention.ms", { Value: "10800000" });
  await sees("3 h", row("10800000"));
  const shorter = await fillDialog("Edit retention.ms", { Value: "0" });
  await button("Save", shorter).click();
  await sees("1 of 1 record in topic scratch", shorter);
  await button("Save", shorter).click();
  await sees('Select "Proceed anyway"', shorter);
  await button("Cancel", shorter).click();
  const reset = await fillDialog("Reset retention.ms");
  await sees("The new value of retention.ms is 604800000", reset);
  await button("Reset", reset).click();
  await reset.waitFor({ state: "detached" });
  await row("Override").waitFor({ state: "detached" });

  await page.getByRole("link", { name: "Partitions" }).click();
  await submit("Add partitions", { "New total": "4" });
  await row("Partition 3").waitFor();
  await sees(
    "--replication-factor 2",
    await fillDialog("Change replication factor", { "Replication factor": "2" }),
  );
  await execute();
  await sees("2 replicas each");

  await fillDialog("Delete topic", { "Type the name of the topic to confirm": "scratch" });
  await execute();
  await row("orders.dead").waitFor();
  await row("scratch").waitFor({ state: "detached" });
});

test("records are filtered, paged, found by time and tailed", async () => {
  await visit(page, "/topics/customers");
  await button("Load more").click();
  await sees("100 records loaded");
  await page.getByLabel("Field").selectOption("key");
  await page.getByLabel("Filter records").fill("4711");
  await button("Apply").click();
  await sees("1 found, searched 900 of 900 offsets");

  await visit(page, "/topics/orders?order=oldest");
  await row("ord-10000").waitFor();
  await page.getByLabel("Start").selectOption({ label: "From a time" });
  const local = new Date(Date.now() - 30 * 60_000 - new Date().getTimezoneOffset() * 60_000);
  await page.getByLabel("Local time").fill(local.toISOString().slice(0, 16));
  await button("Apply").click();
  await page.waitForURL(/time=\d+/);
  await row("ord-10000").waitFor({ state: "detached" });
  await row(/ord-10[2-4]\d\d/)
    .first()
    .waitFor();

  await visit(page, "/topics/audit-log");
  await button("Live tail").click();
  await sees("Waiting for records");
  await using producer = cluster.producer();
  await sendEach(
    producer,
    Array.from({ length: 2000 }, (_, i) => ({
      topic: "audit-log",
      partition: 0,
      value: `event ${i}`,
    })),
  );
  await row("event 1999").waitFor();
  await sees(/^1,\d{3} skipped/);
  await button("Stop").click();
  await sees("50 records loaded");
});

test("records are decoded and encoded with the registry, and versions are compared", async () => {
  await visit(page, "/topics/shipments");
  await sees('"weightGrams":250');
  const value = '{"orderId":"ord-1","carrier":"POST","weightGrams":7}';
  await submit("Produce", { Value: value });
  await row(value).getByRole("link").click();
  await sees("Avro, schema 2", page.getByRole("dialog"));
  await visit(page, "/schemas");
  await sees("Protobuf", row("refunds-value"));
  await page.getByRole("link", { name: "shipments-value" }).click();
  await page.getByLabel("Compare with").selectOption("1");
  await sees("weightGrams", page.locator(".diff-line.added"));
  assert.is(await page.locator(".diff-line.removed", { hasText: "orderId" }).count(), 0);
});

test("dead letters are resent one by one and in bulk", async () => {
  await visit(page, "/topics/orders.dead?record=0-3");
  await sees("Resend 1 record to orders", await fillDialog("Resend this record"));
  await execute();
  const dialog = await fillDialog("Resend dead letters");
  await sees("Resend 6 records to orders", dialog);
  await sees("odradek dead-letters resend orders.dead --execute", dialog);
  await execute();
});

test("groups of all four types have a lag, and offsets are reset as previewed", async () => {
  const groups = {
    "analytics": "Classic",
    "fulfillment": "Consumer",
    "email-senders": "Share",
    "stock-levels": "Streams",
  };
  for (const [groupId, type] of Object.entries(groups)) {
    await visit(page, "/groups");
    await button(type).click();
    await sees(/^[\d.]+ (s|min)/, row(groupId).filter({ hasText: type }));
    await page.getByRole("link", { name: groupId }).click();
    await page.getByRole("group", { name: "members" }).waitFor();
    await page.getByRole("group", { name: "partitions" }).waitFor();
  }
  await sees("stop its consumers first", await fillDialog("Reset offsets"));
  assert.ok(await button("Reset offsets", page.getByRole("dialog")).isDisabled());

  await visit(page, "/groups?id=nightly-export");
  await sees(/^4\d min/);
  await sees(
    "Replays 3 records",
    await fillDialog("Reset offsets", { "Reset to": "shift", "Offsets": "-3" }),
  );
  await execute();
  const offsets = await cluster.admin.listGroupOffsets("nightly-export");
  assert.equal(
    offsets.map(({ offset }) => offset),
    Array(12).fill(7),
  );
  await fillDialog("Delete");
  await execute();
  await row("analytics").waitFor();
  await row("nightly-export").waitFor({ state: "detached" });
});

test("markup in records, group ids and client ids is shown as text", async () => {
  const hostile = demo.connect(MARKUP);
  const record = { key: MARKUP, value: `{"${MARKUP}`, headers: [{ key: MARKUP, value: MARKUP }] };
  const { partition, offset } = await hostile.producer().send({ topic: "shipments", ...record });
  await hostile.admin.alterGroupOffsets(MARKUP, [{ topic: "shipments", partition, offset }]);
  const views = [
    ["/topics/shipments", 2],
    [`/topics/shipments?record=${partition}-${offset}`, 6],
    ["/groups", 1],
    [`/groups?id=${encodeURIComponent(MARKUP)}`, 1],
    ["/clients", 1],
  ] as const;
  for (const [path, times] of views) {
    await visit(page, path);
    const count = async () =>
      ((await page.locator("main").textContent()) ?? "").split(MARKUP).length - 1;
    await until(`${path} shows the markup ${times} times`, async () => (await count()) === times);
    assert.is(await page.locator("#injected, main img").count(), 0, path);
  }
  const assignment =
    "try { document.body.innerHTML = '<b>'; 'allowed' } catch (error) { error.name }";
  assert.is(await page.evaluate(assignment), "TypeError");
  await until("the browser reports the violation", () => problems.length > 0);
  assert.ok(problems.splice(0).every((problem) => problem.includes("TrustedHTML")));
});

test("clients are ranked by traffic, and a transaction is aborted", async () => {
  await visit(page, "/clients");
  await sees(/[1-9][\d.]* (KiB|B)\/s/, row("web-tracker"));
  await openTransaction(demo.connect(), "billing-worker-1");
  await visit(page, "/transactions");
  await sees("payments-", row("billing-worker-1"));
  // The earlier transaction would keep the partition's records uncommitted.
  for (const id of [2, 1]) {
    await fillDialog(`Abort billing-worker-${id}`);
    await execute();
  }
  await row("billing-worker-1").getByText("Ongoing").waitFor({ state: "detached" });
  await visit(page, "/topics/payments");
  await sees("Aborted");
});

test("ACLs, users and quotas are added, changed and removed", async () => {
  await visit(page, "/access");
  await submit("Add ACL", {
    "Principal": "User:guest",
    "Operation": "write",
    "Resource name": "emails",
  });
  const removal = await fillDialog("Delete: User:guest write emails");
  await sees("will lose Write", removal);
  await removal.getByLabel("Proceed anyway").check();
  await button("Delete ACL", removal).click();
  const mistyped = await fillDialog("Add ACL", { "Principal": "user:zoe", "Resource name": "a" });
  await button("Add", mistyped).click();
  await mistyped.getByLabel("Proceed anyway").check();
  await button("Add", mistyped).click();
  await submit("Delete: user:zoe read a");
  await row("User:guest").waitFor({ state: "detached" });
  await page.getByRole("link", { name: "Users" }).click();
  await submit("Add user", { Name: "erin", Password: "first" });
  await submit("Set password: erin", { Password: "second" });
  await submit("Delete: erin");
  await row("erin").waitFor({ state: "detached" });
  await page.getByRole("link", { name: "Quotas" }).click();
  await submit("Add quota", { User: "guest", Limit: "1024" });
  await submit("Edit: user guest producer_byte_rate", { producer_byte_rate: "2048" });
  await sees("2 KiB/s", row("guest"));
  await submit("Remove: user guest producer_byte_rate");
  await row("guest").waitFor({ state: "detached" });
});

test("a user without ACLs is shown the ones that are missing, and signs out", async () => {
  const guest = (await openTab(browser, demo.url, PHONE)).page;
  await signIn(guest, "guest");
  await visit(guest, "/topics/orders");
  await sees("acls add --allow-principal User:guest --operation Describe --topic orders", guest);
  await button("Menu", guest).click();
  await button("Sign out", guest).click();
  await sees("Sign in to shop", guest);
  await guest.context().close();
});

function broker(id: number): Locator {
  return page.getByRole("region", { name: `Broker ${id}` });
}

test("a broker enters and leaves maintenance", async () => {
  await visit(page, "/brokers");
  await sees("Safe to stop", broker(2));
  await sees("odradek maintenance on 2 --execute", await fillDialog("Maintenance: broker 2"));
  await execute();
  await sees("In maintenance", broker(2));
  await broker(2).locator(".squares .leader").first().waitFor({ state: "detached" });
  await fillDialog("End maintenance: broker 2");
  await execute();
  await broker(2).locator(".squares .leader").first().waitFor();
});

test("a throttled balance shows its moves, is cancelled, and completes", async () => {
  const request = { name: "skewed", replicas: Array.from({ length: 9 }, () => [1]) };
  unwrap((await cluster.admin.createTopics([request])).get(request));
  await using producer = cluster.producer();
  for (let i = 0; i < 9 * 12; i++)
    await producer.send({ topic: "skewed", partition: i % 9, value: new Uint8Array(900_000) });
  await sees("Not safe to stop", broker(1));
  await sees("--throttle 1MB", await fillDialog("Balance", { "Throttle, MiB/s per broker": "1" }));
  await button("Start balancing").click();
  await sees("skewed-", page.getByRole("group", { name: "moves" }));
  await button("Stop").click();
  await dismissTask();
  await fillDialog("Cancel moves");
  await execute();
  await sees("No replica is moving");
  await fillDialog("Balance", { "Throttle, MiB/s per broker": "0" });
  await execute();
  const { partitions } = unwrap((await cluster.admin.describeTopics(["skewed"])).get("skewed"));
  assert.ok(partitions.some(({ replicas }) => replicas[0] !== 1));
  await cluster.admin.deleteTopics(["skewed"]);
});

test("a killed broker appears on the map and in the findings", async () => {
  traffic.abort();
  await demo.nodes.kill(3);
  await broker(3).getByText("Down", { exact: true }).waitFor();
  await broker(3).locator(".squares .offline").first().waitFor();
  await sees("The controller quorum would be lost", broker(1));
  assert.equal(await violationsOf(page), []);
  await page.getByRole("link", { name: "Overview" }).click();
  await sees(/Node 3 fell out of the ISR/);
  await sees("Remedy:");
  await sees("Not fetching");
  assert.equal(await violationsOf(page), []);
  await demo.nodes.start(3);
});

test("a fourth broker is cordoned, kept and decommissioned", async () => {
  await visit(page, "/brokers");
  await sees("Safe to stop", broker(3));
  const blocked = await fillDialog("Decommission: broker 3");
  await blocked.getByRole("alert").first().waitFor();
  await button("Cancel").click();

  const fourth = await demo.addBroker();
  await sees("odradek decommission 4 --execute", await fillDialog("Decommission: broker 4"));
  await button("Decommission", page.getByRole("dialog")).click();
  await sees("Cordoned", broker(4));
  await button("Stop").click();
  await dismissTask();
  await sees("Interrupted", row("Decommission of node 4"));
  await sees("Take over the unfinished", await fillDialog("Resume the decommission of node 4"));
  await button("Cancel").click();
  await fillDialog("Keep: broker 4");
  await execute();
  await fourth.stop();
  await sees("Down", broker(4));
  await fillDialog("Decommission: broker 4");
  await execute();
  await broker(4).waitFor({ state: "detached" });
});

test("a page keeps its data and says so when its node stops responding", async () => {
  await demo.nodes.kill(1);
  await sees("Showing earlier data");
  await page.getByRole("link", { name: "Topics" }).click();
  await button("Retry").waitFor();
});

test.run();

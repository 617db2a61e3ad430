// What the console's pages show after a change or a failure, and on small screens, in Chromium.
// Runs in test:full.

import type { Locator } from "playwright-core";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../harness/wait.ts";
import { LAPTOP, PHONE, SMALL_LAPTOP } from "../browser.ts";
import { PASSWORDS } from "../secured.ts";
import { type ConsoleUser, startConsoleUser } from "./console_user.ts";

const test = suite("the console's pages in a browser");
let user: ConsoleUser;

function avro(...names: string[]): string {
  const fields = names.map((name) => ({ name, type: "long" }));
  return JSON.stringify({ type: "record", name: "Refund", fields }, null, 2);
}

async function changedLines(): Promise<string[]> {
  await user.page.locator(".diff").waitFor();
  const lines = await user.page.locator(".diff-line:is(.added, .removed)").allTextContents();
  return lines.map((line) => line.replace(/\s+/g, " "));
}

/** Whether the element is in the window, and nothing covers its corners. */
function isInView(element: Locator): Promise<boolean> {
  return element.evaluate((one) => {
    const { left, top, right, bottom } = one.getBoundingClientRect();
    const corners = [
      [left + 5, top + 5],
      [right - 5, bottom - 5],
    ] as const;
    return corners.every(([x, y]) => one.contains(document.elementFromPoint(x, y)));
  });
}

test.before(async () => {
  user = await startConsoleUser();
  for (const name of ["orders", "orders.dead"]) await user.createTopic(name, [{ value: "v" }]);
});
test.after.each(async () => {
  await user.page.unrouteAll();
  await user.page.setViewportSize(LAPTOP.viewport);
  assert.equal(user.problems.splice(0), []);
});
test.after(() => user?.[Symbol.asyncDispose]());

test("a search box keeps a key that is typed while the URL changes", async () => {
  await user.visit("/topics");
  await user.page.evaluate(() => {
    const box = document.querySelector("[type=search]") as HTMLInputElement;
    history.replaceState = (...parameters) => {
      Reflect.deleteProperty(history, "replaceState");
      history.replaceState(...parameters);
      setTimeout(() => {
        box.value += ".d";
        box.dispatchEvent(new Event("input", { bubbles: true }));
      });
    };
  });
  await user.page.getByRole("searchbox").fill("orders");
  await user.page.waitForURL("/topics?search=orders.d");
});

test("the palette acts on an Enter that precedes its results", async () => {
  const { page } = user;
  const held = Promise.withResolvers<void>();
  await page.route("**/api/overview.search", (call) => held.promise.then(() => call.continue()));
  await user.click("Go to… /");
  await page.getByRole("combobox").fill("orders");
  await page.keyboard.press("Enter");
  held.resolve();
  await page.waitForURL("/topics/orders");
});

test("a comparison marks a changed reference, and a preview only the change", async () => {
  const { registry } = user;
  const proto = (body: string) =>
    ({ schemaType: "PROTOBUF", schema: `syntax = "proto3"; ${body}` }) as const;
  const order =
    'import "money.proto"; message Order { Money total = 1; } message Note { string text = 1; }';
  for (const [i, fields] of ["", "int32 cents = 1;"].entries()) {
    await registry.register("money", proto(`message Money { ${fields} }`));
    const references = [{ name: "money.proto", subject: "money", version: i + 1 }];
    await registry.register("order", { ...proto(order), references });
  }
  await user.visit("/schemas?subject=order&version=2&against=1");
  assert.equal(await changedLines(), [
    "−Reference: money.proto=money:1",
    "+Reference: money.proto=money:2",
  ]);
  await user.visit("/schemas?subject=order&version=2");
  await user.open("New version", {
    Schema: proto(order.replace(/}$/, "bool is_new = 2; }")).schema,
  });
  assert.equal(await changedLines(), ["+ bool is_new = 2;"]);
  await user.execute();
  await user.sees("bool is_new = 2;");
});

test("on a small laptop, dialogs show their errors and time fields in full", async () => {
  const { page } = user;
  await page.setViewportSize(SMALL_LAPTOP.viewport);
  await user.registry.register("refunds-value", { schema: avro("id") });
  await user.visit("/schemas?subject=refunds-value");
  await user.open("New version", { Schema: avro("id", "cents") });
  assert.ok(await isInView(page.getByRole("alert")));
  await user.check("incompatible-schema-small");
  await user.visit("/topics/orders");
  await user.open("Delete records", { Delete: "time" });
  const clipped = await page.getByLabel("Local time").evaluate((field) => {
    const { offsetWidth } = field as HTMLElement;
    field.style.width = "max-content";
    return (field as HTMLElement).offsetWidth - offsetWidth;
  });
  assert.ok(clipped <= 0, `${clipped} px`);
  await user.click("Cancel");
});

test("the tray covers no action, and a phone shows every value of a table", async () => {
  const { page } = user;
  await page.setViewportSize({ width: 1280, height: 800 });
  await user.visit("/schemas");
  await user.open("Default compatibility", { Level: "FULL" });
  await user.submit();
  await page.getByRole("button", { name: "Dismiss" }).waitFor();
  await user.visit("/topics/orders/configuration");
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
  assert.ok(await isInView(page.locator("main .card button").last()));
  await user.click("Dismiss");
  await page.setViewportSize(PHONE.viewport);
  for (const path of ["/topics/orders/configuration", "/topics", "/topics/orders"]) {
    await user.visit(path);
    const hidden = await page
      .locator("td:not(:empty)")
      .evaluateAll((cells) =>
        cells
          .filter((one) => !one.checkVisibility() || one.getBoundingClientRect().right > innerWidth)
          .map((one) => one.outerHTML),
      );
    assert.equal(hidden, [], path);
  }
});

test("a failed sign-out is reported", async () => {
  await user.page.route("**/api/session.close", (call) => call.abort());
  await user.click("Sign out");
  await user.sees("You may still be signed in");
  await user.click("Close");
});

test("a tab does not act as the user who has signed in in another", async () => {
  const { page } = user;
  await user.visit("/topics/orders");
  const data = { username: "guest", password: PASSWORDS.guest };
  assert.ok((await page.request.post("/api/session.open", { data })).ok());
  const headers = { "odradek-user": encodeURIComponent("User:admin") };
  assert.is((await page.request.post("/api/topics.list", { data: {}, headers })).status(), 401);
  await page.locator(".account").getByText("guest").waitFor();
});

test("a session that the node rejects for now is not shown as signed out", async () => {
  const { page, cluster } = user;
  const acl = {
    principal: "User:guest",
    host: "127.0.0.1",
    permission: "allow",
    operation: "read",
    resourceType: "topic",
    patternType: "literal",
    resourceName: "orders",
  } as const;
  const becomes = (status: number) =>
    until(
      async () => (await page.request.post("/api/topics.list", { data: {} })).status() === status,
    );
  await cluster.admin.createAcls([acl]);
  await becomes(403);
  await page.reload();
  await user.sees("names a host", "This has not signed you out");
  await user.check("session-error");
  await cluster.admin.deleteAcls([acl]);
  await becomes(200);
  await user.click("Retry");
  await page.getByRole("heading", { name: "orders" }).waitFor();
});

test.run();

// Takes a screenshot of every page and of the main dialogs, on a small laptop and on a phone,
// in both themes.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Page } from "playwright-core";
import { launchBrowser, openTab, PHONE, SMALL_LAPTOP, settled, signIn, visit } from "./browser.ts";
import { startDemoCluster } from "./demo_cluster.ts";
import { openTransaction, runShop, seedShop } from "./shop.ts";
import { VIEWS } from "./views.ts";

/** Each is a view, and the button that opens the dialog. */
const DIALOGS = {
  "create-topic": ["/topics", "Create topic"],
  "produce": ["/topics/orders", "Produce"],
  "export": ["/topics/orders", "Export"],
  "delete-records": ["/topics/orders", "Delete records"],
  "republish": ["/topics/orders.dead?record=0-3", "Edit and republish"],
  "new-version": ["/schemas?subject=shipments-value", "New version"],
  "resend": ["/topics/orders.dead", "Resend dead letters"],
  "reset-offsets": ["/groups?id=nightly-export", "Reset offsets"],
  "maintenance": ["/brokers", "Maintenance: broker 2"],
  "add-acl": ["/access", "Add ACL"],
} as const;

const { values } = parseArgs({
  options: {
    out: { type: "string", default: "screenshots" },
    // A regular expression for the names of the views and dialogs.
    only: { type: "string", default: "" },
    // Multiplies the rates of the producers.
    traffic: { type: "string", default: "5" },
    seconds: { type: "string", default: "120" },
  },
});

function isWanted(name: string): boolean {
  return new RegExp(values.only).test(name);
}

async function shoot(page: Page, name: string): Promise<void> {
  await settled(page);
  const viewport = page.viewportSize() ?? SMALL_LAPTOP.viewport;
  const isWhole = (await page.locator("dialog").count()) === 0 && !/^records(?!.*phone)/.test(name);
  // A taller window, unlike `fullPage`, also extends the fixed sidebar.
  const height = await page.evaluate(() => Math.min(1800, document.documentElement.scrollHeight));
  if (isWhole) await page.setViewportSize({ ...viewport, height });
  await page.screenshot({ path: join(values.out, `${name}.png`) });
  await page.setViewportSize(viewport);
}

async function shootVariants(page: Page, name: string): Promise<void> {
  for (const [infix, { viewport }] of [
    ["-phone", PHONE],
    ["", SMALL_LAPTOP],
  ] as const) {
    await page.setViewportSize(viewport);
    for (const colorScheme of ["dark", "light"] as const) {
      await page.emulateMedia({ colorScheme });
      await shoot(page, `${name}${infix}-${colorScheme}`);
    }
  }
}

async function shootAll(page: Page): Promise<void> {
  for (const [name, path] of Object.entries(VIEWS)) {
    if (!isWanted(name)) continue;
    await visit(page, path);
    await shootVariants(page, name);
  }
  for (const [name, [path, button]] of Object.entries(DIALOGS)) {
    if (!isWanted(name)) continue;
    await visit(page, path);
    await page.getByRole("button", { name: button, exact: true }).click();
    await page.getByRole("dialog").waitFor();
    await shootVariants(page, name);
  }
}

async function main(): Promise<void> {
  await mkdir(values.out, { recursive: true });
  await using demo = await startDemoCluster();
  await using browser = await launchBrowser();
  const { page } = await openTab(browser, demo.url, SMALL_LAPTOP);
  await page.goto("/");
  await shoot(page, "sign-in-light");
  await signIn(page, "admin");
  await shoot(page, "empty-cluster-light");

  const stop = new AbortController();
  await seedShop(demo);
  await openTransaction(demo.connect("billing"), "billing-worker-1");
  runShop(demo, Number(values.traffic), stop.signal);
  // The charts and trends need some history.
  await delay(Number(values.seconds) * 1000);
  await shootAll(page);

  await demo.nodes.kill(3);
  await visit(page, "/brokers");
  await page.getByText("Down", { exact: true }).waitFor();
  await shoot(page, "broker-down-light");
  await visit(page, "/");
  await page.getByText("fell out of the ISR").waitFor();
  await shoot(page, "findings-light");
  const guest = await openTab(browser, demo.url);
  await signIn(guest.page, "guest");
  await visit(guest.page, "/brokers");
  await shoot(guest.page, "denied-light");
  stop.abort();
}

await main();
// The open transaction and the consumers still have timers.
process.exit(0);

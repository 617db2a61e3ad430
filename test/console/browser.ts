// Headless Chromium for the console's tests, screenshots and measurements.

import { existsSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import type axe from "axe-core";
import { type Browser, type BrowserContextOptions, chromium, type Page } from "playwright-core";
import * as assert from "uvu/assert";
import { PASSWORDS } from "./secured.ts";

/** The headless shell takes the least CPU time. */
const NAMES = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];
const AXE = new URL(import.meta.resolve("axe-core/axe.min.js"));
const TIMEOUT_MS = 60_000;

export const LAPTOP = { viewport: { width: 1440, height: 900 } } as const;
export const SMALL_LAPTOP = { viewport: { width: 1366, height: 650 } } as const;
export const PHONE = {
  viewport: { width: 390, height: 844 },
  isMobile: true,
  hasTouch: true,
} as const;

/** Throws if there is no Chromium: the browser tests are never skipped. */
export async function launchBrowser(flags: readonly string[] = []): Promise<Browser> {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  const executablePath =
    process.env["CHROMIUM"] ??
    NAMES.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync);
  if (executablePath === undefined)
    throw new Error("Install Chromium, or set CHROMIUM to its path");
  const args = ["--disable-gpu", "--disable-quic", "--disable-background-networking"];
  return await chromium.launch({ executablePath, args: [...args, ...flags] });
}

export interface ConsoleTab {
  readonly page: Page;
  /** Script errors, policy violations, native dialogs and requests to other hosts. */
  readonly problems: string[];
}

export async function openTab(
  browser: Browser,
  url: string,
  options: BrowserContextOptions = LAPTOP,
): Promise<ConsoleTab> {
  const context = await browser.newContext({ baseURL: url, reducedMotion: "reduce", ...options });
  context.setDefaultTimeout(TIMEOUT_MS);
  const page = await context.newPage();
  const problems: string[] = [];
  page.on("pageerror", (error) => problems.push(error.stack ?? error.message));
  page.on("dialog", (dialog) => problems.push(`dialog: ${dialog.message()}`));
  page.on("console", (message) => {
    const isStatus = message.text().startsWith("Failed to load resource");
    if (message.type() === "error" && !isStatus) problems.push(message.text());
  });
  page.on("request", (request) => {
    if (new URL(request.url()).origin !== url) problems.push(`request to ${request.url()}`);
  });
  return { page, problems };
}

export async function submitSignIn(page: Page, user: string, password: string): Promise<void> {
  await page.getByLabel("Username").fill(user);
  await page.getByLabel("Password").fill(password);
  await page.keyboard.press("Enter");
}

export async function signIn(page: Page, user: keyof typeof PASSWORDS): Promise<void> {
  await page.goto("/");
  await submitSignIn(page, user, PASSWORDS[user]);
  await page
    .getByRole("heading", { name: user === "admin" ? "Overview" : "Topics", level: 1 })
    .waitFor();
}

/** Opens a view, and waits until nothing in it is loading. */
export async function visit(page: Page, path: string): Promise<void> {
  await page.goto(path);
  await settled(page);
}

export async function settled(page: Page): Promise<void> {
  await page.locator("h1").waitFor();
  await page.locator(".loading").first().waitFor({ state: "detached" });
}

/** `page.evaluate` would use `eval`, whose compiled code V8 cannot reuse in the next document. */
async function injectAxe(page: Page): Promise<void> {
  const session = await page.context().newCDPSession(page);
  const expression = readFileSync(AXE, "utf8");
  const { exceptionDetails } = await session.send("Runtime.evaluate", { expression });
  await session.detach();
  if (exceptionDetails) throw new Error(`axe-core: ${exceptionDetails.exception?.description}`);
}

/** The serious and critical violations that axe-core finds in the current view. */
export async function violationsOf(page: Page, selector = "html"): Promise<string[]> {
  if (!(await page.evaluate(() => "axe" in globalThis))) await injectAxe(page);
  const violations = (await page.evaluate(
    `axe.run("${selector}", { resultTypes: ["violations"], preload: false })
      .then((all) => all.violations)`,
  )) as axe.Result[];
  return violations
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .map(({ id, nodes }) => `${page.url()}: ${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`);
}

/** Runs axe-core on the dialog or page. If SCREENSHOTS names a folder, saves both themes there. */
export async function checkView(page: Page, name: string): Promise<void> {
  const folder = process.env["SCREENSHOTS"];
  await settled(page);
  const scope = (await page.locator("dialog").count()) > 0 ? "dialog" : "main";
  for (const colorScheme of folder ? (["dark", "light"] as const) : (["light"] as const)) {
    await page.emulateMedia({ colorScheme });
    if (folder) await page.screenshot({ path: join(folder, `${name}-${colorScheme}.png`) });
    assert.equal(await violationsOf(page, scope), []);
  }
}

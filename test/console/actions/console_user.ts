// The super user of a secured node, at the console in Chromium.

import type { Page } from "playwright-core";
import * as assert from "uvu/assert";
import { checkView, launchBrowser, openTab, settled, submitSignIn } from "../browser.ts";
import { PASSWORDS } from "../secured.ts";
import { startSecuredNode } from "./secured_node.ts";

export type ConsoleUser = Awaited<ReturnType<typeof startConsoleUser>>;

export class PageActions {
  readonly page: Page;

  constructor(page: Page) {
    this.page = page;
  }

  /** Stays in the document, because loading it and axe-core takes most of a test's CPU time. */
  async visit(path: string): Promise<void> {
    await this.page.evaluate((url) => {
      history.pushState(null, "", url);
      dispatchEvent(new Event("popstate"));
    }, path);
    await settled(this.page);
  }

  async sees(...texts: readonly (string | RegExp)[]): Promise<void> {
    try {
      for (const text of texts) await this.page.getByText(text).first().waitFor();
    } catch (cause) {
      const shown = await this.page.locator("body").ariaSnapshot();
      throw new Error(`${(cause as Error).message}\nThe page shows:\n${shown}`, { cause });
    }
  }

  click(name: string): Promise<void> {
    return this.page.getByRole("button", { name, exact: true }).click();
  }

  /** Fills fields by their labels. */
  async fill(fields: Record<string, string>, within = "body"): Promise<void> {
    for (const [label, value] of Object.entries(fields)) {
      const field = this.page.locator(within).getByLabel(label, { exact: true });
      const isList = await field.evaluate((element) => element instanceof HTMLSelectElement);
      await (isList ? field.selectOption(value) : field.fill(value));
    }
  }

  async open(button: string, fields: Record<string, string> = {}): Promise<void> {
    await this.click(button);
    await this.fill(fields, "dialog");
  }

  check(name: string): Promise<void> {
    return checkView(this.page, name);
  }

  /** Submits the open dialog, after checking it if it has a name. */
  async submit(name?: string): Promise<void> {
    if (name !== undefined) await this.check(name);
    await this.page.locator("dialog button[type=submit]").click();
    await this.page.locator("dialog").waitFor({ state: "detached" });
  }

  /** Submits a plan, and waits until its task has succeeded. */
  async execute(name?: string): Promise<void> {
    await this.submit(name);
    const dismiss = this.page.getByRole("button", { name: "Dismiss" });
    await dismiss.waitFor();
    assert.match(await this.page.locator(".task").first().innerText(), /Done$/);
    await dismiss.click();
    await dismiss.waitFor({ state: "detached" });
  }
}

export async function startConsoleUser(settings: readonly string[] = []) {
  await using cleanup = new AsyncDisposableStack();
  const secured = await startSecuredNode(cleanup, settings);
  const browser = cleanup.use(await launchBrowser(["--js-flags=--max-opt=1"]));
  const { page, problems } = await openTab(browser, secured.api.url);
  await page.goto("/topics");
  await submitSignIn(page, "admin", PASSWORDS.admin);
  await page.getByRole("heading", { name: "Topics" }).waitFor();
  const resources = cleanup.move();
  const dispose = { [Symbol.asyncDispose]: () => resources.disposeAsync() };
  return Object.assign(new PageActions(page), secured, { problems, ...dispose });
}

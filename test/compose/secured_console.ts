// Checks the console of a running docker-compose.secure.yml in Chromium.

import { readFile } from "node:fs/promises";
import * as assert from "uvu/assert";
import { LAPTOP, launchBrowser, openTab, submitSignIn, visit } from "../console/browser.ts";
import { odradek } from "./project.ts";

/** `properties` is the path of admin.properties. Each broker leads one partition that is read. */
export async function checkSecuredConsole(properties: string): Promise<void> {
  const [, password = ""] = /password="(.+)"/.exec(await readFile(properties, "utf8")) ?? [];
  const flags = ["--topic", "spread", "--command-config", properties];
  odradek(["topics", "--create", "--replica-assignment", "1:2,2:3,3:1", ...flags]);
  // These keys hash to all three partitions.
  const lines = [..."abcdef"].map((key) => `${key}\thello\n`).join("");
  odradek(["produce", "--reader-property", "parse.key=true", ...flags], lines);
  odradek(["consume", "--group", "readers", "--from-beginning", "--max-messages", "6", ...flags]);
  await using browser = await launchBrowser();
  const options = { ...LAPTOP, ignoreHTTPSErrors: true };
  const { page, problems } = await openTab(browser, "https://localhost:9480", options);
  await page.goto("/");
  await submitSignIn(page, "admin", password);
  await page.getByText("All live").waitFor();
  await visit(page, "/topics/spread");
  await page.getByText("6 records loaded").waitFor();
  await visit(page, "/groups");
  await page.getByRole("link", { name: "readers" }).waitFor();
  await visit(page, "/brokers");
  await page.getByText("Live", { exact: true }).nth(2).waitFor();
  assert.equal(problems, []);
}

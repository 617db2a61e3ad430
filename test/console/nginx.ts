// The console in Chromium behind nginx, with TLS and a subpath, as the manual configures both.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Page } from "playwright-core";
import * as assert from "uvu/assert";
import { selfSigned } from "../../packages/testing/security/certificate.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { blocksOf } from "../harness/page_session.ts";
import { freePorts } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";
import { eventually, until } from "../harness/wait.ts";
import { LAPTOP, launchBrowser, openTab, submitSignIn } from "./browser.ts";
import { ConsoleClient, consoleUrlOf, PASSWORDS, securedSettings } from "./secured.ts";

/** The browser is on loopback too, so it can act as an outer proxy that forwards this client. */
const CLIENT = "192.0.2.7";

async function startNginx(
  folder: string,
  ports: readonly number[],
  location: string,
): Promise<AsyncDisposable> {
  const { key, cert } = selfSigned("localhost");
  await writeFile(join(folder, "tls.pem"), `${key}\n${cert}`);
  const buffers = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  const config = `daemon off; master_process off; pid nginx.pid; error_log stderr crit; events {}
    http {
      access_log off;
      ${buffers.map((name) => `${name}_temp_path ${name};`).join(" ")}
      server {
        ${ports.map((port) => `listen 127.0.0.1:${port} ssl;`).join(" ")}
        ssl_certificate tls.pem; ssl_certificate_key tls.pem;
        ${location}
      }
    }`;
  await writeFile(join(folder, "nginx.conf"), config);
  await using cleanup = new AsyncDisposableStack();
  const nginx = spawn("nginx", ["-p", folder, "-c", "nginx.conf"], { stdio: "inherit" });
  await once(nginx, "spawn");
  const exited = once(nginx, "exit");
  cleanup.defer(async () => {
    nginx.kill("SIGKILL");
    await exited;
  });
  await eventually(() => new ConsoleClient(`https://127.0.0.1:${ports[0]}`, cert).send("/"));
  return cleanup.move();
}

async function checkNavigation(page: Page, publicUrl: string): Promise<void> {
  const current = page.locator(".tabs [aria-current]");
  await current.getByText("Users").waitFor();
  await page.waitForFunction(() => document.title === "Access · staging · Odradek");
  await page.getByRole("link", { name: "Topics" }).click();
  await page.getByRole("checkbox").click();
  await page.waitForURL(({ href }) => href.startsWith(`${publicUrl}/topics?`));
  await page.goBack();
  await current.getByText("Users").waitFor();
  await page.getByRole("link", { name: "staging" }).click();
  await page.getByRole("heading", { name: "Overview" }).waitFor();
  const urls = await page.evaluate(() => [
    ...Array.from(document.links, ({ href }) => href),
    ...performance.getEntriesByType("resource").map(({ name }) => name),
  ]);
  assert.equal(
    urls.filter((url) => !url.startsWith(`${publicUrl}/`)),
    [],
  );
}

async function checkBehindNginx(): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await temporaryFolder("console-nginx"), removeFolder);
  const port = await freePorts(4);
  const [origin, wrongOrigin] = [`https://127.0.0.1:${port + 2}`, `https://127.0.0.1:${port + 3}`];
  const [properties, location] = await blocksOf(
    "docs/operate/console.md",
    "Behind a reverse proxy",
  );
  assert.ok(properties && location);
  const overrides = [
    ...securedSettings([`PLAINTEXT://127.0.0.1:${port}`, `USERS://127.0.0.1:${port + 1}`]),
    ...properties.text.replace("https://tools.example.com", origin).trim().split("\n"),
    "odradek.cluster.name=staging",
  ];
  const node = await startProcess({ port, dataDir: join(folder, "data"), overrides });
  cleanup.defer(() => node.kill());
  const route = location.text.replace("http://127.0.0.1:9480", consoleUrlOf(node.output()));
  cleanup.use(await startNginx(folder, [port + 2, port + 3], route));
  const browser = cleanup.use(await launchBrowser());
  const extraHTTPHeaders = { "x-forwarded-for": CLIENT };
  const options = { ...LAPTOP, ignoreHTTPSErrors: true, extraHTTPHeaders };
  const { page, problems } = await openTab(browser, origin, options);

  await page.goto(`${wrongOrigin}/kafka/`);
  await page.getByText("odradek.console.public.url").waitFor();

  await page.goto("/kafka/access/users");
  await page.getByRole("heading", { name: "Sign in to staging" }).waitFor();
  assert.is(await page.locator("#fallback").count(), 0);
  await submitSignIn(page, "admin", PASSWORDS.admin);
  await checkNavigation(page, `${origin}/kafka`);
  const [cookie] = await page.context().cookies();
  assert.equal([cookie?.path, cookie?.secure], ["/kafka/api", true]);
  await until("the log has the client's address", () => node.output().includes(CLIENT));

  await node.kill();
  await page.getByText("This node has not responded").waitFor();
  assert.equal(
    problems.filter((problem) => !problem.includes(wrongOrigin)),
    [],
  );
}

await checkBehindNginx();
console.log("ok   fallback text, sign-in at a deep link, navigation, client address, outage");

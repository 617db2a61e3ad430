// Single sign-on in Chromium, with the oidc-provider package and the console under a subpath.
// Runs in test:full.
// Runs nightly.

import { connect } from "@odradek/client";
import type { Browser, Page } from "playwright-core";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../harness/wait.ts";
import { checkView, launchBrowser, openTab } from "../browser.ts";
import { type SsoDeployment, startSsoDeployment } from "./deployment.ts";
import { CLIENT, NORMAL } from "./provider.ts";

const test = suite("single sign-on to the console");

const SHORT_SECONDS = 8;
let sso: SsoDeployment;
let browser: Browser;
let page: Page;
let problems: string[];

function post(name: string, data: object = {}) {
  return page.request.post(`/kafka/api/${name}`, { data });
}

async function logInAtProvider(account: string): Promise<void> {
  await page.getByLabel("Account").fill(account);
  await page.keyboard.press("Enter");
}

async function signIn(account: string, path = "/kafka/topics"): Promise<void> {
  await page.goto(path);
  await page.getByRole("button", { name: "Continue with single sign-on" }).click();
  await logInAtProvider(account);
}

/** Begins a sign-in, and opens the provider with these parameters replaced. */
async function openProvider(replaced: Record<string, string> = {}): Promise<void> {
  await page.goto("about:blank");
  await page.context().clearCookies();
  const url = new URL((await (await post("session.redirect", { returnTo: "/" })).json()).url);
  for (const [name, value] of Object.entries(replaced)) url.searchParams.set(name, value);
  await page.goto(url.href);
}

async function isRejected(message: RegExp): Promise<void> {
  assert.match(await page.locator(".sign-in").getByRole("alert").innerText(), message);
  assert.not.match(page.url(), "code=");
  assert.is((await post("topics.list")).status(), 401);
}

test.before(async () => {
  sso = await startSsoDeployment();
  browser = await launchBrowser(["--js-flags=--max-opt=1"]);
  ({ page, problems } = await openTab(browser, sso.origin));
  await using cluster = connect(sso.node.address);
  await cluster.admin.createTopics([{ name: "orders" }, { name: "salaries" }]);
  const resource = { resourceType: "topic", resourceName: "orders" } as const;
  await cluster.admin.createAcls([
    { ...resource, principal: "User:alice", permission: "allow", operation: "read" },
  ]);
});

test.before.each(async () => {
  await page.context().clearCookies();
  Object.assign(sso.provider.behavior, NORMAL);
  sso.provider.events.length = 0;
});

test.after(async () => {
  await browser?.close();
  await sso?.[Symbol.asyncDispose]();
});

test("a user returns to a deep link, has the principal's ACLs, and signs out", async () => {
  await signIn("alice", "/kafka/topics?sort=-topic");
  await page.getByRole("link", { name: "orders" }).waitFor();
  assert.is(page.url(), `${sso.origin}/kafka/topics?sort=-topic`);
  assert.equal(await page.locator("tbody .name").allInnerTexts(), ["orders"]);
  assert.is((await post("records.browse", { topic: "orders", order: "newest" })).status(), 200);
  assert.is((await post("records.browse", { topic: "salaries", order: "newest" })).status(), 403);
  assert.is((await post("topics.addPartitions", { topic: "orders", partitions: 9 })).status(), 403);
  const cookies = (await page.context().cookies()).filter(({ domain }) => domain === "127.0.0.1");
  assert.equal(
    cookies.map((one) => [one.path, one.httpOnly, one.sameSite]),
    [["/kafka/api", true, "Strict"]],
  );

  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByRole("button", { name: "Leave" }).waitFor();
  await until("the grant is revoked", () => sso.provider.events.includes("revoked"));
  await page.getByRole("button", { name: "Leave" }).click();
  await page.waitForURL(`${sso.origin}/kafka/`);
  await page.context().addCookies(cookies);
  assert.is((await post("topics.list")).status(), 401);
  await page.getByRole("button", { name: "Continue with single sign-on" }).click();
  await logInAtProvider("");
  await isRejected(/access_denied/);
  await checkView(page, "sign-in");
});

test("a refreshed session outlives its first token, until the principal changes", async () => {
  const { behavior, events } = sso.provider;
  behavior.tokenSeconds = SHORT_SECONDS;
  await signIn("admin");
  await page.getByRole("link", { name: "salaries" }).waitFor();
  const expiryMs = Date.now() + 1000 * SHORT_SECONDS;
  await until("the first token has expired", () => Date.now() > expiryMs && events.length > 2);
  assert.equal(events.slice(0, 3), ["authorization_code", "refresh_token", "refresh_token"]);
  assert.is((await post("topics.create", { topic: "later", configs: [] })).status(), 200);
  behavior.altered = { token: "access_token", claims: { sub: "alice" } };
  await isRejected(/session has ended/);
});

test("without a refresh token, the session ends with the token", async () => {
  Object.assign(sso.provider.behavior, { tokenSeconds: SHORT_SECONDS, issuesRefreshTokens: false });
  await signIn("alice");
  await page.getByRole("button", { name: "Sign out" }).waitFor();
  await isRejected(/session has ended/);
});

test("a wrong state, nonce or code challenge is rejected", async () => {
  const errors = {
    state: /state of this sign-in/,
    nonce: /"nonce"/,
    code_challenge: /invalid_grant/,
  };
  for (const [name, message] of Object.entries(errors)) {
    await openProvider({ [name]: "x".repeat(43) });
    await logInAtProvider("admin");
    await isRejected(message);
  }
});

test("a wrong audience or issuer in either token is rejected", async () => {
  for (const token of ["id_token", "access_token"] as const) {
    for (const claim of ["aud", "iss"]) {
      sso.provider.behavior.altered = { token, claims: { [claim]: "urn:other" } };
      await openProvider();
      await logInAtProvider("admin");
      await isRejected(token === "id_token" ? new RegExp(`"${claim}"`) : /brokers reject/);
    }
  }
});

test("a response is valid only once, in its browser and from its issuer", async () => {
  await openProvider();
  await page.route("**/session.callback", (route) => route.abort());
  const sent = page.waitForRequest("**/session.callback");
  await logInAtProvider("admin");
  const { query } = (await sent).postDataJSON() as { query: string };
  await isRejected(/not responding/);
  await page.unrouteAll();
  const cookies = await page.context().cookies();
  const send = async (text: string) => (await post("session.callback", { query: text })).text();
  assert.match(await send(query.replace(/iss=[^&]+/, "iss=urn:other")), /unexpected .+iss/);
  await page.context().clearCookies();
  assert.match(await send(query), /began in another browser/);
  for (const expected of [/returnTo/, /invalid_grant/]) {
    await page.context().addCookies(cookies);
    assert.match(await send(query), expected);
  }
});

test("a return address outside the console is rejected", async () => {
  const outside = [
    "//other.invalid",
    "https://other.invalid/",
    "/\\other.invalid",
    "/\t/x",
    "/../x",
    "/%2e%2e/x",
    "/.//x",
    "topics",
    "javascript:1",
  ];
  for (const returnTo of outside) {
    assert.is((await post("session.redirect", { returnTo })).status(), 400, returnTo);
  }
  await openProvider({ redirect_uri: `${sso.origin}/other` });
  await page.getByText("invalid_redirect_uri").waitFor();
});

test("the log has the failures and no secret, and the page has no errors", async () => {
  await until("a failure is logged", () => sso.node.output().includes("Console sign-in from"));
  const secrets = [CLIENT.secret, ...sso.provider.tokens];
  assert.equal(
    secrets.filter((one) => sso.node.output().includes(one)),
    [],
  );
  assert.equal(
    problems.filter((one) => !one.startsWith(`request to ${sso.provider.issuer}/`)),
    [],
  );
});

test("the ID token can be the credential, and an outage of the provider is reported", async () => {
  await using other = await startSsoDeployment(["odradek.console.oidc.token=id"]);
  other.provider.behavior.altered = { token: "access_token", claims: { aud: "urn:other" } };
  const api = async (name: string, data: object) =>
    (await page.request.post(`${other.origin}/kafka/api/${name}`, { data })).json();
  await signIn("admin", `${other.origin}/kafka/topics`);
  await page.getByText("Send your first record").waitFor();
  other.provider[Symbol.dispose]();
  assert.is(
    new URL((await api("session.close", {})).signOutUrl).searchParams.get("id_token_hint"),
    null,
  );
  const state = new URL((await api("session.redirect", { returnTo: "/" })).url).searchParams.get(
    "state",
  );
  const query = `code=x&state=${state}&iss=${other.provider.issuer}`;
  assert.match((await api("session.callback", { query })).message, /provider is unavailable: \w/);
});

test.run();

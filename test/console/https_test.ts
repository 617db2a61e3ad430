// A sign-in to a console that uses HTTPS, as it must beyond loopback.
// Runs in test:full.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { selfSigned } from "../../packages/testing/security/certificate.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";
import { ConsoleClient, consoleUrlOf, PASSWORDS, securedSettings } from "./secured.ts";

const test = suite("the console over HTTPS");

test("a session has a secure cookie, and a foreign origin is rejected", async () => {
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await temporaryFolder("console-https"), removeFolder);
  const { key, cert } = selfSigned("localhost");
  const file = join(folder, "console.pem");
  await writeFile(file, `${key}\n${cert}`);
  const port = await freePorts(2);
  const listeners = [`PLAINTEXT://127.0.0.1:${port}`, `USERS://127.0.0.1:${port + 1}`];
  const overrides = [
    ...securedSettings(listeners),
    `odradek.console.tls.file=${file}`,
    "odradek.console.public.url=https://tools.example.com/kafka",
  ];
  const node = await startProcess({ port, dataDir: join(folder, "data"), overrides });
  cleanup.defer(() => node.kill());
  const url = consoleUrlOf(node.output());
  assert.match(url, /^https:/);

  const client = new ConsoleClient(url, cert);
  assert.is((await client.send("/")).status, 200);
  const page = (await client.send("/kafka/topics")).body.toString();
  assert.match(page, '"/kafka/assets/main.css"');
  assert.not.match(page, '"/assets/');
  assert.match((await client.send("/kafka/assets/main.css")).headers["content-type"] ?? "", "css");
  assert.is((await client.post("topics.list", {})).status, 401);
  const { origin } = new URL(url);
  const user = { username: "admin", password: PASSWORDS.admin };
  const [cookie = ""] =
    (await client.post("session.open", user, { origin })).headers["set-cookie"] ?? [];
  assert.match(cookie, /; Path=\/kafka\/api; HttpOnly; SameSite=Strict; Secure$/);
  client.cookie = cookie.split(";")[0] ?? "";
  assert.is((await client.post("topics.list", {}, { origin })).status, 200);
  const foreign = { origin: "https://example.com" };
  assert.is((await client.post("topics.list", {}, foreign)).status, 403);
});

test.run();

// CLI profiles: their files, their use with a secured broker, and where their credentials go.
// Runs in test:full.

import { once } from "node:events";
import { chmod, stat, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join, relative } from "node:path";
import { connection } from "@odradek/cli/flags/connection";
import { ProfileStore } from "@odradek/cli/profiles/store";
import { run } from "@odradek/cli/program";
import { openRegistry } from "@odradek/cli/schemas/open_registry";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { startBroker, type TestBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";

const test = suite("profiles");

const PASSWORD = String.raw`s3cret "\=:#;`;
let home: string;
let broker: TestBroker;

function terminalWith(environment: object = {}, typed?: string): MemoryTerminal {
  const terminal = new MemoryTerminal(typed, { isInputTyped: typed !== undefined });
  Object.assign(terminal.environment, { HOME: home }, environment);
  return terminal;
}

async function odradek(line: string, code = 0, terminal = terminalWith()): Promise<string> {
  const status = await run(line.split(" "), terminal);
  const text = terminal.output + terminal.remarks.join("\n");
  assert.is(status, code, `${line}: ${text}`);
  return text;
}

async function file(name: string, text: string): Promise<string> {
  await writeFile(join(home, name), text);
  return relative(".", join(home, name));
}

/** The address and SASL mechanism that a command would use. Nothing connects. */
async function routeOf(flags: Record<string, unknown>, environment = {}) {
  const connected = await connection(flags, { terminal: terminalWith(environment) });
  await connected.cluster.close();
  return [connected.servers, connected.properties.get("sasl.mechanism")];
}

test.before(async () => {
  home = await temporaryFolder("profiles");
  const sasl = { users: { alice: PASSWORD } };
  broker = await startBroker({ tls: true, sasl, registry: true, topics: ["orders"] });
  const ca = await file("ca.pem", broker.tls?.ca ?? "");
  const user = `basic.auth.user.info=alice:${PASSWORD.replace("\\", "\\\\")}`;
  const registry = await file(
    "registry",
    `url=${broker.registryUrl}\nssl.ca.location=${ca}\n${user}`,
  );
  const flags = `--bootstrap-server ${broker.address} --ca ${ca} --user alice`;
  const password = await file("password", PASSWORD);
  const secrets = `--password-file ${password} --registry-config ${registry}`;
  await odradek(`profile create prod ${flags} ${secrets}`);
  await odradek(`profile create typed ${flags} --ask-password`);
});

test.after(async () => {
  await broker[Symbol.asyncDispose]();
  await removeFolder(home);
});

test("a profile reaches a broker and a registry with TLS and SASL", async () => {
  assert.match(
    await odradek("topics --list --profile typed", 0, terminalWith({}, PASSWORD)),
    "orders",
  );
  const flags = "--topic orders --profile prod --schema-registry";
  await odradek(`produce ${flags} --value 42 --value-schema ${await file("a.avsc", '"long"')}`);
  assert.match(
    await odradek(`consume ${flags} --partition 0 --offset 0 --max-messages 1`),
    /^42$/m,
  );
  assert.match(await odradek("schemas list --profile prod"), "orders-value");
  assert.match(await odradek("schemas list --profile typed", 1), "has no registry");
});

test("the file is private and has absolute paths, and no secret is shown", async () => {
  const path = new ProfileStore({ HOME: home }).pathOf("prod");
  assert.is((await stat(path)).mode & 0o777, 0o600);
  assert.is((await stat(dirname(path))).mode & 0o777, 0o700);
  const shown = await odradek("profile show prod");
  assert.match(shown, `ssl.truststore.location=${join(home, "ca.pem")}`);
  assert.not.match(shown + (await odradek("profile show prod --json")), "s3cret");
  await chmod(path, 0o640);
  assert.match(await odradek("topics --list --profile prod", 1), "chmod 600");
  assert.match(await odradek("profile list"), /typed.*chmod 600/s);
  await chmod(path, 0o600);
});

test("the default applies only without another address or other security settings", async () => {
  const local = ["localhost:9092", undefined];
  const other = ["other:1", undefined];
  const prod = [broker.address, "SCRAM-SHA-512"];
  const property = (key: string, value: string) => ({ commandProperty: new Map([[key, value]]) });
  assert.equal(await routeOf({}), local);
  assert.equal(await routeOf({}, { ODRADEK_PROFILE: "prod" }), prod);
  await odradek("profile use prod");
  assert.match(await odradek("topics --list"), /orders.*Using profile prod/s);
  assert.equal(await routeOf(property("client.id", "a")), prod);
  assert.equal(await routeOf(property("security.protocol", "PLAINTEXT")), local);
  assert.equal(await routeOf({}, { ODRADEK_PROFILE: "" }), local);
  const server = { ODRADEK_BOOTSTRAP_SERVER: "other:1" };
  assert.equal(await routeOf({}, server), other);
  assert.equal(await routeOf({ profile: "prod" }, server), prod);
  const both = await routeOf({}, { ...server, ODRADEK_PROFILE: "prod" }).catch(String);
  assert.match(`${both}`, "unset one");
  for (const flags of [
    { bootstrapServer: "other:1" },
    { bootstrapController: "other:1" },
    { brokerList: "other:1" },
    { "admin.config": await file("other", "bootstrap.servers=other:1") },
    property("bootstrap.servers", "other:1"),
  ]) {
    assert.equal(await routeOf(flags), other);
    const combined = await routeOf({ ...flags, profile: "prod" }).catch(String);
    assert.match(`${combined}`, "cannot be combined");
  }
  await odradek("profile use --none");
  assert.equal(await routeOf({}), local);
});

test("another registry gets no credentials of the profile", async () => {
  const seen: unknown[] = [];
  await using server = createServer((request, response) => {
    seen.push(request.headers.authorization);
    response.setHeader("connection", "close").end("[]");
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const schemaRegistry = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const terminal = terminalWith({ ODRADEK_PROFILE: "prod" });
  await odradek(`schemas list --schema-registry ${schemaRegistry}`, 0, terminal);
  const { cluster, profile } = await connection({}, { terminal });
  await cluster.close();
  await (await openRegistry({ schemaRegistry }, profile)).subjects();
  assert.equal(seen, [undefined, undefined]);
});

test("invalid input saves nothing, and a replacement keeps no credentials", async () => {
  const at = "--bootstrap-server other:1";
  for (const [line, message] of Object.entries({
    [`create ../a ${at}`]: "Invalid profile name",
    [`create prod ${at}`]: "already exists",
    [`create a ${at} --ca missing.pem`]: "missing.pem",
    [`create a ${at} --user u`]: "--password-file",
    "create a": "--bootstrap-server",
    "use a": "does not exist",
  })) {
    assert.match(await odradek(`profile ${line}`, 1), message);
  }
  await odradek(`profile create typed ${at} --replace`);
  await odradek("profile use typed");
  assert.equal(await routeOf({}), ["other:1", undefined]);
  await odradek("profile delete typed");
  assert.equal(await routeOf({}), ["localhost:9092", undefined]);
  assert.equal(await new ProfileStore({ HOME: home }).names(), ["prod"]);
});

test.run();

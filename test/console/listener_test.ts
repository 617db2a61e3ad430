// Where the console listens: by default, beyond loopback, on a port in use, and read-only.

import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { consoleOverrides } from "@odradek/cli/cluster/consoles";
import type { PlannedNode } from "@odradek/cli/cluster/plan";
import { createConsole } from "@odradek/console";
import { ROUTES } from "@odradek/console/server/routes/mod";
import { systemClock, systemRandom } from "@odradek/base";
import { connect } from "@odradek/client";
import { type AppContext, serveApp } from "@odradek/http";
import { readConsoleListener, readNodeConfig } from "@odradek/metadata/configs/mod";
import { tcpTransport } from "@odradek/network";
import { connectionFlagsOf } from "@odradek/node/http/console";
import { serviceUrl } from "@odradek/node/http/service_url";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ConsoleClient, securedSettings } from "./secured.ts";

const test = suite("the console's listener");

const CONFIGURED = [
  "process.roles=broker,controller",
  "node.id=1",
  "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
  "controller.listener.names=CONTROLLER",
  "controller.quorum.voters=1@127.0.0.1:9093",
].join("\n");

function listenerOf(overrides: readonly string[], properties?: string) {
  const sources = { environment: {}, overrides, ...(properties && { properties }) };
  return readConsoleListener(readNodeConfig(sources).node);
}

test("it is on loopback without a configuration, and off with one", () => {
  const { address, isConfigured } = listenerOf([]) ?? {};
  assert.equal([address, isConfigured], [{ host: "127.0.0.1", port: 9480 }, false]);
  assert.is(listenerOf(["odradek.console.listener="]), undefined);
  assert.is(listenerOf([], CONFIGURED), undefined);
});

test("beyond loopback it needs TLS and authentication, or the waiver", () => {
  const exposed = "odradek.console.listener=0.0.0.0:9480";
  const tls = "odradek.console.tls.file=/console.pem";
  const sasl = securedSettings(["PLAINTEXT://127.0.0.1:9092", "USERS://127.0.0.1:9094"]);
  assert.throws(() => listenerOf([exposed]), /needs TLS and SASL authentication;/);
  assert.throws(() => listenerOf(["odradek.console.listener=:9480"]), /needs TLS and SASL/);
  assert.throws(() => listenerOf([exposed, tls]), /needs SASL authentication;/);
  assert.throws(() => listenerOf([...sasl, exposed]), /needs TLS;/);
  assert.ok(listenerOf([...sasl, exposed, tls]));
  assert.ok(listenerOf([exposed, "odradek.console.allow.insecure=true"]));
});

test("the commands that it shows name a listener for clients", () => {
  const flagsOf = (...overrides: string[]): string => {
    const all = ["odradek.console.listener=127.0.0.1:9480", ...overrides];
    const { node } = readNodeConfig({ environment: {}, overrides: all, properties: CONFIGURED });
    return connectionFlagsOf(node).join(" ");
  };
  assert.is(flagsOf(), "--bootstrap-server 127.0.0.1:9092");
  const forHost = flagsOf(
    "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093,HOST://127.0.0.1:9094",
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,HOST:PLAINTEXT",
  );
  assert.is(forHost, "--bootstrap-server 127.0.0.1:9094");
});

test("an HTTPS URL has the host that the listener's certificate names", () => {
  const urlOf = (advertised: string, bound: string): string => {
    const overrides = securedSettings(["PLAINTEXT://127.0.0.1:9092", `USERS://${advertised}:9094`]);
    const { node } = readNodeConfig({ environment: {}, overrides });
    const listener = readConsoleListener(node);
    assert.ok(listener);
    return serviceUrl(node, { ...listener, isSecure: true }, { host: bound, port: 9480 });
  };
  assert.is(urlOf("localhost", "127.0.0.1"), "https://localhost:9480");
  assert.is(urlOf("kafka.example.com", "0.0.0.0"), "https://kafka.example.com:9480");
  assert.is(urlOf("kafka.example.com", "127.0.0.1"), "https://127.0.0.1:9480");
});

test("a local cluster warns about a console port in use", async () => {
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const node = { id: 2, port: (server.address() as AddressInfo).port - 388 } as PlannedNode;
  const warnings: string[] = [];
  const choice = {
    properties: "/dev/null",
    transport: tcpTransport(),
    warn: (line: string) => warnings.push(line),
  };
  assert.equal(await consoleOverrides(node, choice), []);
  assert.match(warnings.join(), /^Node 2 has no console: .*in use/);
});

test("a read-only console rejects every change before it reaches a broker", async () => {
  const logger = {
    info: () => undefined,
    error: assert.unreachable,
  } as unknown as AppContext["logger"];
  const access = {
    mechanisms: [],
    identify: async () => ({ principal: { type: "User", name: "ANONYMOUS" } }),
    authenticate: async () => ({ type: "User", name: "ANONYMOUS" }),
    denyingAcl: () => undefined,
    hasHostRules: () => false,
    allowsAll: () => true,
  };
  const ports = { clock: systemClock, random: systemRandom, logger, access, address: { port: 0 } };
  const context = {
    ...ports,
    connect: () => connect("127.0.0.1:9"),
    registryFetch: () => undefined,
  };
  const options = { isReadOnly: true, isLoopback: true, allowedHosts: [], connectionFlags: [] };
  const app = createConsole(context as unknown as AppContext, options);
  const served = await serveApp(app, { host: "127.0.0.1", port: 0 }, { logger });
  try {
    const client = new ConsoleClient(`http://127.0.0.1:${served.address.port}`);
    const verbs = "list|describe|explain|plan\\w*|browse|tail|get|export";
    const views = "partitions|replicas|offsets|retention|instances|metrics|queue|operations";
    const isRead = new RegExp(`\\.(${verbs}|${views}|ofTopic)$|^overview`);
    for (const [name, route] of Object.entries(ROUTES)) {
      assert.is(route.change === undefined, isRead.test(name), `${name} is marked correctly`);
      if (route.change) assert.match((await client.post(name, {})).body.toString(), "is read-only");
    }
    assert.is((await client.post("tasks.list", {})).status, 200);
  } finally {
    await served.close();
  }
});

test.run();

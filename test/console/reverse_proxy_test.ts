// The console's settings for a reverse proxy, and what it makes of forwarded requests.

import { checkOrigin } from "@odradek/console/server/guards";
import { ReverseProxy } from "@odradek/console/server/reverse_proxy";
import type { HttpRequest } from "@odradek/http";
import { parseTarget } from "@odradek/http/parsing";
import { readConsoleListener, readNodeConfig } from "@odradek/metadata/configs/mod";
import { listenerFor } from "@odradek/node/http/access/user_client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { securedSettings } from "./secured.ts";

const test = suite("the console behind a reverse proxy");

const SASL = securedSettings(["PLAINTEXT://127.0.0.1:9092", "USERS://127.0.0.1:9094"]);
const URL_KEY = "odradek.console.public.url";
const PROXIES_KEY = "odradek.console.trusted.proxies";

function read(...overrides: string[]) {
  const { node } = readNodeConfig({ environment: {}, overrides });
  const listener = readConsoleListener(node);
  assert.ok(listener);
  return { node, listener, config: () => node.config };
}

const proxy = new ReverseProxy(
  read(...SASL, `${URL_KEY}=https://Example.com:443/a/b/`, `${PROXIES_KEY}=10.0.0.0/8, ::1`)
    .listener,
);

function unwrap(clientAddress: string, headers: Record<string, string>, target = "/") {
  const header = (name: string): string | undefined => headers[name];
  return proxy.unwrap({ ...parseTarget(target), clientAddress, header } as HttpRequest);
}

test("invalid settings prevent the start", () => {
  for (const url of ["h", "h:80", "ftp://h", "https://u@h", "https://h/?q", "https://h/#f"]) {
    assert.throws(() => read(...SASL, `${URL_KEY}=${url}`), /expected http/, url);
  }
  assert.throws(() => read(...SASL, `${URL_KEY}=https://h/a;b`), /a path segment/);
  assert.throws(() => read(...SASL, `${URL_KEY}=https://h/api`), /uses the path/);
  assert.throws(() => read(`${PROXIES_KEY}=nginx`), /"nginx" is neither/);
});

test("a public URL beyond loopback needs TLS and SASL, or the waiver", () => {
  assert.throws(() => read(`${URL_KEY}=https://h`), /needs SASL authentication;/);
  assert.throws(() => read(...SASL, `${URL_KEY}=http://h`), /needs TLS;/);
  assert.ok(read(`${URL_KEY}=http://[::1]:8080`));
  assert.ok(read(`${URL_KEY}=http://h`, "odradek.console.allow.insecure=true"));
});

test("single sign-on needs a secure issuer, a client, a public URL and OAUTHBEARER", () => {
  const oidc = "odradek.console.oidc";
  const module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;";
  const valid = [
    ...SASL,
    "sasl.enabled.mechanisms=OAUTHBEARER",
    `listener.name.users.oauthbearer.sasl.jaas.config=${module}`,
    `${URL_KEY}=https://h`,
    `${oidc}.issuer.url=https://id/realm`,
    `${oidc}.client.id=console`,
  ];
  assert.equal(read(...valid, `${oidc}.scopes=email`).listener.oidc?.scopes, ["openid", "email"]);
  for (const [setting, message] of [
    [`${oidc}.client.id=`, /needs both keys/],
    [`${oidc}.issuer.url=http://id`, /without TLS/],
    [`${oidc}.issuer.url=https://id/.well-known/openid-configuration`, /iss claim/],
    [`${oidc}.parameters=redirect_uri=x`, /is reserved/],
    [`${oidc}.parameters=audience`, /name=value/],
    [`${URL_KEY}=`, /fixed redirect URI/],
    ["sasl.enabled.mechanisms=PLAIN", /does not accept OAUTHBEARER/],
  ] as const) {
    assert.throws(() => read(...valid, setting), message, setting);
  }
});

test("the client is the last address that no trusted proxy has", () => {
  for (const [peer, header, client] of [
    ["192.0.2.1", "192.0.2.2", "192.0.2.1"],
    ["10.0.0.1", "", "10.0.0.1"],
    ["10.0.0.1", "10.0.0.9, 192.0.2.2, 10.0.0.2", "192.0.2.2"],
    ["10.0.0.1", "192.0.2.2, unknown", "10.0.0.1"],
    ["::1", "192.0.2.2:4711", "192.0.2.2"],
    ["::1", "[2001:db8::1]:4711", "2001:db8::1"],
    ["::1", "::ffff:192.0.2.2", "192.0.2.2"],
  ] as const) {
    assert.is(unwrap(peer, { "x-forwarded-for": header }).clientAddress, client, header);
  }
});

test("only a trusted proxy sets the host and the scheme", () => {
  const headers = { "host": "inner", "x-forwarded-host": "outer", "x-forwarded-proto": "https" };
  const [trusted, other] = [unwrap("10.0.0.1", headers), unwrap("192.0.2.1", headers)];
  assert.equal([trusted.header("host"), trusted.isHttps], ["outer", true]);
  assert.equal([other.header("host"), other.isHttps], ["inner", false]);
});

test("the proxy may keep or strip the path", () => {
  const paths = ["/a/b/api/x", "/api/x", "//api/x", "/a/b", "/a/bc"];
  const unwrapped = paths.map((path) => unwrap("::1", {}, path).path);
  assert.equal(unwrapped, ["/api/x", "/api/x", "/api/x", "/", "/a/bc"]);
});

test("the public origin must match in scheme and port", () => {
  const check = (host: string, origin: string) => () =>
    checkOrigin(unwrap("::1", { host, origin }), proxy.publicUrl);
  assert.not.throws(check("localhost:9480", "https://example.com"));
  assert.not.throws(check("localhost:9480", "http://localhost:9480"));
  for (const origin of ["http://example.com", "https://example.com:8443", "https://h", "null"]) {
    assert.throws(check("example.com", origin), /odradek.console.public.url/, origin);
  }
});

test("only SCRAM users connect through an equivalent inter-broker listener", () => {
  const scram = "SCRAM-SHA-512";
  const alike = [
    ...SASL,
    "listeners=NODES://127.0.0.1:9092,USERS://127.0.0.1:9094",
    "listener.security.protocol.map=NODES:SASL_PLAINTEXT,USERS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name=NODES",
    "sasl.mechanism.inter.broker.protocol=PLAIN",
  ];
  assert.is(listenerFor(scram, read(...alike)), "NODES");
  assert.is(listenerFor("PLAIN", read(...alike)), "USERS");
  assert.is(listenerFor(scram, read(...SASL)), "USERS");
  for (const setting of [
    "odradek.console.security.listener=USERS",
    "listener.name.nodes.sasl.enabled.mechanisms=PLAIN",
  ]) {
    assert.is(listenerFor(scram, read(...alike, setting)), "USERS", setting);
  }
});

test.run();

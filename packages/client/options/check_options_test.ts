// Unknown and deprecated option names.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Cluster } from "../cluster.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { checkOptions, type OptionNames } from "./check_options.ts";

const test = suite("options/check_options");

const SASL = { mechanism: "PLAIN", username: "u", password: "p" };

function clusterWith(options: object): { kafka: Cluster; warnings: string[] } {
  const warnings: string[] = [];
  const kafka = new FakeCluster().cluster({
    ...options,
    onWarning: ({ code, message }) => void warnings.push(`${code}: ${message}`),
  });
  return { kafka, warnings };
}

function isFault(pattern: RegExp): (error: unknown) => boolean {
  return (error) =>
    error instanceof Fault && error.kind === "configuration" && pattern.test(error.message);
}

test("a deprecated alias sets the current option, unless that is given too", () => {
  type Retry = { maxAttempts?: number; tries?: number };
  const names: OptionNames<Retry> = {
    of: "retry",
    known: { maxAttempts: true, tries: "maxAttempts" },
  };
  const { kafka, warnings } = clusterWith({});
  assert.equal(checkOptions<Retry>({ tries: 2 }, names, kafka), { maxAttempts: 2 });
  assert.equal(checkOptions({ tries: 2, maxAttempts: 3 }, names, kafka), { maxAttempts: 3 });
  assert.equal(warnings, []);
});

test("an unknown option is reported once, with the right name", () => {
  const cases = {
    "linger.ms": "use lingerMs",
    linger: "use lingerMs",
    compresion: "use compression",
    "batch.size": "use batchBytesMax",
    toString: "expected acks, idempotent, ",
    user: "expected acks, idempotent, ",
  };
  for (const [name, remedy] of Object.entries(cases)) {
    const { kafka, warnings } = clusterWith({});
    kafka.producer({ [name]: 5 });
    kafka.producer({ [name]: 5 });
    assert.is(warnings.length, 1, name);
    const expected = `ODRADEK_UNKNOWN_OPTION: Unknown option "${name}" of producer() is ignored`;
    assert.match(warnings[0] as string, `${expected}: ${remedy}`);
  }
});

test("an unknown option that would drop TLS or authentication is an error", () => {
  const unencrypted = [
    { ssl: true },
    { ssl: { ca: "secret" } },
    { tsl: true },
    { TLS: true },
    { "ssl.ca.location": "secret" },
    { "security.protocol": "SASL_SSL", sasl: SASL },
  ];
  for (const options of unencrypted) {
    assert.throws(() => clusterWith(options), isFault(/unencrypted\. Use the option tls of/));
  }
  const unauthenticated = [
    { sals: SASL },
    { auth: SASL },
    { password: "secret" },
    { "sasl.password": "secret", tls: true },
    { securityProtocol: "sasl_plaintext" },
  ];
  for (const options of unauthenticated) {
    assert.throws(() => clusterWith(options), isFault(/unauthenticated\. Use the option sasl of/));
  }
  const { kafka } = clusterWith({});
  assert.throws(() => kafka.producer({ sasl: SASL } as object), isFault(/unauthenticated/));
});

test("a security option that drops nothing is a warning, and its value is not kept", () => {
  const harmless = [
    { ssl: false },
    { ssl: { key: "secret" }, tls: true },
    { "security.protocol": "PLAINTEXT" },
    { authenticationTimeout: 1000 },
    { sasl: { ...SASL, pasword: "secret" } },
  ];
  for (const options of harmless) {
    const { kafka, warnings } = clusterWith(options);
    assert.is(warnings.length, 1, JSON.stringify(options));
    assert.not.match(JSON.stringify([kafka.settings, warnings]), "secret");
  }
});

test("a backoff takes current names, deprecated names and partial options", () => {
  const { kafka, warnings } = clusterWith({
    retryBackoff: { initialMs: 5000 },
    reconnectBackoff: { firstMs: 1, mostMs: 2 },
  });
  assert.equal(kafka.settings.retryBackoff, { firstMs: 5000, mostMs: 5000 });
  assert.equal(kafka.settings.reconnectBackoff, { firstMs: 1, mostMs: 2 });
  assert.equal(warnings, []);
  assert.throws(() => clusterWith({ retryBackoff: 100 }), isFault(/expected an object/));
  assert.throws(() => clusterWith({ retryBackoff: { maxMs: -1 } }), isFault(/Invalid maxMs -1/));
});

test.run();

// What becomes of single settings: which one counts, which is refused, which is only told.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { resolveConfig } from "./resolve.ts";
import type { Setting } from "./sources/setting.ts";

const test = suite("configs/resolve");

function given(texts: Readonly<Record<string, string>>, origin = "given"): Setting[] {
  return Object.entries(texts).map(([name, text]) => ({ name, text, origin }));
}

function refusal(texts: Readonly<Record<string, string>>): string {
  try {
    resolveConfig([given(texts)]);
  } catch (thrown) {
    assert.instance(thrown, Fault);
    assert.is((thrown as Fault).kind, "configuration");
    return (thrown as Fault).message;
  }
  return "";
}

test("resolveConfig lets the later source count and remembers its origin", () => {
  const { config } = resolveConfig([
    given({ "num.partitions": "2", "num.io.threads": "3" }, "file"),
    given({ "num.partitions": "4" }, "environment"),
  ]);
  assert.is(config.value("num.partitions"), 4);
  assert.is(config.settings.get("num.partitions")?.origin, "environment");
  assert.is(config.value("num.io.threads"), 3);
  assert.is(config.value("background.threads"), 10);
});

test("resolveConfig takes node.id and broker.id for each other", () => {
  assert.is(resolveConfig([given({ "broker.id": "7" })]).config.value("node.id"), 7);
  assert.is(resolveConfig([given({ "node.id": "7" })]).config.value("broker.id"), 7);
  const both = resolveConfig([given({ "node.id": "7", "broker.id": " 7" })]);
  assert.is(both.config.value("node.id"), 7);
});

const REFUSED: readonly (readonly [Record<string, string>, string])[] = [
  [
    { "num.partitions": "0" },
    'Cannot use num.partitions="0" (given): expected an integer, at least 1',
  ],
  [
    { "num.partitions": "3 # a few" },
    'Cannot use num.partitions="3 # a few" (given): expected an integer, at least 1; a ' +
      "comment needs a line of its own",
  ],
  [
    { "auto.create.topics.enable": "yes" },
    'Cannot use auto.create.topics.enable="yes" (given): expected true or false',
  ],
  [
    { "node.id": "1", "broker.id": "2" },
    'Cannot use node.id="1" (given) beside broker.id="2" (given): they must be equal; ' +
      "remove broker.id",
  ],
  [
    { "listener.name.inside.oauthbearer.sasl.oauthbearer.jwt.validator.class": "a.B" },
    'Cannot use listener.name.inside.oauthbearer.sasl.oauthbearer.jwt.validator.class="a.B" ' +
      "(given): Java classes cannot be loaded, so its token validation would not run; " +
      "remove the key, and use sasl.oauthbearer.jwks.endpoint.url",
  ],
  [
    { "listener.name.inside.principal.builder.class": "com.example.Names" },
    'Cannot use listener.name.inside.principal.builder.class="com.example.Names" (given): Java ' +
      "classes cannot be loaded, so client principals would not match the ACLs; remove the " +
      "key; ssl.principal.mapping.rules can shorten the names in certificates",
  ],
];

for (const [texts, message] of REFUSED) {
  test(`resolveConfig refuses ${Object.keys(texts).join(", ")}`, () => {
    assert.is(refusal(texts), message);
  });
}

test("resolveConfig refuses keys that it could not follow", () => {
  const keys = {
    "delegation.token.master.key": "x",
    "create.topic.policy.class.name": "x.Policy",
  };
  for (const [name, text] of Object.entries(keys)) {
    assert.match(refusal({ [name]: text }), `Cannot use ${name}=`, name);
  }
});

test("resolveConfig takes keys of security that turn nothing on", () => {
  const { warnings } = resolveConfig([given({
    "authorizer.class.name": "",
    "ssl.client.auth": "none",
    "security.inter.broker.protocol": "PLAINTEXT",
    "ssl.enabled.protocols": "TLSv1.2,TLSv1.3",
    "remote.log.storage.system.enable": "false",
  })]);
  assert.equal(warnings, []);
});

test("resolveConfig notes what is ignored, even with a value that nobody could read", () => {
  const ignored = [
    "zookeeper.connect",
    "inter.broker.protocol.version",
    "log.message.format.version",
    "broker.id.generation.enable",
    "fetch.purgatory.purge.interval.requests",
    "metrics.num.samples",
    "kafka.metrics.reporters",
    "confluent.license",
    "sasl.kerberos.kinit.cmd",
    "ssl.keymanager.algorithm",
    "remote.log.manager.thread.pool.size",
    "share.coordinator.threads",
  ];
  const texts = Object.fromEntries(ignored.map((key) => [key, "?"]));
  const { warnings, notes } = resolveConfig([given(texts)]);
  assert.equal(warnings, []);
  assert.is(notes.length, ignored.length);
  assert.is(notes[0], "zookeeper.connect (given) is accepted and has no effect");
});

test("resolveConfig says what has come instead of the old keys for addresses", () => {
  const old = given({ "port": "29092", "advertised.host.name": "kafka" });
  assert.equal(resolveConfig([old]).warnings, [
    "port (given) has no effect: it was replaced by listeners",
    "advertised.host.name (given) has no effect: it was replaced by advertised.listeners",
  ]);
});

test("resolveConfig warns once of all keys that are set and that nothing reads", () => {
  const one = resolveConfig([given({ "num.io.threads": "64" })]).warnings;
  assert.equal(one, ["num.io.threads (given) is set and has no effect"]);
  const several = resolveConfig([given({
    "num.network.threads": "3",
    "num.io.threads": "64",
    "listener.name.inside.ssl.protocol": "TLSv1.2",
    "log.segment.bytes": "2000000",
  })]).warnings;
  assert.equal(several, [
    "Keys that have no effect: num.io.threads (given), listener.name.inside.ssl.protocol (given)",
  ]);
});

test("resolveConfig does not ignore the topic of share group state", () => {
  assert.match(refusal({ "share.coordinator.state.topic.num.partitions": "0" }), /at least 1/);
});

test("resolveConfig refuses a misspelt key that was to keep clients out", () => {
  const told = /^Cannot use .*\(given\): unknown key; use (authorizer|ssl\.client)/;
  assert.match(refusal({ "authorizer.clas.name": "x" }), told);
  assert.match(refusal({ "authoriser.class.name": "x" }), told);
  assert.match(refusal({ "listener.name.a.ssl.client.atuh": "required" }), told);
  assert.is(refusal({ "authorizer.name": "x" }), "");
  assert.match(refusal({ "ssl.cleint.atuh": "required" }), told);
});

test("resolveConfig warns of unknown keys and says what was probably meant", () => {
  const { warnings } = resolveConfig([given({
    "log.retention.hour": "3",
    "retention.ms": "3",
    "something.of.mine": "3",
    "listener.name.INSIDE.ssl.client.auth": "required",
  })]);
  assert.equal(warnings, [
    "Unknown key log.retention.hour (given) has no effect; did you mean log.retention.hours?",
    "Unknown key retention.ms (given) has no effect: it is a topic config; set the broker-wide " +
      "default with log.retention.ms",
    "Unknown key something.of.mine (given) has no effect",
    "listener.name.INSIDE.ssl.client.auth (given) has no effect: write the name of the listener " +
      "in lower case",
  ]);
});

test("resolveConfig rejects a rack that the protocol cannot carry", () => {
  assert.is(refusal({ "broker.rack": "x".repeat(32_767) }), "");
  assert.is(
    refusal({ "broker.rack": "ü".repeat(16_384) }),
    "Cannot use broker.rack (given): it has 32768 bytes, and the limit is 32767 bytes",
  );
});

test("resolveConfig shortens a long value in an error", () => {
  assert.match(refusal({ "num.partitions": "x".repeat(1e6) }), /^[^x]*x{1000}…" \(given\)/);
});

test("resolveConfig lists 100 unknown keys and counts the rest, but still checks each", () => {
  const keys = Object.fromEntries(Array.from({ length: 150 }, (_, i) => [`k${i}`, "1"]));
  const { warnings } = resolveConfig([given(keys)]);
  const summary = "150 unknown keys have no effect; only the first 100 are listed";
  assert.equal(warnings.slice(100), [summary]);
  assert.match(refusal({ ...keys, "ssl.client.authent": "required" }), /use ssl\.client\.auth$/);
});

test("resolveConfig does not quote a line of a private key that was parsed as a key", () => {
  const { warnings } = resolveConfig([given({ "MIIEvQIBADANBg+kqhk/iG9w0": "" }, "line 5")]);
  assert.match(warnings.join(), /^Unknown key \[hidden\] \(line 5\) has no effect; if it/);
});

test.run();

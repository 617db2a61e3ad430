// The settings, services and unknown state in the rollback check.
// test/simulation/mirroring/rollback_test.ts plants the extension state in a cluster.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { factsWith, fileWith, nodeWith } from "../../testing/migration_facts.ts";
import type { MigrationFacts } from "../facts.ts";
import { migrationStatus } from "../status.ts";
import { rollbackFindings } from "./rules.ts";

const test = suite("rollback rules");

type Configs = Record<string, string>;

const STORE = { "remote.log.storage.system.enable": "true" };
const PLUGINS = {
  ...STORE,
  "remote.log.storage.manager.class.name": "a.Storage",
  "authorizer.class.name": "a.Authorizer",
  "create.topic.policy.class.name": "a.Policy",
  "principal.builder.class": "a.Builder",
  "metric.reporters": "a.Reporter",
};

function findingsWith(settings: Configs, fields: Partial<MigrationFacts> = {}): string {
  const configs = { "odradek.metrics.listener": "", "odradek.fsync": "kafka", ...settings };
  const nodes = [nodeWith(1, { software: "odradek", configs }), nodeWith(2), nodeWith(3)];
  return rollbackFindings(factsWith({ nodes, ...fields }))
    .map(({ severity, code, message }) => `${severity} ${code}: ${message}`)
    .join("\n");
}

test("it names each setting with which Kafka does not start, until that is fixed", () => {
  const cases: [broken: Configs, finding: RegExp, fix: Configs][] = [
    [STORE, /^error .*resets log start/, { "remote.log.storage.manager.class.name": "a.Plugin" }],
    [{ "process.roles": "" }, /^error .*process.roles/, { "process.roles": "broker,controller" }],
    [
      { "controller.quorum.bootstrap.servers": "" },
      /^error .*quorum/,
      { "controller.quorum.voters": "1@a:1" },
    ],
    [
      { "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer" },
      /^error .*authorizer/,
      { "authorizer.class.name": "" },
    ],
    [
      { listeners: "PLAINTEXT://0.0.0.0:1" },
      /^error .*0\.0\.0\.0/,
      { "advertised.listeners": "PLAINTEXT://a:1" },
    ],
    [{ listeners: "IN://a:1" }, /^error .*inter.broker/, { "inter.broker.listener.name": "IN" }],
    [{ "num.partitions": "1\u00a0" }, /^error .*U\+00A0/, { "num.partitions": "1" }],
    [{ "ssl.keystore.location": "/a.pem" }, /^warning .*PEM/, { "ssl.keystore.type": "PEM" }],
  ];
  for (const [broken, finding, fix] of cases) {
    assert.match(findingsWith(broken), finding);
    assert.is(findingsWith({ ...broken, ...fix }), "");
  }
});

test("a node's file replaces its running settings", () => {
  assert.is(findingsWith(STORE, { files: [fileWith(1)] }), "");
  assert.match(findingsWith({}, { files: [fileWith(1, STORE)] }), /^error rejected-config/);
  assert.match(findingsWith(STORE, { files: [fileWith(9)] }), /no node 9\nerror rejected-config/);
});

test("every given file blocks if it is invalid or cannot be checked", () => {
  const invalid = { "num.partitions": "abc" };
  const cases: [MigrationFacts["files"], RegExp][] = [
    [[fileWith(1, invalid)], /^error rejected-config.*num.partitions="abc"/],
    [[fileWith(1, { ...PLUGINS, ...invalid })], /^error rejected-config.*"abc".*$/],
    [[fileWith(1, { "remote.log.storage.system.enable": "abc" })], /^error rejected-config/],
    [[fileWith(1), fileWith(1, STORE)], /^error rejected-config/],
    [[{ path: "a", problem: "no provider" }], /^error .*Cannot check a: no provider/],
    [[fileWith(9)], /^error .*no node 9/],
    [[{ ...fileWith(1), directories: [{ path: "/d", meta: "absent" }] }], /^error wrong-directory/],
  ];
  for (const [files, finding] of cases) assert.match(findingsWith({}, { files }), finding);
});

test("a file for Kafka may have Java plugins and keys that Kafka ignores", () => {
  const ignored = { "odradek.reactors": "abc", "odradek.backup.enable": "true" };
  assert.is(findingsWith({}, { files: [fileWith(1, { ...PLUGINS, ...ignored })] }), "");
});

test("it warns of the services that stop, and of internal topics that need more brokers", () => {
  assert.match(
    findingsWith({ "odradek.backup.enable": "true" }),
    /^warning service-stops: Backups/,
  );
  assert.is(findingsWith({ "odradek.backup.enable": "false" }), "");
  const nodes = [nodeWith(1, { software: "odradek" })];
  assert.match(findingsWith({}, { nodes }), /needs 3 brokers.*\n.*metrics/);
});

test("state that it cannot read or does not know is a blocker", () => {
  const cases: Partial<MigrationFacts>[] = [
    { extensionState: undefined },
    { extensionState: [{ resource: "topic", resourceName: "t", key: "odradek.extension.new" }] },
  ];
  for (const fields of cases) assert.match(findingsWith({}, fields), /^error unknown-state/);
});

test("a file must keep the authorizer of its node", () => {
  const key = "authorizer.class.name";
  const running = { [key]: "org.apache.kafka.metadata.authorizer.StandardAuthorizer" };
  for (const file of [fileWith(1), fileWith(1, { [key]: "" })]) {
    assert.match(findingsWith(running, { files: [file] }), /^error no-authorizer/);
  }
  assert.is(findingsWith(running, { files: [fileWith(1, running)] }), "");
});

test("a file must keep the super users and the default access of its node", () => {
  const acls = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  };
  const open = { ...acls, "allow.everyone.if.no.acl.found": "TRUE" };
  assert.match(findingsWith(open, { files: [fileWith(1, acls)] }), /^error changed-access.*deny/);
  assert.match(
    findingsWith(acls, { files: [fileWith(1, open)] }),
    /^error changed-access.*would allow/,
  );
  assert.is(findingsWith(open, { files: [fileWith(1, open)] }), "");
  const details = { hiddenKeys: ["super.users"] };
  const nodes = [nodeWith(1, { software: "odradek", configs: acls, details })];
  const check = (file: Configs) => findingsWith({}, { nodes, files: [fileWith(1, file)] });
  assert.match(check(acls), /error changed-access.*no super.users/);
  assert.not.match(check({ ...acls, "super.users": "User:a" }), /error/);
  const rolledBack = [nodeWith(1, { software: "kafka", configs: acls })];
  assert.not.match(findingsWith({}, { nodes: rolledBack, files: [fileWith(1, open)] }), /error/);
});

test("a bad file blocks in either direction, whichever node is next", () => {
  for (const target of ["kafka", "odradek"] as const) {
    for (const software of ["kafka", "odradek"] as const) {
      const nodes = [1, 2, 3].map((id) => nodeWith(id, { software }));
      for (const { id } of nodes) {
        const statusWith = (configs: Configs) =>
          migrationStatus(factsWith({ nodes, files: [fileWith(id, configs)] }), target);
        const { isSafe, blockers } = statusWith({ "num.partitions": "x" });
        assert.equal([isSafe, blockers.map(({ code }) => code)], [false, ["rejected-config"]]);
        assert.ok(statusWith({}).isSafe);
        assert.not.ok(
          statusWith({ "node.id": "11", "process.roles": "broker", listeners: "PLAINTEXT://a:1" })
            .isSafe,
        );
      }
    }
  }
});

test("it ignores Odradek's keys by logical line", () => {
  const check = (file: Configs) => findingsWith({}, { files: [fileWith(1, file)] });
  assert.is(check({ "controller.quorum.bootstrap.servers": "\\\n  odradek.example.com:9093" }), "");
  const ignored = { "odradek.reactors": "\\\r\n  num.partitions=x" };
  assert.is(check(ignored), "");
  assert.match(check({ ...ignored, "num.partitions": "x" }), /^error .*line 9/);
  assert.match(check({ "odradek.reactors": "\\uXY" }), /^error .*hexadecimal/);
});

test.run();

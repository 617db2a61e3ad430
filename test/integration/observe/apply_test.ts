// odradek apply and odradek export, against embedded brokers with an authorizer.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { BrokerRefused } from "@odradek/client";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { prepareApply } from "@odradek/operations/apply/apply";
import { parseManifest } from "@odradek/operations/apply/files/manifest";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../../harness/commands.ts";
import { withBench } from "./apply_bench.ts";

const test = suite("odradek apply and export");

const CLUSTER = `
topics:
  - name: orders
    partitions: 3
    replicationFactor: 1
    config:
      cleanup.policy: compact, delete
      min.cleanable.dirty.ratio: 0.10
      retention.bytes: 9223372036854775807
      preallocate: FALSE
  - name: "007"
  - name: Billing_Events
---
brokers:
  - {id: default, config: {log.retention.ms: 3600000}}
  - {id: 1, config: {log.cleaner.backoff.ms: 20000}}
groups:
  - {name: billing, config: {consumer.session.timeout.ms: 50000}}
clientMetrics:
  - {name: all, config: {interval.ms: 30000}}
users:
  - {name: alice, passwordFile: passwords/alice}
  - name: bob
    mechanisms: [SCRAM-SHA-256, SCRAM-SHA-512]
    iterations: {SCRAM-SHA-256: 8192}
    passwordFile: passwords/bob
acls:
  - {principal: "User:alice", topic: orders, operations: [Read, describe-configs]}
  - {principal: "User:CN=carol", group: bill, pattern: prefixed, operations: Read}
  - {principal: "User:bob", cluster: true, operations: Alter, permission: deny, host: 10.0.0.1}
  - {principal: "User:*", topic: "*", operations: Describe}
quotas:
  - {user: alice, limits: {producer_byte_rate: 1048576, request_percentage: 12.5}}
  - {user: <default>, clientId: "no", limits: {consumer_byte_rate: 2000000}}
  - {ip: 10.0.0.2, limits: {connection_creation_rate: 50}}
`;

const NOTHING = "Nothing to do.\n";

test("apply acts only with --execute, and a second run finds no difference", () =>
  withBench(async (bench) => {
    const before = await bench.run("export");
    const plan = await bench.apply(CLUSTER, "--check");
    assert.match(plan, "1. Create topic orders: partitions=3, replicationFactor=1, cleanup", plan);
    assert.match(plan, "Create ACL deny User:bob Alter on the cluster from 10.0.0.1\n");
    assert.match(plan, /exit 2\n$/);
    assert.not.match(await bench.apply(CLUSTER, "--json"), "-secret");
    assert.is(await bench.run("export"), before);
    const windows = `\uFEFF${CLUSTER.replaceAll("\n", "\r\n")}`;
    await bench.execute(windows);
    assert.ok(await bench.canAuthenticate("alice", "alice-secret"));
    const again = `${NOTHING}Warning: --prune would delete 1 undeclared item (user admin)\n`;
    for (const content of [CLUSTER, windows, Buffer.from(windows, "utf16le")]) {
      assert.is(await bench.apply(content, "--check"), again);
    }
  }));

test("export and apply reproduce a cluster", () =>
  withBench(async (source) => {
    await source.execute(CLUSTER);
    const exported = await source.run("export");
    assert.match(exported, '  - name: "007"\n    partitions: 1\n    replicationFactor: 1\n');
    assert.is(await source.apply(exported, "--prune"), NOTHING);
    assert.is(await source.apply(await source.run("export", "--json"), "--prune"), NOTHING);
    await withBench(async (target) => {
      const blocked = await target.apply(exported, "--execute");
      assert.match(blocked, /"a.yaml", line \d+: user alice needs a password.*Nothing was ch/s);
      await target.execute(exported, "--password-dir", join(target.folder, "passwords"));
      assert.is(await target.run("export"), exported);
      assert.match(await target.apply(CLUSTER), NOTHING);
    });
  }));

test("a Strimzi export reproduces what its resources can express, and warns of the rest", () =>
  withBench(async (source) => {
    await source.execute(CLUSTER);
    const [exported = "", warning] = (await source.run("export", "--strimzi", "c")).split(
      "Warning",
    );
    assert.match(warning ?? "", /5 settings \(SCRAM-SHA-256 of admin, .*ACLs of User:\* on \*/);
    assert.match(exported, /name: billing-events-\w{8}\n.*topicName: Billing_Events/s);
    await withBench(async (target) => {
      await target.execute(exported, "--password-dir", join(target.folder, "passwords"));
      assert.match(await target.run("export", "--strimzi", "c"), exported);
      const topics = ["export", "--only", "topics"];
      assert.is(await target.run(...topics), await source.run(...topics));
    });
  }));

test("a changed password is detected and written", () =>
  withBench(async (bench) => {
    const user = (password: string): string => `users: [{name: alice, password: ${password}}]`;
    await bench.execute("users: [{name: alice, mechanisms: SCRAM-SHA-256, password: other}]");
    await bench.execute(user("first"));
    assert.match(await bench.apply(user("first")), NOTHING);
    assert.match(
      await bench.apply(user("next")),
      "Alter user alice: password [hidden] -> [hidden]",
    );
    await bench.execute(user("next"));
    assert.ok(await bench.canAuthenticate("alice", "next"));
    assert.match(await bench.apply(user(`"\${PASSWORD}"`)), /line 1: .* contains a placeholder/);
  }));

test("a secret that cannot be compared is written, and --check names it", async () => {
  await using broker = await startBroker();
  await inTemporaryDirectory(async (folder) => {
    const file = join(folder, "a.yaml");
    const apply = async (secret: string, flag: string): Promise<string> => {
      const users = `users: [{name: alice, password: ${secret}}]`;
      await writeFile(file, `${users}\nbrokers: [{id: 1, config: {plugin.token: ${secret}}}]`);
      return await textOf("apply", "-f", file, flag, "--bootstrap-server", broker.address);
    };
    assert.match(await apply("first", "--execute"), /Done\.\n$/);
    const rotation = await apply("next", "--execute");
    assert.match(rotation, "Alter user alice: password [hidden] -> [hidden]", rotation);
    assert.match(rotation, /plugin.token \[hidden\] -> \[hidden\].*Done\.\n$/s);
    const uncompared = "2 secrets (the password of alice, plugin.token of broker 1)";
    const check = await apply("next", "--check");
    assert.is(check, `${NOTHING}Warning: --check cannot compare ${uncompared}\n`);
  });
});

test("only --prune deletes, within the sections of the files and its prefix", () =>
  withBench(async (bench) => {
    await bench.execute(CLUSTER);
    const throttle = "leader.replication.throttled.replicas";
    await bench.run("configs", "--alter", "--topic", "orders", "--add-config", `${throttle}=*`);
    const others = ["export", "--only", "brokers,groups,users,acls,quotas"];
    const before = await bench.run(...others);
    const topics = "topics: [{name: orders, partitions: 4, config: {preallocate: true}}]";
    await bench.execute(topics);
    assert.match(await bench.run("export"), /"007".*Billing_Events.*partitions: 4.*retention/s);
    assert.match(await bench.apply(topics, "--prune", ""), /prefix of --prune is empty.*exit 1/s);
    assert.match(await bench.apply(topics, "--prune", "Bill.*"), 'no name begins with "Bill.*"');
    await bench.execute(topics, "--prune", "Billing");
    assert.is(await bench.run("topics", "--list"), "007\norders\n");
    await bench.execute(topics, "--prune");
    const left = { name: "orders", partitions: 4, replicationFactor: 1 };
    assert.equal(JSON.parse(await bench.run("export", "--only", "topics", "--json")), {
      topics: [{ ...left, config: { preallocate: true } }],
    });
    assert.match(await bench.run("topics", "--describe", "--topic", "orders"), throttle);
    assert.is(await bench.run(...others), before);
    const empty = { groups: [], clientMetrics: [], acls: [], quotas: [] };
    await bench.execute(JSON.stringify({ ...empty, users: [{ name: "admin" }] }), "--prune");
    const only = "groups,clientMetrics,users,acls,quotas";
    assert.equal(JSON.parse(await bench.run("export", "--only", only, "--json")), {
      ...empty,
      users: [{ name: "admin", mechanisms: ["SCRAM-SHA-512"], iterations: 4096 }],
    });
  }));

test("what the cluster would reject is reported with its line, and nothing is changed", () =>
  withBench(async (bench) => {
    await bench.execute("topics: [{name: a, partitions: 2}, {name: b}]");
    const before = await bench.run("export");
    const lines = [
      "topics:",
      "  - {name: a, partitions: 1}",
      "  - {name: b, replicationFactor: 3}",
      "  - name: c",
      "    config:",
      "      retention.ms: 1000",
      "      segment.ms: soon",
      "  - {name: valid}",
      "brokers: [{id: 9}]",
    ];
    const text = await bench.apply(lines.join("\n"), "--execute");
    assert.match(text, "line 2: topic a has 2 partitions, and their number cannot decrease", text);
    assert.match(text, "line 3: topic b has replication factor 1, not 3");
    assert.match(text, /line 7: cannot create topic c: .*segment\.ms/);
    assert.match(text, "line 9: broker 9 does not exist");
    assert.match(text, /Nothing was changed\.\nexit 1\n$/);
    assert.is(await bench.run("export"), before);
  }));

test("--prune spares system topics unless its prefix names them, and the balancer's state", () =>
  withBench(async (bench) => {
    await bench.execute("topics: [{name: _schemas}, {name: __plugin}, {name: _other}]");
    // The balancer itself would remove an entry that names a partition, within seconds.
    const state = "odradek.balancing.state=kept";
    const exempt = "odradek.guards.exempt=odradek.balancing.state";
    await bench.run("configs", "--alter", "--broker-defaults", "--add-config", exempt);
    await bench.run("configs", "--alter", "--broker-defaults", "--add-config", state);
    await bench.run(
      "configs",
      "--alter",
      "--broker-defaults",
      "--delete-config",
      "odradek.guards.exempt",
    );
    assert.not.match(await bench.run("export"), "balancing");
    await bench.execute("topics: []\nbrokers: []", "--prune");
    assert.is(await bench.run("topics", "--list"), "__plugin\n_schemas\n");
    assert.match(await bench.run("configs", "--describe", "--broker-defaults"), state);
    await bench.execute("topics: []", "--prune", "__");
    assert.is(await bench.run("topics", "--list"), "_schemas\n");
  }));

test("--prune cannot remove a topic together with its deletion protection", () =>
  withBench(async (bench) => {
    await bench.execute("topics: [{name: kept}]");
    const policies = "odradek.topic.policies=[k*:deletion=deny,k*:partitions=..3]";
    await bench.run("configs", "--alter", "--broker-defaults", "--add-config", policies);
    assert.match(await bench.apply("topics: []", "--prune"), "protects 1 topic (kept) from");
    const text = await bench.apply("topics: []\nbrokers: []", "--prune", "--execute");
    assert.match(text, /kept is protected from deletion.*exit 1\n$/s, text);
    assert.is(await bench.run("topics", "--list"), "kept\n");
  }));

test("a change that times out is not reported as rejected", () =>
  withBench(async (bench) => {
    await bench.execute("topics: [{name: old}]");
    await using cluster = bench.broker.connect();
    const timeout = new BrokerRefused("REQUEST_TIMED_OUT");
    cluster.admin.deleteTopics = () => Promise.resolve(new Map([["old", timeout]]));
    const context = { cluster, signal: new AbortController().signal, report: () => undefined };
    const manifest = parseManifest([{ path: "a.yaml", text: "topics: []" }]);
    const prepared = await prepareApply(context, manifest, {
      mode: "execute",
      prune: { prefix: "" },
      passwords: new Map(),
    });
    const result = await prepared.execute(context).then(() => "Done", String);
    assert.match(result, /did not confirm 1 change \(topic old\).*may still take effect/);
  }));

test("a change that fails prevents deletions", () =>
  withBench(async (bench) => {
    await bench.execute("topics: [{name: old}]");
    const file = "topics: []\nquotas:\n- {user: a, limits: {producer_byte_rate: 1.5}}";
    const text = await bench.apply(file, "--prune", "--execute");
    assert.match(text, /line 3: cannot create quota user=a: .*exit 1\n$/s, text);
    assert.is(await bench.run("topics", "--list"), "old\n");
  }));

test.run();

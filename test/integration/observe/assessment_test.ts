// The assessment of changes by `apply`, `configs` and `acls`, and what `apply --prune` spares.
// Runs in test:full.

import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { withBench } from "./apply_bench.ts";

const test = suite("the assessment of a change");

const OPS = `
users: [{name: admin}, {name: ops, password: ops-secret}]
acls:
  - {principal: "User:ops", cluster: true, operations: [Alter, DescribeConfigs]}
  - {principal: "User:ops", topic: own., pattern: prefixed, operations: All}
`;

function matches(text: string, expected: RegExp | string): void {
  assert.match(text, expected, text);
}

test("a lockout needs --allow-lockout, and a plan only warns of it", () =>
  withBench(async (admin) => {
    await admin.execute(OPS);
    const ops = admin.as("ops");
    const plan = await ops.apply("users: []", "--prune");
    matches(plan, /^Cluster: staging \(\S+\)\n/);
    matches(plan, /^Cluster: .*would be rejected: .*admin locks out a super user.*anyway\n$/s);
    matches(await ops.apply("users: []", "--prune", "--execute"), /your own user.*exit 1/s);
    const loses = /You \(User:ops\) lose Alter.*exit 1/s;
    matches(await ops.apply("acls: []", "--prune", "--execute"), loses);
    matches(await ops.run("acls", "--remove", "--cluster", "--force"), loses);
    const deny = ["acls", "--add", "--cluster", "--deny-principal", "User:*"];
    matches(await ops.run(...deny), loses);
    assert.not.match(await ops.run(...deny, "--deny-host", "192.0.2.1"), /Warning|exit/);
    const remove = ["configs", "--alter", "--user", "admin", "--delete-config", "SCRAM-SHA-512"];
    matches(await admin.run(...remove), /your own user.*--allow-lockout.*exit 1/s);
    matches(await admin.run(...remove, "--allow-lockout"), /^Completed/);
  }));

test("expiring records are counted, and a reset that expires them needs --allow-data-loss", () =>
  withBench(async (bench) => {
    const topic = (config: string): string => `topics: [{name: old, config: {${config}}}]`;
    await bench.execute("topics: [{name: old, config: {retention.ms: -1}}, {name: plain}]");
    await using kafka = bench.broker.connect();
    await using producer = kafka.producer();
    for (const [name, days] of [
      ["old", 30],
      ["old", 20],
      ["old", 0],
      ["plain", 2],
    ] as const) {
      await producer.send({ topic: name, value: "x", timestamp: Date.now() - days * 86_400_000 });
    }
    const pruned = await bench.apply(topic(""), "--prune", "--execute");
    matches(pruned, "retention.ms -1 -> (unset) [inherits 604800000]");
    matches(pruned, /plain deletes about 1 record.*2 of 3 records in topic old.*exit 1/s);
    matches(await bench.apply(topic("retention.bytes: 0")), "3 of 3 records");
    matches(await bench.apply(topic("cleanup.policy: compact")), "latest record of each key");
    for (const id of ["default", 1]) {
      const text = await bench.apply(`brokers: [{id: ${id}, config: {log.retention.ms: 1000}}]`);
      matches(text, "1 of 1 record in topic plain");
      assert.not.match(text, "topic old");
    }
    // The broker rejects the second key, so the warning cannot have followed the change.
    const lower = ["--topic", "old", "--add-config", "retention.ms=86400000,nosuch=1"];
    matches(await bench.run("configs", "--alter", ...lower), /^Warning: .*2 of 3.*\n.*nosuch/);
    const reset = ["configs", "--alter", "--topic", "old", "--delete-config", "retention.ms"];
    matches(await bench.run(...reset), /^Error: .*2 of 3.*exit 1/s);
    matches(await bench.run(...reset, "--allow-data-loss"), /^Completed.*Warning: .*2 of 3/s);
  }));

test("hidden topics, missing permissions and ACLs that match nothing are reported", () =>
  withBench(async (admin) => {
    await admin.execute(`${OPS}topics: [{name: payments}, {name: own.a}]`);
    const ops = admin.as("ops");
    for (const format of [[], ["--json"], ["--strimzi", "c"]]) {
      const text = await ops.run("export", "--only", "topics", ...format);
      const [exported = "", warning = ""] = text.split("Warning");
      matches(warning, /\(payments\)\n$/);
      matches(await admin.apply(exported, "--prune", "--execute"), /is incomplete.*exit 1/s);
      matches(await ops.apply(exported, "--prune", "--check"), /--allow-unknown.*exit 1/s);
    }
    await ops.execute("topics: []", "--prune", "own.");
    const quota = "topics: [{name: own.b}]\nquotas: [{user: a, limits: {producer_byte_rate: 1}}]";
    matches(await ops.apply(quota, "--execute"), "lack the AlterConfigs permission on the cluster");
    assert.is(await admin.run("topics", "--list"), "payments\n");
    const deny = (principal: string, name: string): Promise<string> =>
      ops.apply(
        `acls: [{principal: ${principal}, topic: "${name}", operations: Read, permission: deny}]`,
      );
    matches(await deny("user:ops", "ord*"), /matches \* literally.*not begin with User:/s);
    matches(await deny("User:admin", "a,b"), /not a valid topic name.*is a super user/s);
  }));

test("--prune spares what skipped files declare, and the configs of internal topics", () =>
  withBench(async (bench) => {
    const repo = join(bench.folder, "repo");
    await mkdir(join(repo, "team"), { recursive: true });
    await symlink(repo, join(repo, "team/cycle"));
    await writeFile(join(repo, "a.yaml"), "{topics: [{name: a}], users: [], acls: []}");
    await writeFile(join(repo, "team/b.yaml"), `${OPS}topics: [{name: b}]`);
    await writeFile(join(repo, ".ci.yaml"), "jobs: {{");
    const prune = ["apply", "-f", repo, "--prune", "--execute"];
    matches(await bench.run(...prune, "--recursive"), "Done.");
    matches(await bench.run(...prune), /^Nothing to do.*skipping 1 file/s);
    await bench.execute("topics: [{name: c}, {name: _schemas, config: {cleanup.policy: compact}}]");
    matches(await bench.apply("topics: [{name: _schemas}]", "--prune", "_"), /^Nothing to do/);
    await writeFile(join(repo, "c.yaml.tpl"), "topics: {{ .names }}");
    matches(await bench.run(...prune), /c\.yaml\.tpl.*--allow-unknown.*exit 1/s);
    matches(await bench.run(...prune, "--allow-unknown"), "Done.");
    assert.is(await bench.run("topics", "--list"), "_schemas\na\nb\n");
  }));

test("--prune revokes what a KafkaUser no longer declares, and nothing of other users", () =>
  withBench(async (bench) => {
    await bench.execute(OPS);
    const before = await bench.run("export");
    const user = (spec: string): string =>
      `{kind: KafkaUser, metadata: {name: bob}, spec: {${spec}}}`;
    const spec = [
      "authentication: {type: scram-sha-512}, quotas: {producerByteRate: 1.048576e+06}",
      "authorization: {acls: [{resource: {type: topic, name: t}, operations: [All]}]}",
    ];
    await bench.execute(user(spec.join()), "--password-dir", join(bench.folder, "passwords"));
    matches(await bench.apply(user(""), "--prune", "own."), "KafkaUsers keep 3 undeclared items");
    await bench.execute(user("authentication: {type: tls-external}"), "--prune");
    assert.is(await bench.run("export"), before);
  }));

test("a string that does not fit into a request is a one-line error", () =>
  withBench(async (bench) => {
    const text = await bench.run("configs", "--describe", "--user", "x".repeat(40_000));
    matches(text, /^Cannot encode the request: .*32767.*\nexit 1\n$/);
  }));

test.run();

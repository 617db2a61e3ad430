// Manifests as people write and save them, and the errors for those that are wrong.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { aclLabel, type DeclaredState, quotaLabel } from "../state.ts";
import { parseManifest } from "./manifest.ts";

const test = suite("parseManifest");

function parse(...lines: string[]): DeclaredState {
  return parseManifest([{ path: "a.yaml", text: lines.join("\n") }]);
}

function errorOf(text: string): string {
  try {
    parse(text);
  } catch (error) {
    return (error as Error).message;
  }
  return "no error";
}

test("line endings, byte order marks and several documents keep the line numbers", () => {
  const lines = [
    "\uFEFF# first",
    "topics:",
    "  - name: a",
    "---",
    "---",
    "\uFEFFtopics: [{name: b}]",
    "...",
    "",
  ];
  for (const end of ["\n", "\r\n", "\r"]) {
    const found = parse(lines.join(end)).resources.map(({ name, origin }) => [name, origin]);
    assert.equal(found, [
      ["a", '"a.yaml", line 3'],
      ["b", '"a.yaml", line 6'],
    ]);
  }
});

test("scalars keep their spelling, lists are joined, and anchors can be merged", () => {
  const { resources } = parse(
    "topics:",
    "  - name: 007",
    "    config: &shared",
    "      retention.bytes: 9223372036854775807",
    "      cleanup.policy: [compact, delete]",
    "  - name: no",
    "    config: {min.cleanable.dirty.ratio: 0.10, cleanup.policy: '', <<: *shared}",
  );
  const found = resources.map(({ name, config }) => [name, Object.fromEntries(config)]);
  const bytes = { "retention.bytes": "9223372036854775807" };
  assert.equal(found, [
    ["007", { ...bytes, "cleanup.policy": "compact,delete" }],
    ["no", { ...bytes, "cleanup.policy": "", "min.cleanable.dirty.ratio": "0.10" }],
  ]);
});

const ACL = "acls:\n- principal: User:a\n  operations: Read\n";

const ERRORS: readonly (readonly [text: string, line: number, problem: string])[] = [
  ["topics:\n\t- name: a", 2, "Tabs are not allowed as indentation"],
  ["topics:\n- name: a\n  name: b", 3, 'the key "name" is repeated'],
  ["topics:\n- name: a\n  partition: 3", 3, 'unknown field "partition"; use partitions'],
  ["\ntopic: []", 2, 'unknown field "topic"; use topics'],
  ["topics:\nusers: []", 1, "topics is empty; expected a list"],
  ["topics:\n- orders", 2, 'an entry of topics is "orders"; expected a mapping'],
  ["topics:\n- partitions: 1", 2, "an entry of topics has no name"],
  ["topics:\n- name: a\n  partitions: 1.5", 3, 'partitions is "1.5"; expected an integer from 1'],
  ["topics:\n- name: a\n  config:\n    retention.ms:", 4, "retention.ms is empty; expected a"],
  ["topics: [{name: a}]\n---\ntopics: [{name: a}]", 3, 'topic a is already declared in "a.yaml"'],
  ["topics: &all\n- name: a\n  config: *all", 3, "this alias has no anchor"],
  ["brokers:\n- id: all", 2, "id must be a broker id, or default"],
  ["users:\n- name: a\n  password: x\n  passwordEnv: X", 4, "specify password or passwordEnv"],
  ["users:\n- name: a\n  password: !secret x", 3, "tags are not supported"],
  ["users:\n- name: a\n  iterations: 10", 3, "expected an integer from 4096 to 16384"],
  [`${ACL}  topic: a\n  group: b`, 2, "an ACL needs exactly one of topic, group, cluster"],
  [`${ACL}  topic: a\n  permission:`, 5, "permission is empty; expected one of allow, deny"],
  [`${ACL}  cluster: false`, 4, 'cluster is "false"; expected one of true'],
  ["acls:\n- principal: a", 2, "principal must have a type and a name"],
  ["quotas:\n- user:\n  limits: {}", 2, "user is empty; expected a string"],
  ["quotas:\n- user: a\n  limits:\n    producer_byte_rate: 1MB", 4, "expected a positive number"],
  ["kind: KafkaTopic\nmetadata: {name: a}\nspec:\n  replica: 3", 4, "use replicas"],
  ["- a", 1, "the document is a list; expected a mapping"],
];

test("errors name the line", () => {
  for (const [text, line, problem] of ERRORS) {
    for (const end of ["\n", "\r\n"]) {
      const message = errorOf(text.replaceAll("\n", end));
      assert.match(message, `Cannot use "a.yaml", line ${line}: `, message);
      assert.match(message, problem, message);
    }
  }
  assert.is(errorOf("# nothing\n"), 'Cannot use "a.yaml": it is empty');
});

test("topics whose names differ only in dots and underscores collide", () => {
  assert.match(errorOf("topics:\n- name: a.b\n- name: a_b"), /line 3: .*collides.*line 2$/);
});

test("a misplaced password is not quoted", () => {
  for (const text of [
    "users: [{name: a, password:hunter2}]",
    "users: [{name: a, password: first,hunter2}]",
    "users: [a:hunter2]",
    "hunter2",
  ]) {
    assert.match(errorOf(text), /line 1: .*expected/);
    assert.not.match(errorOf(text), /hunter2/);
  }
});

test("a misspelled kind is an error, since --prune would delete its resource", () => {
  assert.match(errorOf("metadata: {name: a}\nkind: Kafkatopic"), /line 2: .*; use KafkaTopic$/);
  assert.is(parse("kind: KafkaConnect").warnings.length, 1);
});

test("a syntax error does not quote a password", () => {
  for (const password of [
    '"hunter2',
    "*hunter2",
    "!hunter2",
    "a: hunter2",
    "|hunter2",
    "@hunter2",
  ]) {
    const message = errorOf(`users:\n- name: a\n  password: ${password}`);
    assert.match(message, "line 3");
    assert.not.match(message, "hunter2", message);
  }
});

const STRIMZI = `
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: {name: orders, labels: {strimzi.io/cluster: c}}
spec: {topicName: Orders_1, partitions: 3, replicas: 2, config: {retention.ms: 7200000}}
status: {conditions: []}
---
kind: KafkaTopic
metadata: {name: legacy, annotations: {strimzi.io/managed: "false"}}
---
kind: List
items:
  - kind: KafkaUser
    metadata: {name: alice}
    spec:
      authentication:
        type: scram-sha-512
        password: {valueFrom: {secretKeyRef: {name: passwords, key: alice}}}
      authorization:
        type: simple
        acls:
          - resource: {type: topic, name: Orders, patternType: prefix}
            operations: [Read, DescribeConfigs]
          - {resource: {type: cluster}, operation: Alter, type: deny, host: 10.0.0.1}
      quotas: {producerByteRate: 1048576}
  - kind: KafkaUser
    metadata: {name: bob}
    spec:
      authentication: {type: tls-external}
      authorization:
        acls: [{resource: {type: transactionalId, name: "*"}, operations: [Write]}]
  - {kind: Secret, metadata: {name: passwords}, data: {alice: c2VjcmV0}}
  - {kind: Kafka, metadata: {name: c}}
`;

test("Strimzi's resources become topics, users, ACLs and quotas", () => {
  const { resources, users, acls, quotas, unmanagedTopics, warnings } = parse(STRIMZI);
  assert.equal(
    resources.map((one) => [one.name, one.partitions, one.replicationFactor, [...one.config]]),
    [["Orders_1", 3, 2, [["retention.ms", "7200000"]]]],
  );
  assert.equal([...unmanagedTopics], ["legacy"]);
  assert.equal(
    users.map(({ name, password }) => [name, password]),
    [["alice", { text: "secret" }]],
  );
  assert.equal(acls.map(aclLabel), [
    "allow User:alice Read on topic prefix Orders",
    "allow User:alice DescribeConfigs on topic prefix Orders",
    "deny User:alice Alter on the cluster from 10.0.0.1",
    "allow User:CN=bob Write on transactional-id *",
  ]);
  assert.equal(
    quotas.map((one) => [quotaLabel(one), [...one.limits]]),
    [["user=alice", [["producer_byte_rate", 1_048_576]]]],
  );
  assert.equal(warnings, ['"a.yaml", line 33: ignoring a resource of kind Kafka']);
});

test("unquoted scalars and nulls of Kubernetes documents are read as kubectl does", () => {
  const given =
    "6.048e+08, 1_000, 0x10, 010, -1, 9223372036854775807, yes, Off, '1e3', !!str no, 0.10";
  const spec = `{partitions: 1e1, replicas: null, config: {a: [${given}], b: }}`;
  const [topic] = parse(`{kind: KafkaTopic, metadata: {name: no}, spec: ${spec}}`).resources;
  assert.equal([topic?.name, topic?.partitions, topic?.replicationFactor], ["no", 10, undefined]);
  const expected = "604800000,1000,16,8,-1,9223372036854775807,true,false,1e3,no,0.1";
  assert.equal([...(topic?.config ?? [])], [["a", expected]]);
});

test("resources that Strimzi would not apply are skipped with a warning, and not pruned", () => {
  const [own, paused] = [
    "labels: {strimzi.io/cluster: c}",
    "strimzi.io/pause-reconciliation: True",
  ];
  const text = [
    `{kind: KafkaTopic, metadata: {name: a, ${own}, annotations: {${paused}}}}`,
    `{kind: KafkaTopic, metadata: {name: b, ${own}, deletionTimestamp: now}}`,
    `{kind: KafkaTopic, metadata: {name: c, ${own}}, apiVersion: example.com/v1}`,
    "{kind: KafkaTopic, metadata: {name: d, labels: {strimzi.io/cluster: other}}}",
    `{kind: KafkaUser, metadata: {name: u, ${own}, annotations: {${paused}}}}`,
    "{kind: Template, objects: [{kind: KafkaTopic, metadata: {name: e}}]}",
    `{kind: List, items: [{kind: List, items: [{kind: KafkaTopic, metadata: {name: f, ${own}}}]}]}`,
  ].join("\n---\n");
  const found = parseManifest([{ path: "a.yaml", text }], ["c"]);
  assert.equal(
    found.resources.map(({ name }) => name),
    ["f"],
  );
  assert.equal([...found.unmanagedTopics, ...found.unmanagedUsers], [..."abcdu", "CN=u"]);
  assert.equal([found.warnings.length, found.unreadable.length], [6, 1]);
  assert.equal([...parse(text).strimziClusters], ["other", "c"]);
});

test("a user gets the Secret of its own namespace", () => {
  const secret = (space: string): string =>
    `\n---\n{kind: Secret, metadata: {name: a, namespace: ${space}}, ` +
    `stringData: {password: ${space}}}`;
  const file = (space: string): string =>
    `kind: KafkaUser\nmetadata: {name: a, namespace: ${space}}\n` +
    `spec: {authentication: {type: scram-sha-512}}${secret("prod")}${secret("test")}`;
  assert.equal(parse(file("prod")).users[0]?.password, { text: "prod" });
  assert.is(parse(file("other")).users[0]?.password, undefined);
  assert.match(errorOf(file("null")), "line 7: Secret a is already declared");
});

test("a list that is parsed in batches keeps its order, lines, anchors and errors", () => {
  const entries = Array.from({ length: 800 }, (_, i) => `{name: t${i}, config: *shared}`);
  const head = "groups: [{name: g, config: &shared {a: b}}]\ntopics:";
  for (const list of [`\n- ${entries.join(" # c\n- ")}`, ` [\n ${entries.join(" , # c\n ")}]`]) {
    const found = parse(head + list).resources.slice(0, -1);
    assert.equal(
      found.map(({ name, origin, config }) => `${name} ${origin} ${config.get("a")}`),
      entries.map((_, i) => `t${i} "a.yaml", line ${i + 3} b`),
    );
    assert.match(errorOf(head + list.replace("t100,", "t100,,")), "line 103: Unexpected ,");
  }
});

test("input beyond a limit is rejected with the limit", () => {
  assert.match(errorOf("[".repeat(100_000)), "limit of 64 levels");
  assert.match(errorOf("- ".repeat(100_000)), "limit of 64 levels");
  const half = "é".repeat(10_000);
  assert.match(errorOf(`topics:\n- {name: a, config: {b: [${half}, ${half}]}}`), /line 2.*32767/);
  const doubling = Array.from({ length: 30 }, (_, i) => `- &a${i + 1} [*a${i}, *a${i}]`);
  assert.match(errorOf(["- &a0 x", ...doubling].join("\n")), "limit of 1000000 values");
});

test.run();

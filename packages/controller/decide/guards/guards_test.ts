// Tests the guards and topic policies in every decision that applies them.

import { type NodeId, ZERO_UUID } from "@odradek/base";
import { CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { LiveConfig } from "@odradek/metadata/configs/mod";
import { EXEMPT_KEY } from "@odradek/metadata/guards/check";
import { POLICIES_KEY } from "@odradek/metadata/guards/policies";
import { MAINTENANCE_KEY } from "@odradek/metadata/maintenance";
import { brokerRecord, imageOf } from "@odradek/metadata/testing/image_of";
import { errorName } from "@odradek/protocol/errors";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { LEDGER_KEY } from "../../balancer/ledger.ts";
import { circumstances } from "../../testing/circumstances.ts";
import {
  decideAlterConfigs,
  decideAlterPartitionReassignments,
  decideCreatePartitions,
  decideCreateTopics,
  decideDeleteTopics,
} from "../../testing/decisions.ts";
import type { Circumstances, MetadataDecision } from "../decision.ts";

const [OFFSETS, SHARE, CLUSTER] = ["__consumer_offsets", "__share_group_state", ""];
const OPERATIONS = { replace: 0, set: 0, delete: 1, append: 2, subtract: 3 };
type Values = Readonly<Record<string, string>>;

interface Outcome {
  readonly errorCode?: number;
  readonly errorMessage?: string | null | undefined;
}

/** Each request returns "ok", or its error and message. */
class Metadata {
  validateOnly = false;
  violations = 0;
  #image = imageOf([1, 2, 3].map((id) => brokerRecord({ id })));
  readonly #atStart = circumstances();

  configsOf(name: string): Values {
    return Object.fromEntries(this.#image.configs.get(configKey(typeOf(name), name)) ?? []);
  }

  create(name: string, values: Values = {}, [numPartitions, replicationFactor] = [-1, -1]): string {
    const configs = entriesOf(values);
    const topics = [{ name, numPartitions, replicationFactor, assignments: [], configs }];
    const request = { topics, timeoutMs: 1, validateOnly: this.validateOnly };
    const command = { request, refused: new Map() };
    return this.#apply(decideCreateTopics(this.#image, command, this.#given()));
  }

  grow(name: string, count: number): string {
    const topics = [{ name, count, assignments: null }];
    const request = { topics, timeoutMs: 1, validateOnly: this.validateOnly };
    const command = { request, mayAlter: () => true };
    return this.#apply(decideCreatePartitions(this.#image, command, this.#given()));
  }

  deleteById(name: string, mayDelete = true): string {
    const topics = [{ name: null, topicId: this.#image.topicIds.get(name) ?? ZERO_UUID }];
    const request = { topics, topicNames: [], timeoutMs: 1 };
    const command = { request, rightsOn: () => ({ mayDescribe: mayDelete, mayDelete }) };
    return this.#apply(decideDeleteTopics(this.#image, command, this.#given()));
  }

  reassign(name: string, replicas: number[] | null): string {
    const topics = [{ name, partitions: [{ partitionIndex: 0, replicas }] }];
    const command = { topics, mayChangeCount: true };
    const decision = decideAlterPartitionReassignments(this.#image, command, this.#given());
    return this.#apply({ ...decision, reply: decision.reply[0]?.partitions ?? [] });
  }

  alter(name: string, values: Values, operation: keyof typeof OPERATIONS = "set"): string {
    const configOperation = OPERATIONS[operation];
    const configs = entriesOf(values).map((entry) => ({ ...entry, configOperation }));
    const command = {
      resources: [{ resourceType: typeOf(name), resourceName: name, configs }],
      isReplacement: operation === "replace",
      validateOnly: this.validateOnly,
      refusalOf: () => undefined,
    };
    return this.#apply(decideAlterConfigs(this.#image, command, this.#given()));
  }

  #given(): Circumstances {
    const live = new LiveConfig(this.#atStart.config, 1 as NodeId);
    live.follow(this.#image);
    return { ...this.#atStart, config: live.current };
  }

  #apply({ records, reply, violations = [] }: MetadataDecision<readonly Outcome[]>): string {
    this.#image = imageOf(records, this.#image);
    this.violations += violations.length;
    const { errorCode = -1, errorMessage } = reply[0] ?? {};
    if (errorCode === 0) return "ok";
    assert.equal(records, []);
    return `${errorName(errorCode)}: ${errorMessage}`;
  }
}

function typeOf(name: string): number {
  return /^\d*$/.test(name) ? CONFIG_RESOURCE.broker : CONFIG_RESOURCE.topic;
}

function entriesOf(values: Values): { name: string; value: string }[] {
  return Object.entries(values).map(([name, value]) => ({ name, value }));
}

function accepted(outcome: string): void {
  assert.is(outcome, "ok");
}

function rejected(outcome: string, text: string): void {
  assert.match(outcome, /^POLICY_VIOLATION: .*\(rule .*odradek\.guards\.exempt=/, outcome);
  assert.match(outcome, text, outcome);
}

test("no request breaks a state topic until it is exempted", () => {
  const cluster = new Metadata();
  for (const name of [OFFSETS, "__transaction_state", SHARE, "_schemas"]) {
    const both = { "cleanup.policy": "compact,delete" };
    rejected(cluster.create(name, both), "cleanup.policy must be");
    accepted(cluster.create(name));
    rejected(cluster.grow(name, 2), "rule internal-topics");
    rejected(cluster.alter(name, both, "append"), "cleanup.policy must be");
    rejected(cluster.alter(name, cluster.configsOf(name), "delete"), "but would be");
    rejected(cluster.alter(name, { "segment.ms": "1" }, "replace"), "but would be");
    rejected(cluster.deleteById(name), `exempt=${name}`);
    assert.match(cluster.deleteById(name, false), /^TOPIC_AUTHORIZATION_FAILED/);
    accepted(cluster.alter(name, { "segment.ms": "1", "min.insync.replicas": "2" }));
    accepted(cluster.alter(CLUSTER, { [EXEMPT_KEY]: name }));
    accepted(cluster.deleteById(name));
  }
  assert.is(cluster.violations, 24);
});

test("a state topic gets its required configs, whatever the defaults and policies", () => {
  const cluster = new Metadata();
  const defaults = { "message.max.bytes": "1000", "log.retention.bytes": "5" };
  accepted(cluster.alter(CLUSTER, { ...defaults, [POLICIES_KEY]: "*:name=a*,*:replicas=3" }));
  accepted(cluster.create(SHARE, { "retention.bytes": "-1" }));
  rejected(cluster.alter(SHARE, { "retention.bytes": "5" }), "must be -1");
  accepted(cluster.alter(SHARE, { "retention.bytes": "" }, "delete"));
  const required = { "cleanup.policy": "delete", "retention.ms": "-1" };
  assert.equal(cluster.configsOf(SHARE), { ...required, "min.insync.replicas": "2" });
  rejected(cluster.create("_schemas", {}, [2, 1]), "one partition");
});

test("a broker default cannot break a topic that inherits it", () => {
  const cluster = new Metadata();
  const policies = "t:retention.ms=1000..";
  accepted(cluster.alter(CLUSTER, { "log.cleanup.policy": "compact", [POLICIES_KEY]: policies }));
  accepted(cluster.create(OFFSETS));
  accepted(cluster.alter(OFFSETS, {}, "replace"));
  accepted(cluster.create("t"));
  for (const broker of [CLUSTER, "2"]) {
    rejected(cluster.alter(broker, { "log.cleanup.policy": "delete" }), OFFSETS);
    rejected(cluster.alter(broker, { "log.retention.ms": "5" }), "t would have retention.ms=5");
  }
  accepted(cluster.alter("t", { "retention.ms": "-1" }));
  accepted(cluster.alter(CLUSTER, { "log.retention.ms": "5" }));
  rejected(cluster.alter("t", { "retention.ms": "" }, "delete"), "retention.ms=5");
});

test("clients cannot overwrite the cluster's state, and AlterConfigs keeps it", () => {
  const cluster = new Metadata();
  rejected(cluster.alter(CLUSTER, { [LEDGER_KEY]: "t:0" }, "append"), "rule cluster-state");
  accepted(cluster.alter(CLUSTER, { [MAINTENANCE_KEY]: "1,2" }, "append"));
  accepted(cluster.alter(CLUSTER, { [MAINTENANCE_KEY]: "1" }, "subtract"));
  const state = { [LEDGER_KEY]: "t:0", [MAINTENANCE_KEY]: "2", [POLICIES_KEY]: "*:deletion=deny" };
  accepted(cluster.alter(CLUSTER, { [EXEMPT_KEY]: LEDGER_KEY }));
  accepted(cluster.alter(CLUSTER, state));
  accepted(cluster.alter(CLUSTER, {}, "replace"));
  assert.equal(cluster.configsOf(CLUSTER), state);
  for (const key of [LEDGER_KEY, MAINTENANCE_KEY]) {
    for (const operation of ["set", "delete", "replace"] as const) {
      rejected(cluster.alter(CLUSTER, { [key]: "3" }, operation), `exempt=${key}`);
    }
  }
  assert.match(cluster.alter("1", { [EXEMPT_KEY]: "*" }), /^INVALID_REQUEST.*--entity-default/);
});

const POLICIES = [
  "*:name=prod.*|*.test.*",
  "prod.*:deletion=deny",
  "prod.*:partitions=2..4|8",
  "prod.*:replicas=3..",
  "prod.*:retention.ms=..1000",
  "prod.*:cleanup.policy=delete",
].join();

test("policies judge the effective values of a new topic, also in a dry run", () => {
  const cluster = new Metadata();
  accepted(cluster.alter(CLUSTER, { [POLICIES_KEY]: POLICIES }));
  const valid = { "retention.ms": "1000" };
  for (const validateOnly of [true, false]) {
    cluster.validateOnly = validateOnly;
    rejected(cluster.create("orders"), '"*:name=prod.*|*.test.*" of odradek.topic.policies');
    rejected(cluster.create("prod.a", valid), "partition count of 1");
    rejected(cluster.create("prod.a", valid, [2, 1]), "replication factor of 1");
    rejected(cluster.create("prod.a", {}, [2, 3]), "retention.ms=604800000");
    rejected(cluster.create("prod.a", { "retention.ms": "-1" }, [2, 3]), "retention.ms=-1");
    accepted(cluster.create("prod.a", valid, [8, 3]));
    accepted(cluster.create("shop.test.a"));
    assert.is(cluster.violations, validateOnly ? 0 : 5);
  }
  rejected(cluster.reassign("prod.a", [1, 2]), "replication factor of 2");
  rejected(cluster.deleteById("prod.a"), "protected from deletion");
  accepted(cluster.deleteById("shop.test.a"));
});

test("policies judge only the changed values of an older topic", () => {
  const cluster = new Metadata();
  accepted(cluster.create("prod.a", { "retention.ms": "5000" }, [1, 1]));
  accepted(cluster.alter(CLUSTER, { [POLICIES_KEY]: POLICIES }));
  accepted(cluster.alter("prod.a", { "retention.ms": "+5000", "segment.ms": "1" }, "replace"));
  rejected(cluster.alter("prod.a", { "retention.ms": "4000" }), "retention.ms=4000");
  rejected(cluster.alter("prod.a", { "cleanup.policy": "compact" }, "append"), "delete,compact");
  rejected(cluster.grow("prod.a", 5), "partition count of 5");
  accepted(cluster.grow("prod.a", 4));
  for (const replicas of [[1, 2], null, [3]]) accepted(cluster.reassign("prod.a", replicas));
});

test("an invalid policy is not stored", () => {
  const problems = {
    "prod.*": "expected PATTERN:RULE=ALLOWED",
    ".*:deletion=deny": "not a topic pattern",
    "*:name=[a-z]+": "not a topic pattern",
    "*:deletion=false": "expected deletion=deny",
    "*:constructor=1": "unknown rule",
    "*:replicas=5..3": "is empty",
    "*:retention.ms=1d..": "not a number or a range",
    "*:partitions=..": "not a number or a range",
    "*:cleanup.policy=compacted": "must be one of",
    "*:leader.replication.throttled.replicas=*": "throttles",
  };
  for (const [policy, problem] of Object.entries(problems)) {
    assert.match(new Metadata().alter(CLUSTER, { [POLICIES_KEY]: policy }), problem);
  }
});

test.run();

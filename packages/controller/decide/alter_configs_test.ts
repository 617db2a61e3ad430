// Configurations are altered: which changes may be, and what becomes of those that may not.

import { type ClusterImage, configKey } from "@odradek/metadata";
import { brokerRecord, imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances, type CircumstancesDraft } from "../testing/circumstances.ts";
import { decideAlterConfigs } from "../testing/decisions.ts";
import { KEEPS_ELIGIBLE } from "../testing/eligible.ts";
import type { AlterConfigsCommand } from "./alter_configs.ts";

const test = suite("decideAlterConfigs");

const TOPIC = 2;
const BROKER = 4;
const CLIENT_METRICS = 16;
const GROUP = 32;
const [SET, DELETE, APPEND, SUBTRACT] = [0, 1, 2, 3];

const before = imageOf([
  brokerRecord({ id: 1 }),
  ...topicRecords("t", 1, [{ replicas: [1] }]),
]);

type Change = [name: string, operation: number | undefined, value: string | null];

function resource(resourceType: number, resourceName: string, ...changes: Change[]) {
  const configs = changes.map(([name, configOperation = 0, value]) => ({
    name,
    configOperation,
    value,
  }));
  return { resourceType, resourceName, configs };
}

interface Decided {
  readonly image: ClusterImage;
  readonly errors: readonly ErrorName[];
  readonly messages: readonly (string | null)[];
}

function decided(
  draft: Partial<AlterConfigsCommand> & Pick<AlterConfigsCommand, "resources">,
  image = before,
  given: CircumstancesDraft = {},
): Decided {
  const command = {
    isReplacement: false,
    validateOnly: false,
    refusalOf: () => undefined,
    ...draft,
  };
  const { records, reply } = decideAlterConfigs(image, command, circumstances(given));
  return {
    image: imageOf(records, image),
    errors: reply.map(({ errorCode }) => errorName(errorCode)),
    messages: reply.map(({ errorMessage = null }) => errorMessage),
  };
}

function settings(image: ClusterImage, type: number, name: string): Record<string, string> {
  return Object.fromEntries(image.configs.get(configKey(type, name)) ?? []);
}

test("decideAlterConfigs records what a broker is told again: it may have to read a file", () => {
  const again = resource(BROKER, "1", ["log.retention.ms", SET, "5"]);
  const { image } = decided({ resources: [again] });
  const command = { resources: [again], isReplacement: false, validateOnly: false };
  const refusalOf = (): undefined => undefined;
  const { records } = decideAlterConfigs(image, { ...command, refusalOf }, circumstances({}));
  assert.is(records.length, 1);
});

test("decideAlterConfigs sets, deletes, and changes the entries of lists", () => {
  let { image } = decided({
    resources: [resource(TOPIC, "t", ["retention.ms", SET, "5"], ["cleanup.policy", APPEND,
      "compact"])],
  });
  assert.equal(settings(image, TOPIC, "t"), {
    "retention.ms": "5",
    "cleanup.policy": "delete,compact",
  });
  const more = [
    ["retention.ms", DELETE, null],
    ["no.such.key", DELETE, null],
    ["cleanup.policy", SUBTRACT, "delete,nothing"],
  ] as Change[];
  ({ image } = decided({ resources: [resource(TOPIC, "t", ...more)] }, image));
  assert.equal(settings(image, TOPIC, "t"), { "cleanup.policy": "compact" });
});

test("decideAlterConfigs writes only what differs", () => {
  const set = { resources: [resource(TOPIC, "t", ["retention.ms", SET, "5"])] };
  const { image } = decided(set);
  const again = { isReplacement: false, validateOnly: false, refusalOf: () => undefined, ...set };
  assert.equal(decideAlterConfigs(image, again, circumstances()).records, []);
});

test("decideAlterConfigs replaces all where a whole set is given", () => {
  const set = resource(TOPIC, "t", ["retention.ms", SET, "5"], ["segment.ms", SET, "50"]);
  const { image } = decided({ resources: [set] });
  const resources = [resource(TOPIC, "t", ["segment.ms", undefined, "60"])];
  const replaced = decided({ resources, isReplacement: true }, image);
  assert.equal(settings(replaced.image, TOPIC, "t"), { "segment.ms": "60" });
  const cleared = decided({ resources: [resource(TOPIC, "t")], isReplacement: true }, image);
  assert.equal(settings(cleared.image, TOPIC, "t"), {});
});

test("decideAlterConfigs leaves a resource as it was for one bad key, and does the others", () => {
  const { image, errors } = decided({
    resources: [
      resource(TOPIC, "t", ["segment.ms", SET, "50"], ["retention.ms", SET, "many"]),
      resource(GROUP, "g", ["consumer.session.timeout.ms", SET, "46000"]),
    ],
  });
  assert.equal(errors, ["INVALID_CONFIG", "NONE"]);
  assert.equal(settings(image, TOPIC, "t"), {});
  assert.equal(settings(image, GROUP, "g"), { "consumer.session.timeout.ms": "46000" });
});

test("decideAlterConfigs changes nothing when it is only asked whether it would", () => {
  const resources = [
    resource(TOPIC, "t", ["retention.ms", SET, "5"]),
    resource(TOPIC, "u", ["retention.ms", SET, "5"]),
  ];
  const { image, errors } = decided({ resources, validateOnly: true });
  assert.equal(errors, ["NONE", "UNKNOWN_TOPIC_OR_PARTITION"]);
  assert.is(image, before);
});

const REFUSED: [ReturnType<typeof resource>, ErrorName, string][] = [
  [resource(TOPIC, "", ["retention.ms", SET, "5"]), "INVALID_REQUEST",
    "Default topic resources are not allowed."],
  [resource(TOPIC, "a b"), "INVALID_TOPIC_EXCEPTION",
    "Topic name is invalid: 'a b' contains one or more characters other than ASCII " +
    "alphanumerics, '.', '_' and '-'"],
  [resource(TOPIC, "u"), "UNKNOWN_TOPIC_OR_PARTITION", "The topic 'u' does not exist."],
  [resource(TOPIC, "t", ["nope", SET, "5"]), "INVALID_CONFIG", "Unknown topic config name: nope"],
  [resource(TOPIC, "t", ["retention.ms", SET, null]), "INVALID_REQUEST",
    "Null value not supported for : retention.ms"],
  [resource(TOPIC, "t", ["retention.ms", APPEND, "5"]), "INVALID_CONFIG",
    "Can't APPEND to key retention.ms because its type is not LIST."],
  [resource(TOPIC, "t", ["nope", SUBTRACT, "5"]), "INVALID_CONFIG",
    "Can't SUBTRACT to key nope because its type is not LIST."],
  [resource(TOPIC, "t", ["retention.ms", 9, "5"]), "UNKNOWN_SERVER_ERROR",
    "Unknown config operation 9"],
  [resource(TOPIC, "t", ["a", SET, "5"], ["a", DELETE, null]), "INVALID_REQUEST",
    "Error due to duplicate config keys"],
  [resource(TOPIC, "t", ["max.compaction.lag.ms", SET, "5"], ["min.compaction.lag.ms", SET, "50"]),
    "INVALID_CONFIG",
    "conflict topic config setting min.compaction.lag.ms (50) > max.compaction.lag.ms (5)"],
  [resource(3, "t"), "INVALID_REQUEST", "Unknown resource type 3"],
  [resource(BROKER, "x"), "INVALID_REQUEST",
    "Unable to parse broker name as a base 10 number."],
  [resource(BROKER, "7"), "BROKER_ID_NOT_REGISTERED", "No broker with id 7 found."],
  [resource(BROKER, "1", ["process.roles", SET, "broker"]), "INVALID_REQUEST",
    "Cannot update these configs dynamically: [process.roles]"],
  [resource(BROKER, "", ["listeners", SET, "PLAINTEXT://:1"]), "INVALID_REQUEST",
    "Cannot update these configs at default cluster level, broker id must be specified: " +
    "[listeners]"],
  [resource(BROKER, "1", ["log.cleaner.threads", SET, "x"]), "INVALID_REQUEST",
    "Invalid value x for configuration log.cleaner.threads: Not a number of type INT"],
  [resource(BROKER, "1", ["ssl.keystore.location", SET, "/k"]), "INVALID_REQUEST",
    "These security configs can be dynamically updated only per-listener using the listener " +
    "prefix: [ssl.keystore.location]"],
  [resource(GROUP, "", ["consumer.session.timeout.ms", SET, "1"]), "INVALID_REQUEST",
    "Default group resources are not allowed."],
  [resource(GROUP, "g", ["nope", SET, "1"]), "INVALID_CONFIG", "Unknown group config name: nope"],
  [resource(GROUP, "g", ["consumer.session.timeout.ms", SET, "1"]), "INVALID_CONFIG",
    "consumer.session.timeout.ms must be greater than or equal to " +
    "group.consumer.min.session.timeout.ms (45000), but is 1"],
  [resource(GROUP, "g", ["share.record.lock.duration.ms", SET, "1000000"]), "INVALID_CONFIG",
    "share.record.lock.duration.ms must be less than or equal to " +
    "group.share.max.record.lock.duration.ms (60000), but is 1000000"],
  [resource(GROUP, "g", ["share.auto.offset.rest", SET, "earliest"]), "INVALID_CONFIG",
    "Unknown group config name: share.auto.offset.rest. Did you mean share.auto.offset.reset?"],
  [resource(GROUP, "g", ["session.timeout.ms", SET, "50000"]), "INVALID_CONFIG",
    "Unknown group config name: session.timeout.ms. Did you mean consumer.session.timeout.ms " +
    "or share.session.timeout.ms or streams.session.timeout.ms?"],
  [resource(GROUP, "g", ["errors.deadletterqueue.group.enable", SET, "true"]), "INVALID_CONFIG",
    "Unknown group config name: errors.deadletterqueue.group.enable. Set it on a topic"],
  [resource(GROUP, "g", ["errors.deadletterqueue.topic.name", SET, "dlq.a b"]), "INVALID_CONFIG",
    `Invalid errors.deadletterqueue.topic.name "dlq.a b": 'dlq.a b' contains one or more ` +
    "characters other than ASCII alphanumerics, '.', '_' and '-'"],
  [resource(CLIENT_METRICS, ""), "INVALID_REQUEST", "Subscription name can't be empty"],
  [resource(CLIENT_METRICS, "m", ["nope", SET, "1"]), "INVALID_REQUEST",
    "Unknown client metrics configuration: nope"],
  [resource(CLIENT_METRICS, "m", ["interval.ms", SET, "5"]), "INVALID_REQUEST",
    "Invalid value 5 for interval.ms, interval must be between 100 and 3600000 (1 hour)"],
  [resource(CLIENT_METRICS, "m", ["match", SET, "client_id=["]), "INVALID_CONFIG",
    "Illegal client matching pattern: client_id=["],
  [resource(CLIENT_METRICS, "m", ["match", SET, "foo=bar"]), "INVALID_CONFIG",
    "Illegal client matching pattern: foo=bar"],
];

test("decideAlterConfigs refuses in Kafka's words what may not be", () => {
  for (const [one, error, message] of REFUSED) {
    const { image, errors, messages } = decided({ resources: [one] });
    assert.equal([errors, messages], [[error], [message]]);
    assert.is(image, before);
  }
});

test("decideAlterConfigs wants a session longer than the heartbeats within it", () => {
  const configs = {
    "group.consumer.min.session.timeout.ms": "1000",
    "group.consumer.max.heartbeat.interval.ms": "20000",
  };
  const changes = [
    ["consumer.session.timeout.ms", SET, "9000"],
    ["consumer.heartbeat.interval.ms", SET, "9000"],
  ] as Change[];
  const { messages } = decided({ resources: [resource(GROUP, "g", ...changes)] }, before, {
    configs,
  });
  assert.equal(messages, [
    "consumer.session.timeout.ms must be greater than consumer.heartbeat.interval.ms",
  ]);
});

test("decideAlterConfigs takes what subscriptions, brokers and all of them may have", () => {
  const { image, errors } = decided({
    resources: [
      resource(CLIENT_METRICS, "m", ["match", SET, "client_id=a.*, client_source_port=9.*"]),
      resource(BROKER, "1", ["log.cleaner.threads", SET, "2"], ["key.of.a.plugin", SET, "x"]),
      resource(BROKER, "", ["log.cleanup.policy", APPEND, "compact"]),
    ],
  });
  assert.equal(errors, ["NONE", "NONE", "NONE"]);
  assert.equal(settings(image, BROKER, ""), { "log.cleanup.policy": "delete,compact" });
});

test("decideAlterConfigs refuses a resource that is named twice, both times", () => {
  const twice = [
    resource(TOPIC, "t", ["retention.ms", SET, "5"]),
    resource(TOPIC, "t", ["segment.ms", SET, "5"]),
  ];
  const { image, errors } = decided({ resources: twice });
  assert.equal(errors, ["INVALID_REQUEST", "INVALID_REQUEST"]);
  assert.is(image, before);
});

test("decideAlterConfigs refuses whom it must", () => {
  const refusalOf = () => new Refusal("TOPIC_AUTHORIZATION_FAILED");
  const { errors } = decided({ resources: [resource(TOPIC, "t")], refusalOf });
  assert.equal(errors, ["TOPIC_AUTHORIZATION_FAILED"]);
});

test("decideAlterConfigs forgets who is eligible with another minimum of in-sync replicas", () => {
  const partition = { replicas: [1, 2], isr: [1], eligibleLeaderReplicas: [2] };
  const given = imageOf([
    ...KEEPS_ELIGIBLE,
    brokerRecord({ id: 1 }),
    ...topicRecords("t", 1, [partition]),
    ...topicRecords("u", 2, [partition]),
  ]);
  const eligible = (image: ClusterImage) =>
    [...image.topics.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
      .map(({ partitions: [one] }) => one?.eligibleLeaderReplicas.length);
  const minimum = (value: string | null, operation = SET): Change =>
    ["min.insync.replicas", operation, value];
  assert.equal(eligible(given), [1, 1]);
  const one = decided({ resources: [resource(TOPIC, "t", minimum("2"))] }, given);
  assert.equal(eligible(one.image), [0, 1]);
  const all = decided({ resources: [resource(BROKER, "", minimum("2"))] }, given);
  assert.equal(eligible(all.image), [0, 0]);
  // It is one for all brokers, and stays set.
  const own = decided({ resources: [resource(BROKER, "1", minimum("2"))] }, given);
  assert.equal(own.errors, ["INVALID_CONFIG"]);
  assert.match(own.messages[0] ?? "", /^Broker-level min.insync.replicas cannot be altered/);
  const gone = [resource(BROKER, "", minimum(null, DELETE))];
  const removed = decided({ resources: gone }, all.image);
  assert.equal(removed.errors, ["INVALID_CONFIG"]);
  assert.match(removed.messages[0] ?? "", /^Cluster-level min.insync.replicas cannot be removed/);
  const without = decided({ resources: [resource(BROKER, "1", minimum("2"))] });
  assert.equal(without.errors, ["NONE"]);
});

test("a reference is rejected outside password keys, but a stored one blocks nothing", () => {
  const key = "listener.name.a.ssl.cipher.suites";
  const value = "${file:/a:b}";
  const alter = (image: ClusterImage, ...changes: Change[]) =>
    decided({ resources: [resource(BROKER, "1", ...changes)] }, image);
  assert.match(alter(before, [key, SET, value]).messages[0] ?? "", /only in keys of type password/);
  assert.equal(alter(before, ["listener.name.a.ssl.key.password", SET, value]).errors, ["NONE"]);
  const half = alter(before, [key, SET, "${file:/a"]).image;
  assert.equal(alter(half, [key, APPEND, "b:c}"]).errors, ["INVALID_REQUEST"]);
  const record = { type: "ConfigRecord", resourceType: BROKER, resourceName: "1" } as const;
  const stored = imageOf([{ ...record, name: key, value }], before);
  assert.equal(alter(stored, ["message.max.bytes", SET, "9000"]).errors, ["NONE"]);
  assert.equal(alter(stored, [key, DELETE, null]).errors, ["NONE"]);
});

/** An image in which Kafka has stored these configs. */
function storedByKafka(resourceType: number, name: string, configs: Record<string, string>) {
  const resource = { type: "ConfigRecord", resourceType, resourceName: name } as const;
  const entries = Object.entries(configs);
  return imageOf(entries.map(([key, value]) => ({ ...resource, name: key, value })), before);
}

test("decideAlterConfigs changes a topic that has configs of older Kafka releases", () => {
  const old = {
    "message.format.version": "2.8",
    "message.timestamp.difference.max.ms": "1000",
    "local.retention.ms": "5",
    "segment.bytes": "1000",
    "max.compaction.lag.ms": "50",
  };
  const image = storedByKafka(TOPIC, "t", old);
  const alter = (...changes: Change[]) =>
    decided({ resources: [resource(TOPIC, "t", ...changes)] }, image);
  const changed = alter(["retention.ms", SET, "7"]).image;
  assert.equal(settings(changed, TOPIC, "t"), { ...old, "retention.ms": "7" });
  assert.equal(alter(["message.format.version", DELETE, null]).errors, ["NONE"]);
  assert.equal(alter(["segment.bytes", SET, "2000"]).errors, ["INVALID_CONFIG"]);
  assert.equal(alter(["min.compaction.lag.ms", SET, "60"]).errors, ["INVALID_CONFIG"]);
});

test("decideAlterConfigs disables tiered storage only if remote segments may be deleted", () => {
  const image = storedByKafka(TOPIC, "t", { "remote.storage.enable": "true" });
  const alter = (...changes: Change[]) =>
    decided({ resources: [resource(TOPIC, "t", ...changes)] }, image).errors;
  const disable: Change = ["remote.storage.enable", SET, "false"];
  assert.equal(alter(["retention.ms", SET, "7"]), ["NONE"]);
  assert.equal(alter(disable), ["INVALID_CONFIG"]);
  assert.equal(alter(["remote.storage.enable", DELETE, null]), ["INVALID_CONFIG"]);
  assert.equal(alter(disable, ["remote.log.delete.on.disable", SET, "true"]), ["NONE"]);
});

test("decideAlterConfigs sets no odradek.* group config while a broker runs Kafka", () => {
  const key = "odradek.share.key.order.enable";
  const alter = (image: ClusterImage, change: Change) =>
    decided({ resources: [resource(GROUP, "g", change)] }, image);
  const { image: ordered } = alter(before, [key, SET, "true"]);
  const mixed = imageOf([brokerRecord({ id: 2, isKafka: true })], ordered);
  assert.equal(settings(mixed, GROUP, "g"), { [key]: "true" });
  const { messages } = alter(mixed, ["odradek.share.delivery.backoff.ms", SET, "5"]);
  assert.match(`${messages}`, /run Kafka or an older release \(2\)/);
  assert.equal(alter(mixed, ["share.auto.offset.reset", SET, "earliest"]).errors, ["NONE"]);
  assert.equal(alter(mixed, [key, DELETE, null]).errors, ["NONE"]);
});

test("decideAlterConfigs alters a group that has a config of an earlier release", () => {
  const name = "odradek.share.fairness.enable";
  const record = { resourceType: GROUP, resourceName: "g", name, value: "true" };
  const stored = imageOf([{ type: "ConfigRecord", ...record }], before);
  const alter = (image: ClusterImage, change: Change) =>
    decided({ resources: [resource(GROUP, "g", change)] }, image);
  assert.equal(alter(stored, ["share.auto.offset.reset", SET, "earliest"]).errors, ["NONE"]);
  assert.equal(settings(alter(stored, [name, DELETE, null]).image, GROUP, "g"), {});
  assert.equal(alter(before, [name, SET, "true"]).errors, ["INVALID_CONFIG"]);
});

test("decideAlterConfigs accepts a new cordon only from a broker, and from 4.3 on", () => {
  const name = "cordoned.log.dirs";
  const cases: [level: number, isForwarded: boolean, Change, ErrorName][] = [
    [29, true, [name, SET, "*"], "INVALID_CONFIG"],
    [29, true, [name, DELETE, null], "NONE"],
    [29, true, ["log.cleaner.threads", SET, "2"], "NONE"],
    [30, true, [name, APPEND, "/c"], "NONE"],
    [30, false, [name, APPEND, "/c"], "INVALID_CONFIG"],
    [30, false, [name, SET, "*"], "INVALID_CONFIG"],
    [30, false, [name, SUBTRACT, "/a"], "NONE"],
    [30, false, [name, SET, ""], "NONE"],
  ];
  for (const [featureLevel, isForwarded, change, error] of cases) {
    const image = imageOf([
      { type: "FeatureLevelRecord", name: "metadata.version", featureLevel },
      { type: "ConfigRecord", resourceType: BROKER, resourceName: "1", name, value: "/a, /b" },
    ], before);
    const { errors } = decided({ resources: [resource(BROKER, "1", change)], isForwarded }, image);
    assert.equal(errors, [error], `${[featureLevel, isForwarded, change]}`);
  }
});

test("decideAlterConfigs rejects even an empty cordon before 4.3", () => {
  const level = { type: "FeatureLevelRecord", name: "metadata.version", featureLevel: 29 } as const;
  const resources = [resource(BROKER, "1", ["cordoned.log.dirs", SET, ""])];
  const { errors } = decided({ resources, isForwarded: true }, imageOf([level], before));
  assert.equal(errors, ["INVALID_CONFIG"]);
});

test.run();

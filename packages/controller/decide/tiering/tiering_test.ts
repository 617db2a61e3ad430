// Enabling and disabling tiering, the sweep ledger, and the registration of brokers.

import { ZERO_UUID } from "@odradek/base";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  EXTENSIONS_FEATURE,
  registeredFeatures,
  storedTopicConfigs,
  TIERING_ID_KEY,
  topicTiering,
} from "@odradek/metadata";
import {
  configOf,
  describeBroker,
  describeCluster,
  describeTopic,
} from "@odradek/metadata/configs/mod";
import { readObjectStore } from "@odradek/metadata/configs/node/object_store";
import { brokerRecord, imageOf, topicRecords, uuidOf } from "@odradek/metadata/testing/image_of";
import { storeFeature } from "@odradek/metadata/tiering/registered_store";
import { completedSweepRecords, sweepLedger } from "@odradek/metadata/tiering/sweep_ledger";
import { errorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances, refuses } from "../../testing/circumstances.ts";
import {
  decideAlterConfigs,
  decideCreateTopics,
  decideDeleteTopics,
} from "../../testing/decisions.ts";
import { checkRegistration } from "../extensions/nodes.ts";
import { checkBrokerStore, clusterProblem } from "./nodes.ts";

const test = suite("tiering decisions");

type Settings = Record<string, string>;

const BUCKET_KEY = "rsm.config.storage.s3.bucket.name";
const BUCKET = { [BUCKET_KEY]: "a" };
const FOLDER = { "rsm.config.storage.root": "/remote" };
const ON = { "remote.storage.enable": "true" };
const OFF = { "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" };
let seed = 0;

function storeFeatures(settings: Settings | undefined) {
  const enable = { "remote.log.storage.system.enable": `${settings !== undefined}` };
  const store = readObjectStore(configOf({ ...enable, ...settings }));
  return store === undefined ? [] : [storeFeature(store)];
}

/** A broker for each store, and the untiered topic "t". */
function clusterOf(...stores: (Settings | undefined)[]): ClusterImage {
  const brokers = stores.map((store, i) => {
    const own = storeFeatures(store).map((one) => [one.name, one.maxSupportedVersion]);
    const features = { [EXTENSIONS_FEATURE]: 2, ...Object.fromEntries(own) };
    return brokerRecord({ id: i + 1, features });
  });
  return imageOf([...brokers, ...topicRecords("t", 1, [{ replicas: [1] }])]);
}

/** An empty `name` stands for the cluster defaults. The controller has no store settings. */
function alter(
  image: ClusterImage,
  settings: Settings,
  { name = "t", isReplacement = false, defaults = {} } = {},
) {
  const resourceType = name === "" ? CONFIG_RESOURCE.broker : CONFIG_RESOURCE.topic;
  const configs = Object.entries(settings).map(([key, value]) => ({
    name: key,
    value,
    configOperation: 0,
  }));
  const resources = [{ resourceType, resourceName: name, configs }];
  const command = { resources, isReplacement, validateOnly: false, refusalOf: () => undefined };
  const given = circumstances({ configs: defaults, seed: ++seed });
  const { records, reply } = decideAlterConfigs(image, command, given);
  const outcome = reply.map((one) => `${errorName(one.errorCode)} ${one.errorMessage ?? ""}`);
  return { image: imageOf(records, image), outcome: outcome.join().trim() };
}

function create(image: ClusterImage, names: readonly string[], settings: Settings) {
  const configs = Object.entries(settings).map(([name, value]) => ({ name, value }));
  const shape = { numPartitions: 1, replicationFactor: 1, assignments: [], configs };
  const topics = names.map((name) => ({ name, ...shape }));
  const command = { request: { topics, timeoutMs: 0, validateOnly: false }, refused: new Map() };
  const { records, reply } = decideCreateTopics(image, command, circumstances());
  return { image: imageOf(records, image), errors: reply.map((one) => errorName(one.errorCode)) };
}

const idOf = (image: ClusterImage, topic = "t") =>
  topicTiering(image, topic, configOf({}))?.tieringId;
const retired = (image: ClusterImage) => [...sweepLedger(image).values()].flat();
const UNTIERED = clusterOf(BUCKET, BUCKET);
const TIERED = alter(UNTIERED, ON).image;

test("the tiering id survives other changes, and is new after tiering was off", () => {
  const tieringId = idOf(TIERED);
  assert.ok(tieringId);
  const replaced = alter(TIERED, { ...ON, "retention.ms": "5" }, { isReplacement: true });
  assert.equal([replaced.outcome, idOf(replaced.image)], ["NONE", tieringId]);
  assert.match(alter(TIERED, {}, { isReplacement: true }).outcome, /^INVALID_CONFIG Disabling/);
  const off = alter(TIERED, OFF).image;
  assert.is(idOf(off), undefined);
  const again = alter(off, ON).image;
  assert.not.ok([undefined, tieringId].includes(idOf(again)));
  assert.equal(retired(again), [{ topicId: uuidOf(1), tieringId }]);
});

test("clients can neither describe nor alter the id and the ledger", () => {
  const off = alter(TIERED, OFF).image;
  const [key = ""] = sweepLedger(off).keys();
  assert.match(alter(TIERED, { [TIERING_ID_KEY]: uuidOf(9) }).outcome, /^INVALID_CONFIG/);
  assert.equal(create(UNTIERED, ["u"], { [TIERING_ID_KEY]: uuidOf(9) }).errors, ["INVALID_CONFIG"]);
  assert.match(alter(off, { [key]: "" }, { name: "" }).outcome, /^INVALID_CONFIG/);
  assert.equal(retired(alter(off, {}, { name: "", isReplacement: true }).image), retired(off));
  const cluster = off.configs.get(configKey(CONFIG_RESOURCE.broker, "")) ?? new Map();
  const config = configOf({}).withDynamic({ cluster, broker: new Map() });
  const ofTopic = describeTopic(storedTopicConfigs(TIERED, "t") ?? new Map(), config);
  const described = [...ofTopic, ...describeBroker(config), ...describeCluster(config)];
  assert.not.ok(described.some(({ name }) => name === key || name === TIERING_ID_KEY));
});

test("a topic that Kafka has tiered never gets an id or a ledger entry", () => {
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: "t" };
  const record = { ...resource, name: "remote.storage.enable", value: "true" };
  const image = imageOf([{ type: "ConfigRecord", ...record }], UNTIERED);
  assert.is(idOf(alter(image, ON, { isReplacement: true }).image), undefined);
  assert.equal(retired(alter(image, OFF).image), []);
});

test("Kafka's rules apply to the effective configs of tiered topics only", () => {
  const invalid: Settings[] = [
    { "cleanup.policy": "compact,delete" },
    { "local.retention.ms": "-1" },
    { "local.retention.ms": "604800001" },
    { "local.retention.bytes": "11", "retention.bytes": "10" },
    { "local.retention.ms": "10", "remote.copy.lag.ms": "11" },
    { "retention.bytes": "10", "remote.copy.lag.bytes": "11" },
    { "local.retention.bytes": "10", "remote.log.copy.disable": "true" },
  ];
  for (const settings of invalid) {
    assert.match(alter(TIERED, settings).outcome, /^INVALID_CONFIG/);
    assert.equal(create(UNTIERED, ["u"], { ...ON, ...settings }).errors, ["INVALID_CONFIG"]);
    assert.is(alter(UNTIERED, settings).outcome, "NONE");
  }
  const valid = { "local.retention.ms": "-1", "retention.ms": "-1", "cleanup.policy": "" };
  assert.is(alter(TIERED, { ...valid, "remote.log.copy.disable": "true" }).outcome, "NONE");
  assert.equal(create(UNTIERED, ["__share_group_state"], ON).errors, ["INVALID_CONFIG"]);
});

test("a cluster default cannot break a tiered topic", () => {
  const defaults = { "log.cleanup.policy": "compact" };
  assert.match(alter(TIERED, defaults, { name: "" }).outcome, /^INVALID_CONFIG Tiered topic t/);
  assert.is(alter(UNTIERED, defaults, { name: "" }).outcome, "NONE");
  assert.match(alter(UNTIERED, ON, { defaults }).outcome, /cannot be compacted/);
  assert.is(alter(TIERED, { "segment.ms": "5" }, { defaults }).outcome, "NONE");
});

test("a policy against deleting records also keeps tiering on", () => {
  const defaults = { "odradek.topic.policies": "*:record.deletion=deny" };
  assert.match(alter(TIERED, OFF, { defaults }).outcome, /^POLICY_VIOLATION/);
});

test("tiering needs the same store on all brokers, and this release on all voters", () => {
  const cases: [ClusterImage, RegExp][] = [
    [clusterOf(FOLDER), /^NONE/],
    [clusterOf(undefined), /disabled in the broker/],
    [clusterOf(BUCKET, undefined), /no object store \(2\)/],
    [clusterOf(FOLDER, FOLDER), /only one broker/],
    [clusterOf(BUCKET, { ...BUCKET, "rsm.config.key.prefix": "b/" }), /1 versus 2/],
    [imageOf([brokerRecord({ id: 3, isFenced: true })], UNTIERED), /older release \(3\)/],
  ];
  for (const [image, expected] of cases) assert.match(alter(image, ON).outcome, expected);
  const identity = { controllerId: 9, incarnationId: uuidOf(9), zkMigrationReady: false };
  const kafka = { ...identity, endPoints: [], features: [] };
  const mixed = imageOf([{ type: "RegisterControllerRecord", ...kafka }], UNTIERED);
  assert.match(alter(mixed, ON).outcome, /older release \(9\)/);
  assert.is(clusterProblem(mixed, { isVoter: () => false }), undefined);
});

test("while a topic is tiered, only a broker with the same store registers", () => {
  const broker = (store?: Settings) => ({
    brokerId: 2,
    features: [...registeredFeatures(), ...storeFeatures(store)],
  });
  const config = configOf({ "odradek.guards.exempt": "*" });
  const moved = broker({ [BUCKET_KEY]: "b" });
  const rejected = [
    [TIERED, broker(), "no object store"],
    [TIERED, moved, "differs"],
    [alter(clusterOf(FOLDER), ON).image, broker(FOLDER), "only one broker"],
  ] as const;
  for (const [image, request, message] of rejected) {
    refuses(() => checkBrokerStore(image, request, config), "INVALID_REGISTRATION", message);
    checkBrokerStore(alter(image, OFF).image, request, config);
  }
  const older = { id: 2, features: [] } as const;
  refuses(() => checkRegistration(TIERED, older), "INVALID_REGISTRATION", "older release");
  checkRegistration(alter(TIERED, OFF).image, older);
  checkBrokerStore(TIERED, broker(BUCKET), config);
  checkBrokerStore(TIERED, moved, configOf({ "odradek.guards.exempt": BUCKET_KEY }));
});

test("one request deletes thousands of tiered topics, and the ledger has them all", () => {
  const names = Array.from({ length: 2001 }, (_, i) => `t${i}`);
  const { image } = create(UNTIERED, names, ON);
  const topics = [...names, "t"].map((name) => ({ name, topicId: ZERO_UUID }));
  const request = { topics, topicNames: [], timeoutMs: 0 };
  const rightsOn = () => ({ mayDescribe: true, mayDelete: true });
  const { records } = decideDeleteTopics(image, { request, rightsOn }, circumstances());
  const after = imageOf(records, image);
  assert.equal(
    retired(after).map(({ tieringId }) => tieringId),
    names.map((name) => idOf(image, name)),
  );
  const keys = [...sweepLedger(after).keys(), "min.insync.replicas"];
  const completed = completedSweepRecords(after, keys);
  assert.equal([completed.length, retired(imageOf(completed, after))], [21, []]);
});

test("a dropped id can be set again, unless it is malformed or retired", () => {
  const image = alter(alter(TIERED, OFF).image, ON).image;
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: "t" };
  const record = { type: "ConfigRecord", ...resource, name: TIERING_ID_KEY, value: null } as const;
  const set = (id = "", more = {}) =>
    alter(imageOf([record], image), { [record.name]: id, ...more });
  const restored = set(idOf(image)).image;
  assert.equal([idOf(restored), retired(restored)], [idOf(image), retired(image)]);
  for (const { outcome } of [set("../x"), set(idOf(TIERED)), set(idOf(image), OFF)]) {
    assert.match(outcome, /^INVALID_CONFIG/);
  }
});

test("a mistyped id can be corrected under an exemption, and is not swept", () => {
  const set = (exempt: string, id: string, more = {}, image = TIERED) =>
    alter(
      image,
      { [TIERING_ID_KEY]: id, ...more },
      { defaults: { "odradek.guards.exempt": exempt } },
    );
  assert.match(set("*", uuidOf(9)).outcome, `odradek.guards.exempt=${TIERING_ID_KEY}`);
  const { image } = set(TIERING_ID_KEY, uuidOf(9));
  assert.equal([idOf(image), sweepLedger(image).size], [uuidOf(9), 0]);
  assert.match(set(TIERING_ID_KEY, "?").outcome, /^INVALID_CONFIG/);
  assert.match(set(TIERING_ID_KEY, uuidOf(9), OFF).outcome, /^INVALID_CONFIG/);
  assert.match(set(TIERING_ID_KEY, uuidOf(9), ON, UNTIERED).outcome, /^INVALID_CONFIG/);
});

test.run();

// Plants each kind of extension state, readable and unreadable, and checks the controller's rules.

import { nodeId, ZERO_UUID } from "@odradek/base";
import {
  type ClusterImage,
  type RegisteredFeature,
  registeredFeatures,
  storedTopicConfigs,
} from "@odradek/metadata";
import { isMirror } from "@odradek/metadata/copies";
import {
  configResourceOf,
  kindOf,
  nameOf,
  type StateAddress,
} from "@odradek/metadata/extensions/keys";
import { LISTING_KEYS, listState } from "@odradek/metadata/extensions/listing";
import {
  allState,
  checkedState,
  stateRecord,
  unreadableAmong,
} from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { detachedTopics, linksOf, mirrorOf } from "@odradek/metadata/mirroring/state";
import {
  plantedRecord,
  STATE_SAMPLES,
  stateSample,
} from "@odradek/metadata/testing/extension_samples";
import { brokerRecord, imageOf, topicRecords, uuidOf } from "@odradek/metadata/testing/image_of";
import { completedSweepRecords, sweepLedger } from "@odradek/metadata/tiering/sweep_ledger";
import { EXTENSIONS_FEATURE } from "@odradek/metadata/compatibility";
import { unsupportedVoterProblem } from "@odradek/metadata/extensions/old_nodes";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ExtensionMonitor } from "../../gauges/extension_monitor.ts";
import { circumstances, refuses } from "../../testing/circumstances.ts";
import {
  decideAlterConfigs,
  decideAlterMirror,
  decideUpdateMirror,
} from "../../testing/decisions.ts";
import { decideRegisterController } from "../register_controller.ts";
import { checkRegistration, oldNodesProblem } from "./nodes.ts";

const test = suite("extension state");

const BASE = imageOf([brokerRecord({ id: 1 }), ...topicRecords("orders", 1, [{ replicas: [1] }])]);
const [MIRROR, LINK] = [stateSample("mirror"), stateSample("link")];
const [SET, DELETE] = [0, 1];

function planted(address: StateAddress, text: string, image = BASE): ClusterImage {
  return imageOf([plantedRecord(address, text)], image);
}

/** Without a value, it is an AlterConfigs request that omits every key. */
function alter(image: ClusterImage, address: StateAddress, value?: string | null) {
  const isReplacement = value === undefined;
  const configOperation = value === null ? DELETE : SET;
  const configs = isReplacement ? [] : [{ name: address.key, value, configOperation }];
  const resources = [{ ...configResourceOf(address), configs }];
  const command = { resources, isReplacement, validateOnly: false, refusalOf: () => undefined };
  const { records, reply } = decideAlterConfigs(image, command, circumstances());
  return { image: imageOf(records, image), records, error: reply[0]?.errorMessage };
}

function withController(image: ClusterImage, features: readonly RegisteredFeature[]): ClusterImage {
  const level = { type: "FeatureLevelRecord", name: "metadata.version", featureLevel: 21 } as const;
  const incarnationId = uuidOf(features.length + 1);
  const command = { controllerId: nodeId(9), incarnationId, endpoints: [], features };
  return imageOf(decideRegisterController(imageOf([level], image), command).records, image);
}

function monitored(...images: ClusterImage[]) {
  const lines: string[] = [];
  const log = (line: string): void => void lines.push(line);
  const monitor = new ExtensionMonitor({ info: log, error: log });
  for (const image of images) monitor.follow(image, true);
  return { log: lines.join("\n"), count: monitor.unreadableCount };
}

for (const sample of STATE_SAMPLES) {
  const { kind, text } = sample;
  const name = nameOf(kind, sample);

  test(`${sample.name} keeps its stored bytes, and old brokers are rejected if it says so`, () => {
    const image = planted(sample, text);
    assert.is(kindOf(sample.resource, sample.key), kind);
    if (kind.access !== "ordinary") {
      const value = checkedState(image, kind, name);
      assert.equal(stateRecord(image, kind, { name, value }), plantedRecord(sample, text));
    }
    if (kind.access === "hidden") assert.match(`${alter(image, sample, null).error}`, "maintains");
    const isBlocker = kind.rollback.effect === "blocks";
    assert.is(monitored(image).log.includes("blocks a rollback to Kafka"), isBlocker);
    assert.ok(isBlocker || kind.requires === undefined, "what rejects Kafka blocks a rollback");
    checkRegistration(image, { id: 2, features: registeredFeatures() });
    const register = (): void => checkRegistration(image, { id: 2, features: [] });
    if (kind.requires?.roles.includes("broker"))
      refuses(register, "INVALID_REGISTRATION", "orders");
    else register();
  });

  test(`beside ${sample.name}, a downgraded voter registers, and is logged if it is a risk`, () => {
    const current = withController(planted(sample, text), registeredFeatures());
    const image = withController(current, []);
    const gate = oldNodesProblem(image, EXTENSION_STATE.tieringId.requires, circumstances());
    assert.match(`${gate}`, /\b9\)/);
    const errors: string[] = [];
    const monitor = new ExtensionMonitor({ info() {}, error: (line) => void errors.push(line) });
    monitor.checkVoters(image, () => false);
    assert.equal(errors, []);
    for (const one of [current, image, image]) monitor.checkVoters(one, () => true);
    assert.is(errors.length, kind.requires?.roles.includes("controller") ? 1 : 0);
    for (const line of errors) assert.match(line, /^Controller 9 .* topic orders .*upgrade it/);
  });

  if (kind.codec.decode("?", kind.version).ok) continue;

  test(`an unreadable ${sample.name} is reported and kept until an operator deletes it`, () => {
    assert.ok(kind.ifUnreadable);
    for (const garbage of ["?", "{}", "null", "[1]", `${text},x`]) {
      const image = planted(sample, garbage);
      assert.is(monitored(image).count, 1, garbage);
      assert.match(monitored(image).log, kind.ifUnreadable.repair);
      refuses(
        () => stateRecord(image, kind, { name, value: null }),
        "POLICY_VIOLATION",
        sample.key,
      );
      assert.equal(alter(image, sample).records, []);
      const repaired = alter(image, sample, null);
      assert.is(repaired.error, null);
      assert.equal(allState(repaired.image), []);
      assert.is(monitored(image, repaired.image).count, 0);
    }
  });
}

test("a newer version and an unknown reserved key are unreadable, but a new field is not", () => {
  const problem = (image: ClusterImage) => unreadableAmong(allState(image))[0]?.problem;
  const withField = (field: string) => planted(MIRROR, MIRROR.text.replace("{", `{${field},`));
  assert.is(problem(withField('"version":2')), "it has version 2, and this release reads up to 1");
  assert.is(problem(withField('"added":2')), undefined);
  const unknown = { ...LINK, key: "odradek.extension.future" };
  assert.is(problem(planted(unknown, "1")), "this release does not know the key");
  assert.equal(alter(planted(unknown, "1"), unknown).records, []);
});

test("an unreadable mirror stays read-only, and becomes writable only in a new epoch", () => {
  const image = planted(MIRROR, "?", planted(LINK, LINK.text));
  assert.ok(isMirror(storedTopicConfigs(image, "orders")));
  assert.match(`${mirrorOf(image, "orders")?.haltReason}`, "unreadable");
  const topicId = image.topicIds.get("orders") ?? ZERO_UUID;
  const request = {
    link: "dr",
    topicId,
    settings: null,
    source: null,
    leaderEpochs: [],
    endOffsetSum: -1,
    defaults: [],
  };
  for (const action of ["detach", "delete"]) {
    const decide = () => decideAlterMirror(image, { ...request, action }, circumstances());
    refuses(decide, "POLICY_VIOLATION", MIRROR.key);
  }
  assert.match(`${alter(image, MIRROR, "{}").error}`, "value.link is missing or invalid");
  assert.is(mirrorOf(alter(image, MIRROR, MIRROR.text).image, "orders")?.link, "dr");
  const types = alter(image, MIRROR, null).records.map(({ type }) => type);
  assert.equal(types, ["ConfigRecord", "PartitionChangeRecord"]);
});

test("unreadable state starts no sweep and no link, and keeps a topic detached", () => {
  const sweep = stateSample("sweep");
  const image = planted(sweep, `${sweep.text},x`);
  assert.is(sweepLedger(image).size, 0);
  assert.equal(completedSweepRecords(image, [sweep.key]), []);
  assert.equal(linksOf(planted(LINK, '{"settings":1}')), []);
  assert.ok(detachedTopics(planted(stateSample("detachedTopic"), "?"), "dr").has("old"));
});

test("a voter of a release before 0.5.0 is reported, even without any state", () => {
  const problemOf = (features: readonly RegisteredFeature[]) =>
    unsupportedVoterProblem(withController(imageOf([]), features), nodeId(9));
  const old = { name: EXTENSIONS_FEATURE, minSupportedVersion: 0, maxSupportedVersion: 4 };
  assert.match(`${problemOf([old])}`, "Controller 9 runs a release before 0.5.0");
  assert.is(problemOf(registeredFeatures()), undefined);
  assert.is(problemOf([]), undefined, "Kafka");
});

test("a link copies and owns an infinite quota in the format of 0.4.0", () => {
  const entity = [{ entityType: "user", entityName: "u" }];
  const empty = { topic: null, halt: null, producer: null, acls: null, revokesOnly: false };
  const follow = (image: ClusterImage, value: number) => {
    const quotas = [{ entity, key: "request_percentage", value }];
    const update = { ...empty, link: "dr", sourceClusterId: "s", quotas };
    return imageOf(decideUpdateMirror(image, update, circumstances()), image);
  };
  const image = follow(planted(LINK, LINK.text), Infinity);
  assert.ok(allState(image).some(({ text }) => text.endsWith('"value":null}')));
  assert.is([...follow(image, 5).clientQuotas.values()][0]?.value, 5);
});

test("a change of the cluster's state decodes only the changed value", () => {
  const link = (image: ClusterImage) => checkedState(image, EXTENSION_STATE.link, "dr");
  const [image, other] = [planted(LINK, LINK.text), stateSample("detachedTopic")];
  assert.is(link(image), link(planted(other, other.text, image)));
  const paused = planted(LINK, LINK.text.replace('"isPaused":false', '"isPaused":true'), image);
  assert.equal([link(paused)?.isPaused, link(image)?.isPaused], [true, false]);
});

test("the listing keeps the kind and the number of entries whose names are not visible", () => {
  const samples = [
    ...STATE_SAMPLES,
    { ...MIRROR, resourceName: "orders2" },
    { ...LINK, key: "odradek.extension.future.orders" },
  ];
  const image = imageOf(
    samples.map((one) => plantedRecord(one, one.text)),
    BASE,
  );
  const list = (isVisible: boolean) =>
    listState(image, [LISTING_KEYS.all], { isVisible: () => isVisible }).flatMap(
      ({ value }) => value ?? [],
    );
  const kindIn = (json: string) => kindOf(JSON.parse(json).resource, JSON.parse(json).key)?.key;
  assert.not.match(list(true).join(), "unauthorized");
  assert.not.match(list(false).join(), /orders|\.old|key\.order|validation/);
  assert.equal([...new Set(list(false))].map(kindIn), list(true).map(kindIn));
});

test.run();

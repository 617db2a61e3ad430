// What whole nodes do beside Kafka's nodes: which requests they send, and which records they write.
// Runs in test:full.

import { Admin, Cluster, Producer, unwrap } from "@odradek/client";
import { imageRecords, METADATA_VERSIONS, topicNamed } from "@odradek/metadata";
import { brokerRecord, uuidOf } from "@odradek/metadata/testing/image_of";
import { dialAny } from "@odradek/network";
import { type ApiName, apiByName } from "@odradek/protocol/apis";
import { errorName } from "@odradek/protocol/errors";
import { AlterUserScramCredentials } from "@odradek/protocol/messages/alter_user_scram_credentials";
import { ControllerRegistration } from "@odradek/protocol/messages/controller_registration";
import { UpdateFeatures } from "@odradek/protocol/messages/update_features";
import { readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import {
  decodeMetadataRecord,
  type MetadataRecordDraft,
} from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER_PORT, hostOf } from "../controllers/properties.ts";
import {
  addressOf,
  ControlPlane,
  METADATA_DIRECTORY,
} from "../controllers/scenarios/control_plane.ts";
import { dynamic } from "../controllers/scenarios/dynamic_voters.ts";
import { KAFKA_RELEASES, limitVersions } from "./older_versions.ts";

const test = suite("a mixed cluster");

const THREE = [1, 2, 3];
const SETTINGS = { "transaction.state.log.num.partitions": 1, "offsets.topic.num.partitions": 1 };

function clientOptions({ world }: ControlPlane) {
  const transport = world.network.transport("client");
  return { transport, clock: world.clock, random: world.chance(), clientId: "client" };
}

async function run<T>(cluster: ControlPlane, work: Promise<T>): Promise<T> {
  const settled = await cluster.world.runFor(Promise.allSettled([work]), 30_000);
  const [outcome] = settled ?? [];
  if (outcome?.status === "fulfilled") return outcome.value;
  throw new Error(cluster.explain(`${outcome?.reason ?? "Timed out"}`));
}

/** Sends a request in its newest version to the active controller. */
async function send<A extends AnyApi>(
  cluster: ControlPlane,
  api: A,
  body: RequestDraft<A>,
): Promise<Response<A>> {
  const address = { host: hostOf(cluster.active ?? 1), port: CONTROLLER_PORT };
  const { peer } = await run(cluster, dialAny(address, clientOptions(cluster)));
  return await run(cluster, peer.ask(api, { version: api.versions[1], body }, { timeoutMs: 5000 }));
}

async function upgrade(cluster: ControlPlane, maxVersionLevel: number): Promise<string | null> {
  const featureUpdates = [{ feature: "metadata.version", maxVersionLevel }];
  const response = await send(cluster, UpdateFeatures, { featureUpdates });
  return response.errorCode === 0 ? null : response.errorMessage;
}

function append(cluster: ControlPlane, ...records: MetadataRecordDraft[]): Promise<unknown> {
  return run(
    cluster,
    cluster.controller().decide(() => ({ records, reply: undefined })),
  );
}

/** Commits a transaction on every partition of a new topic. */
async function transact(
  cluster: ControlPlane,
  name: string,
  brokers: readonly number[],
): Promise<void> {
  const bootstrap = brokers.map((id) => ({ host: hostOf(id), port: 9092 }));
  const client = new Cluster({ bootstrap, ...clientOptions(cluster) });
  const topic = { name, partitions: brokers.length, replicationFactor: brokers.length };
  unwrap((await run(cluster, new Admin(client).createTopics([topic]))).get(topic));
  const producer = new Producer(client, { transactionalId: "writer" });
  const write = () =>
    producer.transaction(async (transaction) => {
      for (const partition of brokers.keys())
        await transaction.send({ topic: name, partition, value: "v" });
    });
  // The second one can only begin when the markers of the first are written.
  await run(cluster, write().then(write));
  client.close();
}

for (const [release, newest] of Object.entries(KAFKA_RELEASES)) {
  test(`nodes with the versions of Kafka ${release} get no newer request`, async () => {
    const settings = { ...SETTINGS, "odradek.format.release.version": release };
    const cluster = new ControlPlane({ controllers: THREE, brokers: THREE, settings });
    const sent = limitVersions(cluster.world.network, newest);
    await cluster.start(...THREE);
    await transact(cluster, "t", THREE);
    const first = cluster.active ?? 0;
    cluster.kill(first);
    await cluster.until("another controller is active", () => cluster.active !== undefined);
    await cluster.start(first);
    await cluster.pass(1000);

    const tooNew = [...sent].filter((request) => {
      const [name, version] = request.split(" ");
      return Number(version) > (newest[name as ApiName] ?? Infinity);
    });
    assert.equal(tooNew, []);
    for (const name of ["Fetch", "Vote", "WriteTxnMarkers"] as const) {
      const highest = `${name} ${newest[name] ?? apiByName(name).versions?.[1]}`;
      assert.ok(sent.has(highest), `${highest} among ${[...sent]}`);
    }
    assert.equal(cluster.logged(/Upgrade that node/), []);

    const follower = THREE.find((id) => id !== cluster.active) ?? 0;
    const broker = { host: hostOf(follower), port: 9092 };
    const { versions } = (await run(cluster, dialAny(broker, clientOptions(cluster)))).versions;
    const advertised = (name: ApiName) => versions.get(apiByName(name).key)?.[1] ?? -1;
    for (const name of [
      "AlterPartitionReassignments",
      "UpdateFeatures",
      "UnregisterController",
    ] as const) {
      assert.is(advertised(name), newest[name] ?? apiByName(name).versions?.[1], name);
    }
    assert.is(advertised("Fetch"), 18, "an API that is not forwarded");
  });
}

for (const [what, newest, evidence] of [
  ["with", {}, /Expected broker 1 .* another node responded/],
  ["without", { ApiVersions: 4 }, /Expected broker 1 .* keeps returning NOT_LEADER_OR_FOLLOWER/],
] as const) {
  test(`nodes ${what} KIP-1242 recover from connections to the wrong node`, async () => {
    const settings = { ...SETTINGS, "min.insync.replicas": 3 };
    const cluster = new ControlPlane({ controllers: THREE, brokers: THREE, settings });
    const { network } = cluster.world;
    limitVersions(network, newest);
    await cluster.start(...THREE);
    await transact(cluster, "t", THREE);
    network.redirect = (_, { host, port }) =>
      host === hostOf(1) ? { address: { host: hostOf(3), port } } : undefined;
    network.cut(() => true);
    await cluster.pass(3000);
    network.redirect = undefined;
    await cluster.pass(10_000);
    assert.ok(cluster.logged(evidence).length > 0);
    await transact(cluster, "u", THREE);
  });
}

test("a voter that returns does not depose the leader of voters without pre-vote", async () => {
  const cluster = new ControlPlane({ controllers: THREE, brokers: [] });
  limitVersions(cluster.world.network, KAFKA_RELEASES["3.9"] ?? {});
  await cluster.start(...THREE);
  await cluster.createTopics("t");
  const { active, world } = cluster;
  const { epoch } = cluster.controller();
  const isolated = hostOf(THREE.find((id) => id !== active) ?? 0);
  world.network.unplug((owner) => owner.startsWith(isolated));
  await cluster.pass(10_000);
  assert.is(cluster.controller().epoch, epoch);
  world.network.unplug(() => false);
  await cluster.pass(5000);
  await cluster.createTopics("u");
  assert.equal([cluster.active, cluster.controller().epoch], [active, epoch]);
});

/** From Kafka's MetadataVersion: the level of each record version that is not the first of all. */
const RECORD_LEVELS: Readonly<Record<string, number>> = {
  "RegisterBrokerRecord 2": 8,
  "UserScramCredentialRecord 0": 11,
  "RegisterControllerRecord 0": 15,
  "RegisterBrokerRecord 3": 17,
  "BrokerRegistrationChangeRecord 2": 17,
  "PartitionRecord 1": 17,
  "PartitionChangeRecord 1": 17,
  "PartitionRecord 2": 23,
  "PartitionChangeRecord 2": 23,
  "ClearElrRecord 0": 23,
  "RegisterBrokerRecord 4": 30,
  "BrokerRegistrationChangeRecord 3": 30,
};

/** The types and versions in a node's metadata log, as `TopicRecord 0`. */
async function loggedRecords(cluster: ControlPlane, id: number): Promise<Set<string>> {
  const path = `${METADATA_DIRECTORY}/00000000000000000000.log`;
  const bytes = await run(cluster, cluster.machine(id).disk.mount().readWhole(path));
  const batches = [...readBatches(bytes ?? new Uint8Array())].filter((one) => !one.isControl);
  const values = batches.flatMap((batch) =>
    [...readRecords(batch)].map(({ value }) => value as Uint8Array),
  );
  // A record begins with three varints: the frame version, the type and its version.
  return new Set(values.map((value) => `${decodeMetadataRecord(value).type} ${value[2]}`));
}

function single(level: number): Promise<ControlPlane> {
  const settings = { ...SETTINGS, "odradek.format.release.version": METADATA_VERSIONS.get(level) };
  return ControlPlane.started({ controllers: [1], brokers: [1], settings });
}

test("each metadata.version gets only its own records", async () => {
  const bytes = Uint8Array.of(1);
  const upsertions = [
    { name: "a", mechanism: 1, iterations: 4096, salt: bytes, saltedPassword: bytes },
  ];
  // Each level that adds a record, and the one below it.
  for (const level of new Set(Object.values(RECORD_LEVELS).flatMap((one) => [one - 1, one]))) {
    const cluster = await single(level);
    await transact(cluster, "t", [1]);
    const { results } = await send(cluster, AlterUserScramCredentials, {
      deletions: [],
      upsertions,
    });
    assert.is(errorName(results[0]?.errorCode ?? -1), level < 11 ? "UNSUPPORTED_VERSION" : "NONE");
    cluster.kill(1);
    await cluster.start(1);
    const logged = await loggedRecords(cluster, 1);
    assert.equal(
      [...logged].filter((one) => (RECORD_LEVELS[one] ?? 0) > level),
      [],
      `at ${level}`,
    );
    assert.is(logged.has("RegisterControllerRecord 0"), level >= 15, `at ${level}`);
    assert.ok([...logged].some((one) => one.startsWith("PartitionChangeRecord")));
  }
});

test("controllers register once the metadata.version is raised to 3.7-IV0", async () => {
  const settings = { "odradek.format.release.version": "3.6" };
  const cluster = await ControlPlane.started({ controllers: THREE, brokers: [], settings });
  await cluster.pass(2000);
  assert.equal(
    [cluster.controller().image.controllers.size, cluster.logged(/Cannot register/)],
    [0, []],
  );
  assert.is(await upgrade(cluster, 15), null);
  await cluster.until(
    "all are registered",
    () => cluster.controller().image.controllers.size === 3,
  );
  // Older builds wrote registrations at every level.
  const image = { ...cluster.controller().image, features: new Map([["metadata.version", 14]]) };
  assert.equal(
    [...imageRecords(image)].map(({ type }) => type),
    ["FeatureLevelRecord"],
  );
});

test("no feature is raised above what a Kafka controller has registered", async () => {
  const cluster = await single(25);
  const features = [{ name: "metadata.version", minSupportedVersion: 7, maxSupportedVersion: 25 }];
  const incarnationId = uuidOf(2);
  const registration = { controllerId: 2, incarnationId, zkMigrationReady: false, listeners: [] };
  assert.is(
    (await send(cluster, ControllerRegistration, { ...registration, features })).errorCode,
    0,
  );
  assert.match(`${await upgrade(cluster, 30)}`, "Controller 2 only supports versions 7-25");
});

test("no feature is raised while a voter has never registered", async () => {
  const cluster = new ControlPlane({ controllers: THREE, brokers: [] });
  await cluster.start(1, 2);
  await cluster.until(
    "both are registered",
    () => cluster.controller().image.controllers.size === 2,
  );
  assert.match(`${await upgrade(cluster, 33)}`, "Controller 3 has not registered");
});

/** Restarts node 1 on the metadata with these records, and returns why it exits. */
async function failureAfter(cluster: ControlPlane, record: MetadataRecordDraft): Promise<string> {
  await append(cluster, record);
  cluster.kill(1);
  cluster.powerOn(1);
  await cluster.until("the node exits", () => cluster.deaths.has(1));
  return `${cluster.deaths.get(1)?.message}`;
}

test("a broker with a replica of a tiered topic does not start", async () => {
  const cluster = await single(30);
  await cluster.createTopics("t");
  const config = {
    resourceType: 2,
    resourceName: "t",
    name: "remote.storage.enable",
    value: "true",
  };
  assert.match(
    await failureAfter(cluster, { type: "ConfigRecord", ...config }),
    /Cannot start broker 1: .*\(t-0\)/,
  );
});

test("a controller does not run with a finalized feature that it lacks", async () => {
  const cluster = await ControlPlane.started({ controllers: [1], brokers: [] });
  const record = { type: "FeatureLevelRecord", name: "share.version", featureLevel: 9 } as const;
  assert.match(await failureAfter(cluster, record), "has finalized share.version=9");
});

test("a broker warns at startup of the topic configs that it ignores", async () => {
  const cluster = await single(21);
  await cluster.createTopics("t", "u");
  const config = {
    type: "ConfigRecord",
    resourceType: 2,
    name: "segment.bytes",
    value: "1000",
  } as const;
  await append(cluster, { ...config, resourceName: "t" }, { ...config, resourceName: "u" });
  cluster.kill(1);
  await cluster.start(1);
  assert.is(cluster.logged(/Ignoring segment.bytes of topic [tu] and 1 more/).length, 1);
});

test("internal topics grow only when no broker runs Kafka", async () => {
  const cluster = new ControlPlane({ controllers: [1], brokers: [1, 2], settings: SETTINGS });
  await cluster.start(1);
  await transact(cluster, "t", [1]);
  await append(cluster, brokerRecord({ id: 7, epoch: 1, isKafka: true, isFenced: true }));
  await cluster.start(2);
  const replicas = (): number | undefined =>
    topicNamed(cluster.controller().image, "__transaction_state")?.partitions[0]?.replicas.length;
  await cluster.pass(5000);
  assert.is(replicas(), 1);
  await append(cluster, { type: "UnregisterBrokerRecord", brokerId: 7, brokerEpoch: 1n });
  await cluster.until("the topic has grown", () => replicas() === 2);
});

test("controller.quorum.voters must name the voters in the log", async () => {
  const cluster = await ControlPlane.started(dynamic([1, 2], []));
  await cluster.createTopics("one");
  cluster.kill(1, 2);
  const list = (...ids: number[]) => ({
    "controller.quorum.voters": ids.map((id) => `${id}@${addressOf(id)}`).join(),
    "controller.quorum.bootstrap.servers": undefined,
    "controller.quorum.auto.join.enable": undefined,
  });
  cluster.overrides.set(1, list(1));
  cluster.powerOn(1);
  await cluster.until("it exits", () => cluster.deaths.has(1));
  assert.match(cluster.deaths.get(1)?.message ?? "", /lists 1, but .* the voters 1,2/);
  cluster.overrides.set(1, list(1, 2));
  await cluster.start(1, 2);
  assert.is(cluster.logged(/Replace controller.quorum.voters with/).length, 1);
  await cluster.createTopics("two");
  assert.equal(cluster.topicsOf(1), ["one", "two"]);
});

test.run();

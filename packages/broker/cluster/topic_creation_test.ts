// Topics that are made because somebody asks for them, as those who ask see it.

import { type NodeId, randomUuid, seededRandom, sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { ClusterImage } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll, ANONYMOUS } from "@odradek/network";
import { errorName, type ErrorName, errors } from "@odradek/protocol/errors";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ControllerLink, ForwardedFor } from "./controller_link.ts";
import { findCoordinatorEndpoint } from "../requests/find_coordinator.ts";
import { metadataEndpoint } from "../requests/metadata.ts";
import { clusterImage, type TopicDraft } from "../testing/images.ts";
import { answerOf } from "../testing/requests.ts";
import { TopicCreation } from "./topic_creation.ts";

const test = suite("TopicCreation");

const NOBODY = { principal: ANONYMOUS, clientAddress: "", clientId: null };

interface Draft {
  readonly error?: ErrorName;
  readonly message?: string;
  /** The controller never answers. */
  readonly isSilent?: boolean;
  /** What it has made is known here so much later. */
  readonly lateMs?: number;
  readonly settings?: Parameters<typeof configOf>[0];
}

function bench({ error = "NONE", message, isSilent, lateMs = 0, settings = {} }: Draft = {}) {
  const clock = new SimulatedClock();
  const random = seededRandom(1);
  const [topics, created, lines] = [[] as TopicDraft[], [] as string[], [] as string[]];
  const requested: object[] = [];
  let image: ClusterImage = clusterImage();
  let next = Promise.withResolvers<undefined>();
  const know = (name: string): void => {
    topics.push({ name, id: randomUuid(random) });
    image = clusterImage({ topics });
    next.resolve(undefined);
    next = Promise.withResolvers();
  };
  const forward = async (
    _: unknown,
    { body }: { body: { topics: { name: string }[] } },
    { signal }: ForwardedFor,
  ) => {
    const name = body.topics[0]?.name ?? "";
    created.push(name);
    requested.push(...body.topics);
    if (isSilent) return await new Promise(() => undefined);
    if (signal !== undefined) await sleep(clock, lateMs, signal);
    if (error === "NONE") clock.schedule(lateMs, () => know(name));
    return { topics: [{ errorCode: errors[error].code, errorMessage: message ?? null }] };
  };
  const metadata = {
    get image() {
      return image;
    },
    next: () => next.promise,
  };
  const askApart = (api: unknown, _: number, body: never) => forward(api, { body }, NOBODY);
  const controller = { forward, askApart } as unknown as ControllerLink;
  const config = configOf(settings);
  const logger = { warn: (line: string) => void lines.push(line) } as never;
  const creation = new TopicCreation({
    controller, config: () => config, metadata, clock, logger,
  });
  const services = {
    image: () => image, hooks: allowAll, config, clusterId: "c", random, creation, clock,
    nodeId: 1 as NodeId, logger,
  };
  const settled = async <T>(promise: Promise<T>, ms = 10_000): Promise<T> => {
    void clock.runUntil(clock.monotonic() + ms);
    return await promise;
  };
  const ask = async (name: string, allowAutoTopicCreation = true) => {
    const body = { topics: [{ name }], allowAutoTopicCreation };
    const asking = answerOf(Metadata, metadataEndpoint(services), { version: 6, body });
    const [topic] = (await settled(asking)).topics;
    return [errorName(topic?.errorCode ?? 0), topic?.partitions.length];
  };
  return { services, created, requested, lines, clock, settled, ask };
}

test("Metadata tells of a topic that it has made in its first answer", async () => {
  for (const lateMs of [0, 300]) {
    const { ask, created } = bench({ lateMs });
    assert.equal(await ask("letters"), ["NONE", 1]);
    assert.equal(await ask("letters"), ["NONE", 1]);
    assert.equal(created, ["letters"]);
  }
});

test("one Metadata request creates at most 1,000 topics, and the client retries", async () => {
  const { services, created, settled } = bench({ error: "POLICY_VIOLATION" });
  const topics = Array.from({ length: 1001 }, (_, i) => ({ name: `t${i}` }));
  const request = { version: 6, body: { topics, allowAutoTopicCreation: true } };
  const response = await settled(answerOf(Metadata, metadataEndpoint(services), request));
  assert.is(created.length, 1000);
  assert.is(errorName(response.topics[1000]?.errorCode ?? 0), "LEADER_NOT_AVAILABLE");
});

test("a topic is made though whoever asked for it first has gone", async () => {
  const { services, created, lines, clock, ask } = bench({ lateMs: 300 });
  const leaving = new AbortController();
  const body = { topics: [{ name: "letters" }], allowAutoTopicCreation: true };
  const asking = { version: 6, body, signal: leaving.signal };
  void answerOf(Metadata, metadataEndpoint(services), asking);
  clock.schedule(100, () => leaving.abort());
  assert.equal(await ask("letters"), ["NONE", 1]);
  assert.equal([created, lines], [["letters"], []]);
});

test("Metadata makes no topic that is not wanted, or cannot be", async () => {
  const { ask, created } = bench();
  assert.equal(await ask("letters", false), ["UNKNOWN_TOPIC_OR_PARTITION", 0]);
  assert.equal(await ask("a b"), ["INVALID_TOPIC_EXCEPTION", 0]);
  const off = bench({ settings: { "auto.create.topics.enable": "false" } });
  assert.equal(await off.ask("letters"), ["UNKNOWN_TOPIC_OR_PARTITION", 0]);
  assert.equal([...created, ...off.created], []);
});

const REFUSED: readonly (readonly [Draft, ErrorName])[] = [
  [{ isSilent: true }, "LEADER_NOT_AVAILABLE"],
  [{ lateMs: 5000 }, "LEADER_NOT_AVAILABLE"],
  [{ error: "INVALID_REPLICATION_FACTOR" }, "LEADER_NOT_AVAILABLE"],
  [{ error: "INVALID_TOPIC_EXCEPTION" }, "INVALID_TOPIC_EXCEPTION"],
  [{ error: "POLICY_VIOLATION" }, "UNKNOWN_TOPIC_OR_PARTITION"],
];

for (const [draft, told] of REFUSED) {
  test(`Metadata tells ${told} of a topic with ${JSON.stringify(draft)}`, async () => {
    const { ask, clock } = bench(draft);
    const sinceMs = clock.monotonic();
    assert.equal(await ask("letters"), [told, 0]);
    assert.ok(clock.monotonic() - sinceMs <= 10_000);
  });
}

test("TopicCreation says why it fails, once in a minute for each topic", async () => {
  const message = "Only 1 broker(s) are registered.";
  const { ask, lines, clock } = bench({ error: "INVALID_REPLICATION_FACTOR", message });
  for (let i = 0; i < 5; i++) await ask("letters");
  assert.equal(lines, [
    `Auto topic creation failed for letters: ${message} ` +
    "Start more brokers, or set default.replication.factor to the number of brokers",
  ]);
  await ask("poems");
  assert.is(lines.length, 2);
  await clock.runUntil(clock.monotonic() + 60_000);
  await ask("letters");
  assert.is(lines.length, 3);
});

test("TopicCreation is not made to write a line for each of very many names", async () => {
  const { ask, lines } = bench({ error: "POLICY_VIOLATION" });
  for (let i = 0; i < 150; i++) await ask(`t${i}`);
  assert.is(lines.length, 100);
});

test("FindCoordinator answers when its topic is there, or says why it is not", async () => {
  const find = async (draft: Draft) => {
    const { services, settled } = bench(draft);
    const body = { keyType: 0, coordinatorKeys: ["readers"] };
    const endpoint = findCoordinatorEndpoint(services);
    const asking = answerOf(FindCoordinator, endpoint, { version: 4, body });
    const [found] = (await settled(asking)).coordinators ?? [];
    return [errorName(found?.errorCode ?? 0), found?.nodeId, found?.errorMessage];
  };
  assert.equal(await find({}), ["NONE", 1, ""]);
  const { services, settled } = bench();
  const asking = { version: 3, body: { keyType: 0, key: "readers" } };
  const old = await settled(answerOf(FindCoordinator, findCoordinatorEndpoint(services), asking));
  assert.is(old.errorMessage, "NONE");
  const message = new Refusal("INVALID_REPLICATION_FACTOR").message;
  assert.equal(await find({ error: "INVALID_REPLICATION_FACTOR" }), [
    "COORDINATOR_NOT_AVAILABLE", -1, `__consumer_offsets does not exist yet: ${message}`,
  ]);
});

test("TopicCreation sends the defaults that are set on the broker, and -1 for others", async () => {
  const cases = [
    [{}, -1, -1],
    [{ "num.partitions": "1" }, 1, -1],
    [{ "num.partitions": "5", "default.replication.factor": "2" }, 5, 2],
  ] as const;
  for (const [settings, numPartitions, replicationFactor] of cases) {
    const { ask, services, requested } = bench({ settings });
    await Promise.all([services.creation.ensure("dead"), ask("letters")]);
    const shape = { numPartitions, replicationFactor, assignments: [], configs: [] };
    assert.equal(requested, [{ name: "dead", ...shape }, { name: "letters", ...shape }]);
  }
});

test.run();

// How internal topics come by three replicas.

import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  type BrokerSketch,
  clusterImage,
  type PartitionSketch,
  testUuid,
} from "../../testing/images.ts";
import {
  internalTopic,
  newInternalTopic,
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
} from "./definitions.ts";
import { nextStep, type Step } from "./next_step.ts";

const test = suite("internal topics");

interface Draft {
  readonly name?: string;
  readonly brokers: readonly BrokerSketch[];
  readonly partitions: readonly PartitionSketch[];
  readonly texts?: Parameters<typeof configOf>[0];
  readonly configs?: Readonly<Record<string, string>>;
}

function stepOf(draft: Draft): Step {
  const { name = OFFSETS_TOPIC.name, brokers, partitions, texts = {}, configs = {} } = draft;
  const id = testUuid(1);
  const image = clusterImage({ brokers, topics: [{ id, name, partitions, configs }] });
  const definition = internalTopic(name);
  const topic = image.topics.get(id);
  assert.ok(definition !== undefined && topic !== undefined);
  return nextStep(definition, topic, { image, config: configOf(texts) });
}

const ids = (...all: number[]): BrokerSketch[] => all.map((id) => ({ id }));

function replicasOf(step: Step): (readonly number[] | null)[] {
  return step.kind === "replicas" ? step.partitions.map(({ replicas }) => replicas) : [];
}

test("nextStep asks for as many replicas as there are brokers, up to three", () => {
  const partitions = [{ replicas: [1] }, { replicas: [1] }, { replicas: [1] }];
  assert.equal(stepOf({ brokers: ids(1), partitions }), { kind: "none" });
  assert.equal(replicasOf(stepOf({ brokers: ids(1, 2), partitions })), [[2, 1], [1, 2], [1, 2]]);
  const grown = replicasOf(stepOf({ brokers: ids(1, 2, 3, 4), partitions }));
  assert.ok(grown.every((replicas) => new Set(replicas).size === 3));
  const leaders = grown.map((replicas) => replicas?.[0]);
  assert.is(new Set(leaders).size, 3, "each broker leads its share");
  assert.equal(stepOf({ brokers: ids(1, 2, 3, 4), partitions: [{ replicas: [4, 1, 3] }] }), {
    kind: "none",
  });
});

test("nextStep spreads replicas over racks", () => {
  const brokers = [
    { id: 1, rack: "a" },
    { id: 2, rack: "a" },
    { id: 3, rack: "b" },
    { id: 4, rack: "c" },
    { id: 5, rack: "a" },
  ];
  const [replicas] = replicasOf(stepOf({ brokers, partitions: [{ replicas: [1] }] }));
  assert.equal([...replicas ?? []].sort(), [1, 3, 4]);
});

test("nextStep leaves a number alone that somebody has set, and brokers that do not live", () => {
  const partitions = [{ replicas: [1] }];
  const texts = { "offsets.topic.replication.factor": "1" };
  assert.equal(stepOf({ brokers: ids(1, 2, 3), partitions, texts }), { kind: "none" });
  const away = [{ id: 2, isFenced: true }, { id: 3, isInControlledShutdown: true }];
  assert.equal(stepOf({ brokers: [{ id: 1 }, ...away], partitions }), { kind: "none" });
});

test("nextStep has some partitions copied at a time", () => {
  const partitions = Array.from({ length: 50 }, (): PartitionSketch => ({ replicas: [1] }));
  assert.is(replicasOf(stepOf({ brokers: ids(1, 2), partitions })).length, 10);
  const moving = { replicas: [1, 2], isr: [1], adding: [2] };
  const some = partitions.map((one, i) => i < 7 ? moving : one);
  assert.is(replicasOf(stepOf({ brokers: ids(1, 2), partitions: some })).length, 3);
  const most = partitions.map((one, i) => i < 10 ? moving : one);
  assert.equal(stepOf({ brokers: ids(1, 2), partitions: most }), { kind: "wait" });
});

test("nextStep calls off what waits for a broker that is gone, where another one is there", () => {
  const partitions = [{ replicas: [1, 2], isr: [1], adding: [2] }];
  const gone = { id: 2, isFenced: true };
  assert.equal(replicasOf(stepOf({ brokers: [{ id: 1 }, gone, { id: 3 }], partitions })), [null]);
  assert.equal(stepOf({ brokers: [{ id: 1 }, gone], partitions }).kind, "none");
});

test("nextStep raises the minimum of transactions when three replicas are in sync", () => {
  const whole = {
    name: TRANSACTIONS_TOPIC.name,
    brokers: ids(1, 2, 3),
    partitions: [{ replicas: [1, 2, 3] }],
    configs: { "min.insync.replicas": "1" },
  };
  assert.equal(stepOf(whole), { kind: "minimum", inSyncMin: 2 });
  const partitions = [{ replicas: [1, 2, 3], isr: [1, 2] }];
  assert.equal(stepOf({ ...whole, partitions }), { kind: "wait" });
  const texts = { "transaction.state.log.min.isr": "1" };
  assert.equal(stepOf({ ...whole, texts }), { kind: "none" });
  assert.equal(stepOf({ ...whole, configs: { "min.insync.replicas": "2" } }), { kind: "none" });
});

test("newInternalTopic takes what is set literally, else what there is", () => {
  const made = (count: number, texts: Parameters<typeof configOf>[0] = {}) => {
    const image = clusterImage({ brokers: ids(...Array.from({ length: count }, (_, i) => i + 1)) });
    const definition = internalTopic(TRANSACTIONS_TOPIC.name);
    assert.ok(definition !== undefined);
    const topic = newInternalTopic(definition, { image, config: configOf(texts) });
    return [topic.replicationFactor, topic.settings.get("min.insync.replicas")];
  };
  assert.equal(made(1), [1, "1"]);
  assert.equal(made(2), [2, "1"]);
  assert.equal(made(5), [3, "2"]);
  const texts = { "transaction.state.log.replication.factor": "3" };
  assert.equal(made(1, texts), [3, "2"]);
});

test.run();

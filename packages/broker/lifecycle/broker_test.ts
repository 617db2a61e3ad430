// A broker's start against a scripted controller.

import { nodeId, seededRandom } from "@odradek/base";
import { brokerRecord, uuidOf } from "@odradek/metadata/testing/image_of";
import { buildBatch } from "@odradek/protocol/records/builder";
import {
  encodeMetadataRecord,
  type MetadataRecordDraft,
} from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { simulatedWorld } from "../testing/world.ts";
import { Broker, type BrokerOptions } from "./broker.ts";

const test = suite("Broker");

const EPOCH = 101n;
const VERSIONS: Record<string, number> = { RegisterBrokerRecord: 3, PartitionRecord: 2 };
const FENCE = { type: "FenceBrokerRecord", id: 1, epoch: EPOCH } as const;
const UNFENCE = { type: "UnfenceBrokerRecord", id: 1, epoch: EPOCH } as const;

/** The controller accepts every heartbeat. The test decides when the metadata arrives. */
function bench() {
  const { clock, context } = simulatedWorld();
  const state = { endOffset: 0, appliedMax: Infinity, requests: 0, warnings: [] as string[] };
  const heartbeat = { offset: -1n };
  const ask = (_api: unknown, _version: number, { currentMetadataOffset = -1n }) => {
    state.requests++;
    heartbeat.offset = currentMetadataOffset;
    return Promise.resolve({ errorCode: 0, brokerEpoch: EPOCH, isFenced: heartbeat.offset < 0n });
  };
  const options = {
    ...context,
    nodeId: nodeId(1),
    incarnationId: uuidOf(1),
    reactors: [],
    directories: [],
    random: seededRandom(1),
    controller: { ask },
    previousBrokerEpoch: -1,
    heartbeatMs: 2000,
    sessionMs: 9000,
    directoryFailureMs: 30_000,
    checkpointMs: 60_000,
    appliedEndOffset: () => Math.min(state.endOffset, state.appliedMax),
    registered: () => commit(brokerRecord({ id: 1, isFenced: true })),
    cordoned: () => [],
    standstill: () => undefined,
    logger: {
      warn: (...parts: unknown[]) => state.warnings.push(String(parts.at(-1))),
      info: () => undefined,
      debug: () => undefined,
    },
  };
  const broker = new Broker(options as unknown as BrokerOptions);
  function commit(...records: MetadataRecordDraft[]): void {
    const values = records.map((record) => ({
      value: encodeMetadataRecord(record, VERSIONS[record.type] ?? 0),
    }));
    const batch = buildBatch(values, { baseOffset: state.endOffset });
    state.endOffset += records.length;
    broker.follow(batch, state.endOffset);
  }
  const wait = (ms: number) => clock.runUntil(clock.monotonic() + ms);
  return { broker, state, commit, wait, heartbeat };
}

test("a starting broker sends no heartbeats while its metadata is late", async () => {
  const { broker, state, commit, wait } = bench();
  void broker.start();
  await wait(10_000);
  assert.equal([state.requests, broker.isServing], [2, false]);
  commit(UNFENCE);
  await wait(10);
  assert.equal([state.requests, broker.isServing, state.warnings], [2, true, []]);
});

test("a broker that is fenced again during its start completes it", async () => {
  const { broker, state, commit, wait } = bench();
  void broker.start();
  for (const requests of [3, 4]) {
    await wait(10_000);
    commit(UNFENCE, FENCE);
    await wait(1000);
    assert.equal([state.requests, broker.isServing], [requests, false]);
  }
  commit(UNFENCE);
  await wait(10);
  assert.ok(broker.isServing);
  assert.match(state.warnings.join(), "Broker 1 was fenced during its start");
});

test("a broker that needs more than a session to apply its unfencing starts", async () => {
  const { broker, state, commit, wait } = bench();
  void broker.start();
  await wait(10);
  state.appliedMax = state.endOffset;
  commit(UNFENCE);
  await wait(10_000);
  commit(FENCE);
  await wait(1000);
  assert.not.ok(broker.isServing);
  state.appliedMax = state.endOffset;
  await wait(10);
  assert.ok(broker.isServing);
});

test.run();

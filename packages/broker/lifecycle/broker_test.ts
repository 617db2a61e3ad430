// A broker's start against a scripted controller.

import { Fault, nodeId, seededRandom } from "@odradek/base";
import { markedIncarnation, readCheckpoints } from "@odradek/log/directories/mod";
import {
  brokerRecord,
  type PartitionDraft,
  topicRecords,
  uuidOf,
} from "@odradek/metadata/testing/image_of";
import { buildBatch } from "@odradek/protocol/records/builder";
import {
  encodeMetadataRecord,
  type MetadataRecordDraft,
} from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { directoryState } from "../directories/log_directories.ts";
import { simulatedWorld } from "../testing/world.ts";
import { Broker, type BrokerOptions } from "./broker.ts";

const test = suite("Broker");

const EPOCH = 101n;
const VERSIONS: Record<string, number> = { RegisterBrokerRecord: 3, PartitionRecord: 2 };
const FENCE = { type: "FenceBrokerRecord", id: 1, epoch: EPOCH } as const;
const UNFENCE = { type: "UnfenceBrokerRecord", id: 1, epoch: EPOCH } as const;

/** The controller accepts every heartbeat. The test decides when the metadata arrives. */
function bench(overrides = {}, { clock, context } = simulatedWorld()) {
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
    ...overrides,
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

interface LastRun {
  readonly wasClean?: boolean;
  readonly previousBrokerEpoch?: number;
}

/** Starts a killed broker with one partition. The test ends the sync of its volume. */
async function startAfterKill(partition: PartitionDraft, lastRun: LastRun = {}) {
  const world = simulatedWorld();
  const { files } = world.context;
  const settle = <T>(promise: Promise<T>) => world.clock.runFor(promise);
  await settle(files.makeDirectory("/data"));
  const checkpoints = await settle(readCheckpoints(files, "/data"));
  const { wasClean = false, previousBrokerEpoch = 7 } = lastRun;
  const found = { path: "/data", id: uuidOf(1001), wasClean, hasAllWrites: true, checkpoints };
  const sync = Promise.withResolvers<void>();
  const synced: string[] = [];
  const syncVolume = (path: string) => {
    synced.push(path);
    return sync.promise;
  };
  Object.assign(files, { syncVolume });
  const directories = [{ ...found, ...directoryState(new Set()) }];
  const started = bench({ directories, previousBrokerEpoch }, world);
  started.commit(...topicRecords("t", 1, [partition]));
  const outcome = started.broker.start().catch((error) => error);
  await started.wait(70_000);
  const markedEpoch = () => settle(markedIncarnation(files, "/data"));
  /** Stops the broker, and returns what the next start finds. */
  async function stop() {
    await settle(started.broker.stop());
    const names = ((await settle(files.list("/data"))) ?? []).map(({ name }) => name);
    return { isClean: names.includes(".kafka_cleanshutdown"), epoch: await markedEpoch() };
  }
  return { ...started, files, sync, synced, outcome, stop, markedEpoch };
}

const ELIGIBLE = { replicas: [1, 2], isr: [], eligibleLeaderReplicas: [1] };

test("a killed broker that may be elected stays fenced until its volume is synced", async () => {
  for (const partition of [ELIGIBLE, { replicas: [1, 2], isr: [1], leader: -1 }]) {
    const { heartbeat, sync, synced, wait, stop } = await startAfterKill(partition);
    assert.equal([synced, heartbeat.offset], [["/data"], -1n]);
    sync.resolve();
    await wait(100);
    assert.is(heartbeat.offset, 2n);
    assert.is((await stop()).isClean, true);
  }
});

test("a broker syncs no volume unless an election relies on a killed replica", async () => {
  const cases: [PartitionDraft, LastRun?][] = [
    [{ replicas: [1, 2], isr: [2] }],
    [{ replicas: [1], isr: [], eligibleLeaderReplicas: [1] }],
    [ELIGIBLE, { wasClean: true }],
    [ELIGIBLE, { previousBrokerEpoch: -1 }],
    [ELIGIBLE, { previousBrokerEpoch: 0 }],
  ];
  for (const [partition, lastRun] of cases) {
    const { heartbeat, synced } = await startAfterKill(partition, lastRun);
    assert.equal([synced, heartbeat.offset], [[], 2n]);
  }
});

test("a failed write fails the start, and makes the next registration unclean", async () => {
  const { heartbeat, sync, outcome, wait, stop } = await startAfterKill(ELIGIBLE);
  sync.reject(new Fault("disk", "EIO"));
  await wait(100);
  assert.match((await outcome).message, /Cannot verify log directory "\/data" \(EIO\)/);
  // With -1, the next start would not withhold logs that end below their high watermark.
  assert.equal([heartbeat.offset, await stop()], [-1n, { isClean: false, epoch: 0 }]);
});

test("a kill during the sync of the volume leaves the broker eligible", async () => {
  const { markedEpoch } = await startAfterKill(ELIGIBLE);
  assert.is(await markedEpoch(), Number(EPOCH));
});

test("a failed sync does not restore the marks that a disk failure revoked", async () => {
  const { broker, sync, wait, markedEpoch } = await startAfterKill(ELIGIBLE);
  broker.diskFailed();
  sync.reject(new Fault("disk", "EIO"));
  await wait(100);
  assert.is(await markedEpoch(), -1);
});

test("a failed sync revokes the marks that it cannot open again", async () => {
  const { files, sync, wait, markedEpoch } = await startAfterKill(ELIGIBLE);
  files.open = () => Promise.reject(new Fault("disk", "EIO"));
  sync.reject(new Fault("disk", "EIO"));
  await wait(100);
  assert.is(await markedEpoch(), -1);
});

test("a long sync of a volume is logged until it ends", async () => {
  const { state, sync, wait } = await startAfterKill(ELIGIBLE);
  sync.resolve();
  await wait(60_000);
  assert.is(state.warnings.filter((line) => line.startsWith("Still syncing")).length, 2);
});

test.run();

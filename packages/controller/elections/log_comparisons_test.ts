// Elections by comparison of logs, from the registrations that precede them to their records.

import { NO_NODE, nodeId, sleep } from "@odradek/base";
import { runSteps } from "@odradek/base/steps";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { type ClusterImage, LOST_DIRECTORY, type PartitionImage } from "@odradek/metadata";
import { FLUSHING_FEATURE } from "@odradek/metadata/elections/flushing";
import { LOG_REPORTS_FEATURE } from "@odradek/metadata/elections/reporting";
import { brokerRecord, imageOf, topicRecords, uuidOf } from "@odradek/metadata/testing/image_of";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Decide, inSteps } from "../decide/decision.ts";
import { decideFenceBrokers } from "../decide/fence_broker.ts";
import { CLUSTER_ID, circumstances } from "../testing/circumstances.ts";
import {
  decideAssignReplicasToDirs,
  decideBrokerHeartbeat,
  decideRegisterBroker,
  decideUncleanElections,
  decideUnregisterBroker,
} from "../testing/decisions.ts";
import { KEEPS_ELIGIBLE, topicSetting } from "../testing/eligible.ts";
import { LogComparisons } from "./log_comparisons.ts";

const test = suite("LogComparisons");

const TOPIC_ID = uuidOf(1);
const SESSION_MS = 9000;
const FEATURES = [
  { name: "metadata.version", minSupportedVersion: 7, maxSupportedVersion: 30 },
  { name: "eligible.leader.replicas.version", minSupportedVersion: 0, maxSupportedVersion: 1 },
  LOG_REPORTS_FEATURE,
];

interface LogDraft {
  readonly start?: number;
  readonly applied?: number;
  readonly end: number;
  readonly committed?: number;
  /** Epoch and start offset. Default: epoch 0 from offset 0. */
  readonly epochs?: readonly (readonly [number, number])[];
  readonly leaderEpoch?: number;
  readonly isIncomplete?: boolean;
  readonly mayReturn?: boolean;
}

type Logs = Readonly<Record<number, LogDraft>>;

/** Brokers 1 to 3 with one partition, which broker 3 leads. */
class Bench {
  readonly clock = new SimulatedClock();
  readonly warnings: string[] = [];
  /** The start offsets in the responses, with the broker that has received them. */
  readonly starts: [number, bigint[]][] = [];
  image: ClusterImage;
  comparisons = this.newController();
  #nextOffset = 1000;
  readonly #isFlushing: boolean;

  constructor({
    isFlushing = false,
    inSyncMin = 2,
    replicas = [1, 2, 3],
    hasElr = true,
    allowsUnclean = false,
  } = {}) {
    this.#isFlushing = isFlushing;
    const flushing = isFlushing ? { [FLUSHING_FEATURE.name]: 1 } : {};
    const features = { ...flushing, [LOG_REPORTS_FEATURE.name]: 1 };
    this.image = imageOf([
      ...KEEPS_ELIGIBLE.slice(0, hasElr ? undefined : -1),
      ...[1, 2, 3].map((id) => brokerRecord({ id, features })),
      ...topicRecords("t", 1, [{ replicas, leader: 3 }]),
      topicSetting("t", "min.insync.replicas", `${inSyncMin}`),
      topicSetting("t", "unclean.leader.election.enable", `${allowsUnclean}`),
    ]);
  }

  get partition(): PartitionImage {
    return this.image.topics.get(TOPIC_ID)?.partitions[0] as PartitionImage;
  }

  newController(): LogComparisons {
    const decide = async <Reply>(decision: Decide<Reply>): Promise<Reply> =>
      this.apply(runSteps(inSteps(decision(this.image, circumstances()))));
    const logger = {
      info: () => undefined,
      warn: (line: unknown) => this.warnings.push(`${line}`),
    };
    return new LogComparisons({ controller: { decide }, clock: this.clock, logger });
  }

  apply<Reply>(decision: { records: readonly MetadataRecordDraft[]; reply: Reply }): Reply {
    this.image = imageOf(decision.records, this.image);
    this.#nextOffset += decision.records.length;
    return decision.reply;
  }

  #key(id: number) {
    return { brokerId: id, brokerEpoch: BigInt(this.image.brokers.get(nodeId(id))?.epoch ?? -1) };
  }

  fence(...ids: number[]): void {
    const keys = ids.map((id) => ({ id: nodeId(id), epoch: Number(this.#key(id).brokerEpoch) }));
    this.apply(runSteps(decideFenceBrokers(this.image, keys, circumstances())));
  }

  /** Fences the brokers in turn. With the defaults, 2 and 3 are then eligible. */
  crash(): this {
    for (const id of [1, 2, 3]) this.fence(id);
    return this;
  }

  start(id: number, { isFlushing = this.#isFlushing, previousBrokerEpoch = -1n } = {}): void {
    const nextOffset = this.#nextOffset;
    const sessions = { isAlive: () => false, isOver: () => true, isMissed: () => false };
    const given = { ...circumstances({ nextOffset }), sessions };
    const registration = {
      brokerId: id,
      clusterId: CLUSTER_ID,
      incarnationId: uuidOf(nextOffset + 5000),
      listeners: [],
      features: isFlushing ? [...FEATURES, FLUSHING_FEATURE] : FEATURES,
      rack: null,
      isMigratingZkBroker: false,
      logDirs: [uuidOf(1000 + id)],
      previousBrokerEpoch,
    };
    this.apply(decideRegisterBroker(this.image, registration, given));
    const wishes = { wantFence: false, wantShutDown: false };
    const state = { currentMetadataOffset: 1n << 40n, offlineLogDirs: [], cordonedLogDirs: null };
    this.apply(decideBrokerHeartbeat(this.image, { ...this.#key(id), ...wishes, ...state }, given));
  }

  withhold(id: number): void {
    const topics = [{ topicId: TOPIC_ID, partitions: [{ partitionIndex: 0 }] }];
    const request = { ...this.#key(id), directories: [{ id: LOST_DIRECTORY, topics }] };
    this.apply(decideAssignReplicasToDirs(this.image, request, circumstances()));
  }

  /** Returns the leader after the reports. */
  async report(logs: Logs): Promise<number> {
    for (const [id, log] of Object.entries(logs)) {
      const { start = 0, applied = 0, end, committed = 0, epochs = [[0, 0]], ...rest } = log;
      const replicaLog = {
        topicId: TOPIC_ID,
        partition: 0,
        leaderEpoch: this.partition.leaderEpoch,
        directoryId: uuidOf(1000 + Number(id)),
        startOffset: BigInt(start),
        startEpoch: 0,
        appliedStartOffset: BigInt(applied),
        endOffset: BigInt(end),
        committedOffset: BigInt(committed),
        epochs: epochs.map(([epoch, from]) => ({ epoch, startOffset: BigInt(from) })),
        isIncomplete: false,
        mayReturn: false,
        ...rest,
      };
      const report = { ...this.#key(Number(id)), replicaLogs: [replicaLog] };
      for (const { starts = [] } of await this.comparisons.report(report)) {
        this.starts.push([Number(id), starts.map(({ startOffset = 0n }) => startOffset)]);
      }
    }
    return this.partition.leader;
  }

  /** Starts the brokers, and returns the leaders before and after the wait for missing ones. */
  async recover(logs: Logs): Promise<number[]> {
    for (const [id, { isIncomplete }] of Object.entries(logs)) {
      this.start(Number(id));
      if (isIncomplete) this.withhold(Number(id));
    }
    return await this.reportTwice(logs);
  }

  async reportTwice(logs: Logs): Promise<number[]> {
    const first = await this.report(logs);
    await this.clock.runFor(sleep(this.clock, SESSION_MS));
    return [first, await this.report(logs)];
  }
}

const at = (end: number, more: Omit<LogDraft, "end"> = {}): LogDraft => ({ end, ...more });
const withheld = (end: number): LogDraft => at(end, { isIncomplete: true });
const AWAY = at(0, { isIncomplete: true, mayReturn: true, epochs: [] });
const inEpoch1 = (end: number, from: number, committed = 0): LogDraft =>
  at(end, {
    committed,
    epochs: [
      [0, 0],
      [1, from],
    ],
  });
const EPOCH_2 = at(8, { committed: 8, epochs: [[2, 5]] });
const SKIPPED_EPOCH = at(12, {
  committed: 5,
  epochs: [
    [1, 0],
    [3, 10],
  ],
});

const ALL_BACK: readonly (readonly [string, Logs, leader: number, isUnclean?: boolean])[] = [
  ["the longest log, not the last leader", { 1: at(6), 2: at(12), 3: at(6) }, 2],
  ["a replica that left the ISR first", { 1: at(12), 2: at(6), 3: at(6) }, 1],
  ["the preferred former replica of equal logs", { 1: at(6), 2: at(6), 3: at(6) }, 2],
  ["the higher epoch", { 1: at(20), 2: inEpoch1(8, 6), 3: at(5) }, 2],
  ["a later epoch that the others have lost", { 1: inEpoch1(8, 6), 2: at(6), 3: at(5) }, 1],
  ["no uncommitted later epoch of a stale replica", { 1: inEpoch1(8, 6), 2: at(7), 3: at(7) }, 2],
  ["no stale replica that has missed an epoch", { 1: SKIPPED_EPOCH, 2: EPOCH_2, 3: EPOCH_2 }, 2],
  ["a committed later epoch over snapshots", { 1: inEpoch1(8, 6, 7), 2: at(9), 3: at(9) }, 1],
  ["uncleanly below a high watermark", { 1: at(6), 2: at(7), 3: at(5, { committed: 9 }) }, 2, true],
  ["cleanly if one has those records", { 1: at(6), 2: at(9), 3: at(5, { committed: 9 }) }, 2],
  ["an intact log over an equal withheld one", { 1: withheld(6), 2: withheld(6), 3: at(6) }, 3],
  ["a withheld log that has more", { 1: at(3), 2: withheld(9), 3: at(6) }, 2, true],
  ["the best of three copies", { 1: withheld(3), 2: withheld(9), 3: withheld(6) }, 2, true],
  ["none if only a stale replica is intact", { 1: at(3), 2: withheld(0), 3: withheld(0) }, NO_NODE],
  ["none while a former replica's volume is missing", { 1: at(3), 2: at(3), 3: AWAY }, NO_NODE],
];

for (const [what, logs, leader, isUnclean = false] of ALL_BACK) {
  test(`with all logs, the controller elects ${what}`, async () => {
    const bench = new Bench().crash();
    assert.equal(await bench.recover(logs), [leader, leader]);
    const { isr, isRecovering, directories } = bench.partition;
    assert.equal([isr, isRecovering], [leader === NO_NODE ? [] : [leader], isUnclean]);
    if (leader !== NO_NODE) assert.is(directories[leader - 1], uuidOf(1000 + leader));
  });
}

const SOME_BACK: readonly (readonly [string, isFlushing: boolean, Logs, leader: number])[] = [
  ["the last leader is missing", true, { 1: at(6), 2: at(9) }, 2],
  ["a stale replica is missing", true, { 2: at(9), 3: at(8) }, 2],
  ["the former replica is a snapshot", true, { 1: at(9), 2: at(4) }, 1],
  ["a former replica's volume is missing", true, { 1: at(3), 2: at(6), 3: AWAY }, 2],
  ["only one disk is back", true, { 2: at(9) }, NO_NODE],
  ["the former replica is withheld", true, { 1: at(6), 2: withheld(9) }, NO_NODE],
  ["the former replica is shortened", true, { 1: at(9), 2: at(4, { committed: 8 }) }, NO_NODE],
  ["all logs end too early", true, { 1: at(3, { committed: 8 }), 2: at(4) }, NO_NODE],
  ["the last leader is missing", false, { 1: at(6), 2: at(9) }, NO_NODE],
  ["a stale replica is missing", false, { 2: at(9), 3: at(8) }, NO_NODE],
];

for (const [what, isFlushing, logs, leader] of SOME_BACK) {
  const outcome = leader === NO_NODE ? "keeps waiting" : "elects after a wait";
  test(`${isFlushing ? "with" : "without"} flushing, it ${outcome} if ${what}`, async () => {
    const bench = new Bench({ isFlushing }).crash();
    assert.equal(await bench.recover(logs), [NO_NODE, leader]);
    assert.not(bench.partition.isRecovering);
    await bench.report(logs);
    assert.is(bench.warnings.length, leader === NO_NODE ? 1 : 0);
  });
}

test("a flushing broker is trusted only if it was flushing at the crash", async () => {
  const logs = { 1: at(6), 2: at(9) };
  for (const [wasFlushing, leader] of [
    [true, 2],
    [false, NO_NODE],
  ] as const) {
    const bench = new Bench({ isFlushing: wasFlushing }).crash();
    // A second crash, of a run that has flushed, must not hide the first one.
    for (const id of [1, 2, 2]) bench.start(id, { isFlushing: true });
    assert.equal(await bench.reportTwice(logs), [NO_NODE, leader]);
  }
});

test("a disk with the clean shutdown of an earlier run is not trusted", async () => {
  const bench = new Bench({ isFlushing: true }).crash();
  bench.start(1);
  bench.start(2, { previousBrokerEpoch: 50n });
  assert.equal(await bench.reportTwice({ 1: at(6), 2: at(9) }), [NO_NODE, NO_NODE]);
  assert.match(bench.warnings.join(), "Cannot elect a leader of t-0: broker 3 may have committed");
});

test("with min.insync.replicas=1, the last leader is awaited", async () => {
  const bench = new Bench({ isFlushing: true, inSyncMin: 1 }).crash();
  assert.equal(await bench.recover({ 1: at(6), 2: at(9) }), [NO_NODE, NO_NODE]);
});

test("a report from an earlier leader epoch does not count", async () => {
  const bench = new Bench().crash();
  const stale = at(12, { leaderEpoch: bench.partition.leaderEpoch - 1 });
  assert.equal(await bench.recover({ 1: stale, 2: at(9), 3: at(6) }), [NO_NODE, NO_NODE]);
});

test("a report ends with its broker's restart, its age and a controller failover", async () => {
  const changes: ((bench: Bench) => unknown)[] = [
    (bench) => bench.start(1),
    (bench) => bench.clock.runFor(sleep(bench.clock, 10_000)),
    (bench) => (bench.comparisons = bench.newController()),
  ];
  for (const change of changes) {
    const bench = new Bench().crash();
    for (const id of [1, 2, 3]) bench.start(id);
    await bench.report({ 1: at(12) });
    await change(bench);
    assert.is(await bench.report({ 2: at(9), 3: at(6) }), NO_NODE);
    assert.is(await bench.report({ 1: at(3) }), 2);
  }
});

test("an unregistered broker is not awaited, but a stale replica does not replace it", async () => {
  for (const [gone, leader] of [
    [[1], 2],
    [[2, 3], NO_NODE],
  ] as const) {
    const bench = new Bench().crash();
    for (const id of gone) bench.apply(decideUnregisterBroker(bench.image, id, circumstances()));
    const logs: Logs = gone.length === 1 ? { 2: at(9), 3: at(6) } : { 1: at(3) };
    assert.equal(await bench.recover(logs), [leader, leader]);
  }
});

test("an only replica leads after a crash without a report or an unclean election", () => {
  const bench = new Bench({ replicas: [3] });
  bench.start(3);
  const { leader, isr, isRecovering, lastKnownElr } = bench.partition;
  assert.equal([leader, isr, isRecovering, lastKnownElr], [3, [3], false, []]);
});

test("an election that restores min.insync.replicas ends the eligibility of the others", () => {
  const bench = new Bench({ inSyncMin: 1 });
  bench.fence(1, 2, 3);
  bench.start(1, { previousBrokerEpoch: 101n });
  assert.equal([bench.partition.leader, bench.partition.eligibleLeaderReplicas], [1, []]);
});

test("the most complete log leads only after it has applied the highest start offset", async () => {
  const bench = new Bench({ isFlushing: true }).crash();
  const logs = { 1: at(9), 2: at(7, { start: 5 }), 3: at(7, { start: 3 }) };
  assert.equal(await bench.recover(logs), [NO_NODE, NO_NODE]);
  assert.equal(bench.starts, [[1, [5n, 3n]]]);
  assert.is(await bench.report({ 1: at(9, { applied: 5 }) }), 1);
});

test("the start offset of a withheld log deletes nothing", async () => {
  const logs = { 1: at(7), 2: at(7), 3: at(7, { start: 5, isIncomplete: true }) };
  assert.equal(await new Bench().crash().recover(logs), [2, 2]);
});

test("an older controller never finds a stale replica as the only last known one", () => {
  const bench = new Bench();
  bench.fence(1);
  bench.fence(2);
  bench.start(2);
  assert.equal([bench.partition.leader, bench.partition.lastKnownElr], [3, [3, 2]]);
});

const NO_ELR = { hasElr: false };
const UNCLEAN = { allowsUnclean: true };
const NO_ELR_UNCLEAN = { ...NO_ELR, ...UNCLEAN };
type Options = ConstructorParameters<typeof Bench>[0];

const OTHER_SETTINGS: readonly (readonly [Options, Logs, leaders: number[], isUnclean?: true])[] = [
  [UNCLEAN, { 1: at(6), 2: at(9), 3: at(6) }, [2, 2]],
  [UNCLEAN, { 1: at(6), 2: at(9) }, [NO_NODE, 2], true],
  [{ ...UNCLEAN, isFlushing: true }, { 1: at(6), 2: at(9) }, [NO_NODE, 2]],
  [UNCLEAN, { 1: at(3), 2: withheld(0), 3: withheld(0) }, [1, 1], true],
  [NO_ELR, { 1: at(6), 2: at(9), 3: at(6) }, [2, 2]],
  [NO_ELR, { 1: at(6), 2: at(6), 3: at(6) }, [3, 3]],
  [NO_ELR, { 1: at(6), 2: at(6), 3: at(6, { committed: 8 }) }, [3, 3], true],
  [NO_ELR, { 1: at(9), 3: at(6) }, [NO_NODE, NO_NODE]],
  [{ ...NO_ELR, isFlushing: true }, { 3: at(6) }, [NO_NODE, 3]],
  [{ ...NO_ELR, isFlushing: true }, { 1: at(6), 2: at(9) }, [NO_NODE, NO_NODE]],
  [NO_ELR_UNCLEAN, { 1: at(6), 2: at(9) }, [NO_NODE, 2], true],
  [NO_ELR_UNCLEAN, { 1: at(6), 2: at(9), 3: at(6) }, [2, 2]],
];

test("logs are also compared without an ELR, and before an unclean election", async () => {
  for (const [options, logs, leaders, isUnclean = false] of OTHER_SETTINGS) {
    const bench = new Bench(options).crash();
    const what = JSON.stringify([options, logs]);
    assert.equal(await bench.recover(logs), leaders, what);
    const { leader, isr, isRecovering } = bench.partition;
    if (leader !== NO_NODE) assert.equal([isr, isRecovering], [[leader], isUnclean], what);
  }
});

test("without an ELR, a clean shutdown needs no comparison, but hides no earlier crash", () => {
  const bench = new Bench(NO_ELR).crash();
  const restart = (): void => {
    bench.fence(3);
    bench.start(3, { previousBrokerEpoch: BigInt(bench.image.brokers.get(nodeId(3))?.epoch ?? 0) });
  };
  restart();
  assert.is(bench.partition.leader, 3);
  bench.start(3);
  restart();
  assert.is(bench.partition.leader, NO_NODE);
});

test("a periodic unclean election does not preempt a comparison", () => {
  const bench = new Bench(UNCLEAN).crash();
  bench.start(1);
  assert.is(bench.apply(decideUncleanElections(bench.image, circumstances())), 0);
});

test.run();

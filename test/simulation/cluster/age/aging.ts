// Makes a new cluster old before its faults begin: it creates topics, kills all nodes, and replaces
// their empty logs. Offsets then start just below 2^31 or 2^32, and transactional ids are a few
// epochs away from a new producer id.

import { type Files, sleep } from "@odradek/base";
import { coordinatorPartition } from "@odradek/broker/coordinators/route";
import { encodeTransactionRecord, transactionRecord } from "@odradek/broker/transactions/records";
import { CLIENT_EPOCH_MAX } from "@odradek/broker/transactions/epochs";
import { NO_PARTITIONS } from "@odradek/broker/transactions/state";
import { segmentFileName } from "@odradek/log/segments/parts";
import { buildBatch } from "@odradek/protocol/records/builder";
import { between } from "../../workload/chances.ts";
import { names } from "../../world/clients.ts";
import type { Machine, Program } from "../../world/machine.ts";
import type { Process } from "../../world/process.ts";
import type { World } from "../../world/world.ts";
import { type ClientSurroundings, clusterOf, GROUP } from "../surroundings.ts";
import { TERMS } from "../terms.ts";
import { exhaustEpochs, wrapSequences } from "./old_producers.ts";

const TOPICS = ["topic-1", "topic-2"];
const TRANSACTION_STATE = "__transaction_state";
const TRANSACTION_STATE_PARTITIONS = 3;
const AGED_REPLICA = /^(topic-\d+|__consumer_offsets|__transaction_state)-(\d+)$/;
const VETERANS = names("veteran", 40);
const TRANSACTIONAL_IDS = [...names("mover", 2), ...names("worker", 2), ...VETERANS];
/** Above all ids that the controller gives out in a simulation. */
const FIRST_PRODUCER_ID = 2 ** 40;
/** For all replicas to be created. */
const SETTLE_MS = 3000;
const PREPARE_MS_MAX = 120_000;

/** Every fourth seed, unless its clients accept losses. */
export function isAgedSeed(seed: number): boolean {
  return seed % 4 === 0 && TERMS.mayShow === undefined;
}

export class Aging {
  readonly #world: World;
  readonly #logDirs: readonly string[];
  /** The first segment of each partition; the same on all replicas. */
  readonly #segments = new Map<string, { baseOffset: number; bytes: Uint8Array }>();
  /** The machines whose logs are still to be replaced. */
  #pending = new Set<string>();

  constructor(world: World, logDirs: readonly string[]) {
    this.#world = world;
    this.#logDirs = logDirs;
  }

  /** Call this after the machines are powered on. Resolves when the aged nodes serve. */
  async prepare(machines: readonly Machine<Program>[]): Promise<void> {
    const world = this.#world;
    const isDone = await world.runFor(this.#prepare(machines), PREPARE_MS_MAX);
    world.expect(isDone === true, "liveness", () => "The cluster does not serve after aging");
  }

  /** Call this before a node starts. */
  async beforeStart(host: string, { files }: Process): Promise<void> {
    if (!this.#pending.delete(host)) return;
    for (const logDir of this.#logDirs) {
      for (const { name } of (await files.list(logDir)) ?? []) {
        if (AGED_REPLICA.test(name)) await this.#replaceLog(files, logDir, name);
      }
    }
  }

  /** The offset of the first record of `topic-partition`. */
  firstOffset(name: string): number {
    return this.#segments.get(name)?.baseOffset ?? 0;
  }

  /** Starts the additional clients of an aged cluster; none in another one. */
  clients(surroundings: ClientSurroundings): Promise<void>[] {
    if (this.#segments.size === 0) return [];
    const firstProducerId = FIRST_PRODUCER_ID + TRANSACTIONAL_IDS.length;
    return [exhaustEpochs(VETERANS, surroundings), wrapSequences(firstProducerId, surroundings)];
  }

  async #prepare(machines: readonly Machine<Program>[]): Promise<true> {
    const world = this.#world;
    const untilServing = async (): Promise<void> => {
      while (machines.some(({ program }) => program === undefined)) await sleep(world.clock, 100);
    };
    await untilServing();
    const cluster = clusterOf(world, "founder");
    const configs = { "internal.segment.bytes": "8000" };
    await cluster.admin.createTopics(TOPICS.map((name) => ({ name, partitions: 2, configs })));
    // Looking for a coordinator creates its internal topic.
    await cluster.admin.listGroupOffsets(GROUP);
    await cluster.admin.describeTransactions(VETERANS.slice(0, 1));
    cluster.close();
    await sleep(world.clock, SETTLE_MS);
    this.#pending = new Set(machines.map(({ name }) => name));
    for (const machine of machines) machine.crash("kill");
    await untilServing();
    await sleep(world.clock, SETTLE_MS);
    return true;
  }

  async #replaceLog(files: Files, logDir: string, name: string): Promise<void> {
    const directory = `${logDir}/${name}`;
    for (const file of (await files.list(directory)) ?? []) {
      if (/^\d|^leader-epoch/.test(file.name)) await files.remove(`${directory}/${file.name}`);
    }
    const segment = this.#segments.get(name) ?? this.#firstSegment(name);
    this.#segments.set(name, segment);
    const path = `${directory}/${segmentFileName(segment.baseOffset, "log")}`;
    await files.writeWhole(path, segment.bytes);
    await files.syncDirectory(directory);
    this.#world.transcript.note("aging", "starts", `${directory} at ${segment.baseOffset}`);
  }

  #firstSegment(name: string): { baseOffset: number; bytes: Uint8Array } {
    const random = this.#world.chance();
    const baseOffset = 2 ** between(random, 31, 32) - between(random, 20, 100);
    const [, topic, partition] = AGED_REPLICA.exec(name) ?? [];
    if (topic !== TRANSACTION_STATE) return { baseOffset, bytes: new Uint8Array(0) };
    const timestamp = this.#world.clock.now();
    const records = TRANSACTIONAL_IDS.flatMap((id, i) => {
      if (coordinatorPartition(id, TRANSACTION_STATE_PARTITIONS) !== Number(partition)) return [];
      const producerId = FIRST_PRODUCER_ID + i;
      const identity = { id, producerId, previousProducerId: producerId, nextProducerId: -1 };
      const epochs = { epoch: CLIENT_EPOCH_MAX - between(random, 0, 3), lastEpoch: -1 };
      const times = { timeoutMs: 10_000, startedMs: -1, updatedMs: timestamp };
      const idle = { state: "Empty", partitions: NO_PARTITIONS, clientVersion: 0 } as const;
      const record = transactionRecord({ ...identity, ...epochs, ...times, ...idle }, 0);
      return [encodeTransactionRecord(record)];
    });
    return { baseOffset, bytes: buildBatch(records, { baseOffset, leaderEpoch: 0, timestamp }) };
  }
}

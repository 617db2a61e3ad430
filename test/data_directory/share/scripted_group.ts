// A share group with one member that sends the protocol's requests itself, so that the state of
// every record is known. Each round leaves accepted, rejected, released and unread records.

import { deepStrictEqual } from "node:assert";
import type { Uuid } from "@odradek/base";
import { type Cluster, unwrap } from "@odradek/client";
import { errorName } from "@odradek/protocol/errors";
import { ShareAcknowledge } from "@odradek/protocol/messages/share_acknowledge";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import { ShareGroupHeartbeat } from "@odradek/protocol/messages/share_group_heartbeat";
import { createTopic } from "../../clients/groups/feed.ts";
import { until } from "../../harness/wait.ts";
import { deadLettersOf } from "./observations.ts";

/** What the member knows. It is plain data, so that it can be stored with a data directory. */
export interface ScriptedState {
  memberEpoch: number;
  /** The end offset of each partition. */
  endOffset: number;
  /** The delivery count of each record that is not done, by `PARTITION:OFFSET`. */
  readonly open: Record<string, number>;
  /** The dead letters so far, as `deadLettersOf` lists them. */
  readonly deadLetters: string[];
}

export const GROUP = "scripted";
export const TOPIC = "jobs";
export const DEAD_LETTER_TOPIC = "dlq.jobs";
export const PARTITIONS: readonly number[] = [0, 1];

const MEMBER = { groupId: GROUP, memberId: "c2NyaXB0ZWQtbWVtYmVyLQ" };
const [ACCEPT, RELEASE, REJECT] = [1, 2, 3];
const RECORD_LIMIT = 1;
const PER_ROUND = 10;
const UNREAD = 2;

/** Among five records, one is released once, one twice and one is rejected. */
function verdictOn(offset: number, deliveryCount: number): number {
  if (offset % 5 === 2) return REJECT;
  const releases = [0, 1, 0, 2, 0][offset % 5] ?? 0;
  return deliveryCount <= releases ? RELEASE : ACCEPT;
}

export class ScriptedGroup {
  readonly state: ScriptedState;
  readonly #cluster: Cluster;

  constructor(cluster: Cluster, state: ScriptedState) {
    this.#cluster = cluster;
    this.state = state;
  }

  static async create(cluster: Cluster): Promise<ScriptedGroup> {
    await createTopic(cluster.admin, TOPIC, PARTITIONS.length);
    await createTopic(cluster.admin, DEAD_LETTER_TOPIC, 1);
    const group = new ScriptedGroup(cluster, {
      memberEpoch: 0,
      endOffset: 0,
      open: {},
      deadLetters: [],
    });
    await group.allowDeadLetters(true);
    await configure(
      cluster,
      { type: "group", name: GROUP },
      {
        "share.auto.offset.reset": "earliest",
        "errors.deadletterqueue.topic.name": DEAD_LETTER_TOPIC,
        "errors.deadletterqueue.copy.record.enable": "true",
      },
    );
    await until("an assignment", async () => (await group.heartbeat()) === PARTITIONS.length);
    return group;
  }

  /** Returns the number of assigned partitions; undefined: the assignment has not changed. */
  async heartbeat(): Promise<number | undefined> {
    const { memberEpoch } = this.state;
    const subscribedTopicNames = memberEpoch === 0 ? [TOPIC] : null;
    // Creates __consumer_offsets, and waits for the coordinator.
    await this.#cluster.admin.listGroupOffsets(GROUP);
    const request = { ...MEMBER, memberEpoch, subscribedTopicNames };
    const response = await this.#cluster.ask("any", ShareGroupHeartbeat, request);
    check("ShareGroupHeartbeat", response);
    this.state.memberEpoch = response.memberEpoch;
    return response.assignment?.topicPartitions.flatMap(({ partitions }) => partitions).length;
  }

  async allowDeadLetters(isAllowed: boolean): Promise<void> {
    const set = { "errors.deadletterqueue.group.enable": String(isAllowed) };
    await configure(this.#cluster, { type: "topic", name: DEAD_LETTER_TOPIC }, set);
  }

  /** Writes new records, and receives all open ones but the last. Throws if any differs. */
  async playRound(): Promise<void> {
    const { state } = this;
    await using producer = this.#cluster.producer();
    for (const partition of PARTITIONS) {
      const sends = Array.from({ length: PER_ROUND }, (_, i) => {
        const value = `${partition}:${state.endOffset + i}`;
        state.open[value] = 0;
        return producer.send({ topic: TOPIC, partition, value });
      });
      await Promise.all(sends);
    }
    state.endOffset += PER_ROUND;
    const { topicId } = await this.#cluster.topic(TOPIC);
    for (const partition of PARTITIONS) await this.#consume(topicId, partition);
  }

  /** Waits until each rejected record has its dead letter, and checks that there is no other. */
  async checkDeadLetters(): Promise<void> {
    const expected = this.state.deadLetters.toSorted();
    const written = (): Promise<string[]> => deadLettersOf(this.#cluster, DEAD_LETTER_TOPIC);
    await until("the dead letters", async () => (await written()).length >= expected.length);
    deepStrictEqual((await written()).sort(), expected);
  }

  async #consume(topicId: Uuid, partition: number): Promise<void> {
    const { open, endOffset, deadLetters } = this.state;
    const nameOf = (offset: number): string => `${partition}:${offset}`;
    const due = Array.from({ length: endOffset - UNREAD }, (_, offset) => offset).filter(
      (offset) => nameOf(offset) in open,
    );
    const session = new Session(this.#cluster, topicId, partition);
    const received = await session.acquire(due.length);
    const expected = due.map((offset) => [offset, (open[nameOf(offset)] ?? 0) + 1]);
    deepStrictEqual(received, expected, `The offsets and delivery counts of ${TOPIC}-${partition}`);
    for (const [offset, count] of received) {
      const [name, verdict] = [nameOf(offset), verdictOn(offset, count)];
      await session.acknowledge(offset, verdict);
      if (verdict === RELEASE) open[name] = count;
      else delete open[name];
      if (verdict === REJECT) deadLetters.push(`${name} is ${name} after ${count}`);
    }
    await session.close();
  }
}

class Session {
  readonly #cluster: Cluster;
  readonly #topicId: Uuid;
  readonly #partitionIndex: number;
  #epoch = 0;

  constructor(cluster: Cluster, topicId: Uuid, partition: number) {
    [this.#cluster, this.#topicId, this.#partitionIndex] = [cluster, topicId, partition];
  }

  /** Returns offsets with their delivery counts, in ascending order. */
  async acquire(count: number): Promise<[number, number][]> {
    const acquired: [number, number][] = [];
    await until(`${count} records`, async () => {
      const maxRecords = count - acquired.length;
      const limits = { maxWaitMs: 500, minBytes: 1, maxRecords, batchSize: maxRecords };
      const request = { ...this.#next([]), ...limits, shareAcquireMode: RECORD_LIMIT };
      const response = await this.#cluster.ask(SESSION, ShareFetch, {
        ...request,
        forgottenTopicsData: [],
      });
      check("ShareFetch", response);
      const result = response.responses[0]?.partitions[0];
      if (result !== undefined) check(`Fetching partition ${result.partitionIndex}`, result);
      const ranges = result?.acquiredRecords ?? [];
      for (const { firstOffset, lastOffset, deliveryCount } of ranges) {
        for (let at = firstOffset; at <= lastOffset; at++)
          acquired.push([Number(at), deliveryCount]);
      }
      return acquired.length >= count;
    });
    return acquired.sort(([a], [b]) => a - b);
  }

  async acknowledge(offset: number, type: number): Promise<void> {
    const batch = {
      firstOffset: BigInt(offset),
      lastOffset: BigInt(offset),
      acknowledgeTypes: [type],
    };
    const response = await this.#cluster.ask(SESSION, ShareAcknowledge, this.#next([batch]));
    check("ShareAcknowledge", response);
    check(`Acknowledging ${offset}`, response.responses[0]?.partitions[0] ?? { errorCode: -1 });
  }

  async close(): Promise<void> {
    const request = { ...MEMBER, shareSessionEpoch: -1, topics: [] };
    check("Closing the session", await this.#cluster.ask(SESSION, ShareAcknowledge, request));
  }

  #next<Batch>(acknowledgementBatches: readonly Batch[]) {
    const partitions = [{ partitionIndex: this.#partitionIndex, acknowledgementBatches }];
    const topics = [{ topicId: this.#topicId, partitions }];
    return { ...MEMBER, shareSessionEpoch: this.#epoch++, topics };
  }
}

/** A session is tied to its connection. */
const SESSION = { node: 1, lane: "fetches" } as const;

function check(what: string, { errorCode }: { readonly errorCode: number }): void {
  if (errorCode !== 0) throw new Error(`${what} has failed with ${errorName(errorCode)}`);
}

export async function configure(
  cluster: Cluster,
  resource: { readonly type: "topic" | "group"; readonly name: string },
  set: Record<string, string>,
): Promise<void> {
  const change = { ...resource, set };
  await cluster.persist(async () =>
    unwrap((await cluster.admin.alterConfigs([change])).get(change)),
  );
  await until(`the configuration of ${resource.name}`, async () => {
    const configs = (await cluster.admin.describeConfigs([resource])).get(resource);
    // Kafka's broker may not know a new topic yet.
    if (!Array.isArray(configs)) return false;
    const values = new Map(configs.map(({ name, value }) => [name, value]));
    return Object.entries(set).every(([name, value]) => values.get(name) === value);
  });
}

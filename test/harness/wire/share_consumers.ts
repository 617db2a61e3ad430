// Queues and share consumers for benchmarks. Like the Java consumer, each consumer has its own
// connection and acknowledges with its next fetch. It decodes no record, and sends no heartbeats,
// which a partition's leader does not require.

import { randomBytes, randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Address, Uuid } from "@odradek/base";
import type { ShareMember } from "@odradek/broker/features/share/partitions/service";
import type { Link } from "@odradek/client/cluster/link";
import { errorName } from "@odradek/protocol/errors";
import { AlterShareGroupOffsets } from "@odradek/protocol/messages/alter_share_group_offsets";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { Produce } from "@odradek/protocol/messages/produce";
import { ShareAcknowledge } from "@odradek/protocol/messages/share_acknowledge";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { openLink } from "./group_members.ts";

export const ACCEPT = 1;
export const RELEASE = 2;
/** The Java consumer's `fetch.max.bytes`. */
export const DEFAULT_MAX_BYTES = 50 * 1024 * 1024;
const RECORD_LIMIT = 1;
const SETUP_MS_MAX = 60_000;

export interface QueueShape {
  readonly partitions: number;
  /** The number of batches in each partition. */
  readonly batches: number;
  readonly recordsPerBatch: number;
  readonly valueBytes: number;
}

export interface Queue {
  readonly address: Address;
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: readonly number[];
  readonly records: number;
  /** The size of each batch. */
  readonly batchBytes: number;
}

/** Repeats a request while a new topic or coordinator is not ready. */
async function untilAccepted(what: string, errorCodes: () => Promise<number[]>): Promise<void> {
  for (const endMs = Date.now() + SETUP_MS_MAX; ; await sleep(200)) {
    const code = (await errorCodes()).find((one) => one !== 0);
    if (code === undefined) return;
    if (Date.now() > endMs) throw new Error(`Cannot ${what}: ${errorName(code)}`);
  }
}

export async function createQueue(address: Address, shape: QueueShape): Promise<Queue> {
  const link = await openLink(address);
  const name = `queue-${randomUUID()}`;
  const topic = { name, numPartitions: shape.partitions, replicationFactor: 1 };
  const topics = [{ ...topic, assignments: [], configs: [] }];
  const [created] = (await link.ask(CreateTopics, { topics, timeoutMs: SETUP_MS_MAX })).topics;
  if (created?.errorCode !== 0) throw new Error(`Cannot create a topic: ${created?.errorMessage}`);
  const { topicId } = created;
  const partitions = Array.from({ length: shape.partitions }, (_, i) => i);
  const record = { value: randomBytes(shape.valueBytes), timestamp: Date.now() };
  const records = buildBatch(Array(shape.recordsPerBatch).fill(record));
  const produce = async (indexes: readonly number[]): Promise<number[]> => {
    const topicData = [
      { name, topicId, partitionData: indexes.map((index) => ({ index, records })) },
    ];
    const { responses } = await link.ask(Produce, { acks: 1, timeoutMs: SETUP_MS_MAX, topicData });
    return responses.flatMap((one) => one.partitionResponses.map(({ errorCode }) => errorCode));
  };
  for (const partition of partitions) await untilAccepted("produce", () => produce([partition]));
  for (let i = 1; i < shape.batches; i++) check(await produce(partitions));
  link.close();
  const count = shape.partitions * shape.batches * shape.recordsPerBatch;
  return { address, name, topicId, partitions, records: count, batchBytes: records.length };
}

/** Creates a share group that starts at the first record of a queue. */
export async function createGroup(
  { address, name, partitions }: Queue,
  groupId: string = randomUUID(),
): Promise<string> {
  const link = await openLink(address);
  const offsets = partitions.map((partitionIndex) => ({ partitionIndex, startOffset: 0n }));
  const topics = [{ topicName: name, partitions: offsets }];
  await untilAccepted("create a share group", async () => {
    await link.ask(FindCoordinator, { keyType: 0, coordinatorKeys: [groupId] });
    const { errorCode, responses } = await link.ask(AlterShareGroupOffsets, { groupId, topics });
    return [errorCode, ...responses.flatMap((one) => one.partitions.map((p) => p.errorCode))];
  });
  link.close();
  return groupId;
}

function check(errorCodes: readonly number[]): void {
  const code = errorCodes.find((one) => one !== 0);
  if (code !== undefined) throw new Error(`A request failed with ${errorName(code)}`);
}

interface Held {
  readonly partitionIndex: number;
  readonly acquiredRecords: readonly {
    readonly firstOffset: bigint;
    readonly lastOffset: bigint;
    readonly deliveryCount: number;
  }[];
}

type Assignment = Pick<Queue, "address" | "topicId" | "partitions">;

export class ShareConsumer {
  /** The number of records that it has acquired and not acknowledged. */
  heldCount = 0;
  readonly #link: Link;
  readonly #queue: Assignment;
  readonly #member: ShareMember;
  #epoch = 0;
  #held: readonly Held[];

  private constructor(link: Link, queue: Assignment, member: ShareMember) {
    this.#link = link;
    this.#queue = queue;
    this.#member = member;
    this.#held = queue.partitions.map((partitionIndex) => ({
      partitionIndex,
      acquiredRecords: [],
    }));
  }

  static async connect(
    queue: Assignment,
    groupId: string,
    memberId: string = randomUUID(),
  ): Promise<ShareConsumer> {
    return new ShareConsumer(await openLink(queue.address), queue, { groupId, memberId });
  }

  /** The records that it holds, such as "2:7x1" for the first delivery of partition 2, offset 7. */
  get held(): string[] {
    return this.#held.flatMap(({ partitionIndex, acquiredRecords }) =>
      acquiredRecords.flatMap(({ firstOffset, lastOffset, deliveryCount }) =>
        Array.from(
          { length: Number(lastOffset - firstOffset) + 1 },
          (_, i) => `${partitionIndex}:${Number(firstOffset) + i}x${deliveryCount}`,
        ),
      ),
    );
  }

  /** Accepts what it holds, and acquires at most so many records. */
  async fetch(maxRecords: number, maxWaitMs: number, maxBytes = DEFAULT_MAX_BYTES): Promise<void> {
    const { errorCode, responses } = await this.#link.ask(ShareFetch, {
      ...this.#acknowledgements(ACCEPT),
      maxWaitMs,
      minBytes: 1,
      maxBytes,
      maxRecords,
      batchSize: maxRecords,
      shareAcquireMode: maxRecords === 1 ? RECORD_LIMIT : 0,
      forgottenTopicsData: [],
    });
    const partitions = responses[0]?.partitions ?? [];
    check([errorCode, ...partitions.flatMap((one) => [one.errorCode, one.acknowledgeErrorCode])]);
    this.#held = partitions.filter(({ acquiredRecords }) => acquiredRecords.length > 0);
    for (const { firstOffset, lastOffset } of this.#held.flatMap((one) => one.acquiredRecords)) {
      this.heldCount += Number(lastOffset - firstOffset) + 1;
    }
  }

  async acknowledge(type: number): Promise<void> {
    const response = await this.#link.ask(ShareAcknowledge, this.#acknowledgements(type));
    const partitions = response.responses[0]?.partitions ?? [];
    check([response.errorCode, ...partitions.map(({ errorCode }) => errorCode)]);
  }

  close(): void {
    this.#link.close();
  }

  #acknowledgements(type: number) {
    const partitions = this.#held.map(({ partitionIndex, acquiredRecords }) => ({
      partitionIndex,
      acknowledgementBatches: acquiredRecords.map(({ firstOffset, lastOffset }) => ({
        firstOffset,
        lastOffset,
        acknowledgeTypes: [type],
      })),
    }));
    this.#held = [];
    this.heldCount = 0;
    const topics = partitions.length === 0 ? [] : [{ topicId: this.#queue.topicId, partitions }];
    const shareSessionEpoch = this.#epoch++;
    return { ...this.#member, shareSessionEpoch, topics };
  }
}

// A transactional producer that a test drives request by request, with either protocol.

import type { Cluster } from "@odradek/client";
import { errorName } from "@odradek/protocol/errors";
import { AddOffsetsToTxn } from "@odradek/protocol/messages/add_offsets_to_txn";
import { AddPartitionsToTxn } from "@odradek/protocol/messages/add_partitions_to_txn";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { Produce } from "@odradek/protocol/messages/produce";
import { TxnOffsetCommit } from "@odradek/protocol/messages/txn_offset_commit";
import { buildBatch } from "@odradek/protocol/records/builder";
import type { House } from "../node/house.ts";

export const TOPIC = "t";
export const GROUP = "g";
const transactionalId = "id";

export class ManualProducer {
  readonly #house: House;
  readonly #raisesEpoch: boolean;
  readonly #sequences = new Map<string, number>();
  #identity = { transactionalId, producerId: -1n, producerEpoch: -1 };

  /** `raisesEpoch`: whether each transaction has its own epoch (KIP-890). */
  constructor(house: House, raisesEpoch: boolean) {
    this.#house = house;
    this.#raisesEpoch = raisesEpoch;
  }

  async init(transactionTimeoutMs = 60_000): Promise<void> {
    await this.#send(async (link) => {
      const response = await link.ask(InitProducerId, { transactionalId, transactionTimeoutMs });
      const { producerId, producerEpoch } = response;
      this.#identity = { transactionalId, producerId, producerEpoch };
      return response.errorCode;
    });
  }

  /** Adds the partition to the transaction and appends one record. */
  async produce(partition: number): Promise<void> {
    const { producerId, producerEpoch } = this.#identity;
    await this.#send(async (link) => {
      const request = {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: TOPIC, partitions: [partition] }],
      };
      const response = await link.ask(AddPartitionsToTxn, request, { versionMax: 3 });
      return response.resultsByTopicV3AndBelow[0]?.resultsByPartition[0]?.partitionErrorCode;
    });
    const key = `${producerEpoch} ${partition}`;
    const baseSequence = this.#sequences.get(key) ?? 0;
    this.#sequences.set(key, baseSequence + 1);
    const header = { producerId: Number(producerId), producerEpoch, isTransactional: true };
    const records = buildBatch([{ value: Uint8Array.of(1) }], { ...header, baseSequence });
    const topicData = [{ name: TOPIC, partitionData: [{ index: partition, records }] }];
    await this.#send(async (link) => {
      const request = { transactionalId, acks: -1, timeoutMs: 10_000, topicData };
      const response = await link.ask(Produce, request, { versionMax: 11 });
      return response.responses[0]?.partitionResponses[0]?.errorCode;
    });
  }

  /** Commits an offset of partition 0 in the transaction. */
  async commitOffset(committedOffset: bigint): Promise<void> {
    const member = { ...this.#identity, groupId: GROUP };
    await this.#send(async (link) => (await link.ask(AddOffsetsToTxn, member)).errorCode);
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: null }];
    const topics = [{ name: TOPIC, partitions }];
    await this.#send(async (link) => {
      const response = await link.ask(TxnOffsetCommit, { ...member, topics }, { versionMax: 3 });
      return response.topics[0]?.partitions[0]?.errorCode;
    });
  }

  async end(committed: boolean): Promise<void> {
    await this.#send(async (link) => {
      const versionMax = this.#raisesEpoch ? 5 : 4;
      const response = await link.ask(EndTxn, { ...this.#identity, committed }, { versionMax });
      if (this.#raisesEpoch) this.#identity.producerEpoch = response.producerEpoch;
      return response.errorCode;
    });
  }

  /** Sends a request that must succeed, then lets markers be written. */
  async #send(
    request: (link: Awaited<ReturnType<Cluster["link"]>>) => Promise<number | undefined>,
  ): Promise<void> {
    const cluster = this.#house.connect();
    const sending = cluster.link({ leaderOf: { topic: TOPIC, partition: 0 } }).then(request);
    const error = errorName((await this.#house.within(30_000, sending)) ?? -1);
    cluster.close();
    if (error !== "NONE") throw new Error(`The request failed with ${error}`);
    await this.#house.pass(200);
  }
}

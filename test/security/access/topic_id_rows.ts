// Requests that name a topic by its id (KIP-516).

import type { Uuid } from "@odradek/base";
import { DeleteTopics } from "@odradek/protocol/messages/delete_topics";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { Produce } from "@odradek/protocol/messages/produce";
import { TxnOffsetCommit } from "@odradek/protocol/messages/txn_offset_commit";
import { buildBatch } from "@odradek/protocol/records/builder";
import { type AccessRow, broker, needs, producer, timeoutMs } from "./row.ts";
import { shareFetchRows } from "./share_fetch_rows.ts";

export function topicIdRows(topicId: Uuid): AccessRow[] {
  const partitionData = [{ index: 0, records: buildBatch([{ value: null }]) }];
  const fetched = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
  const committed = [{ partitionIndex: 0, committedOffset: 0n, committedMetadata: "" }];
  const topics = [{ topicId, partitions: committed }];
  return [
    broker(Produce, 13, {
      body: () => ({ acks: -1, timeoutMs, topicData: [{ topicId, partitionData }] }),
      needs: [needs("Write Topic")],
    }),
    broker(Fetch, 17, {
      body: () => ({ maxWaitMs: 0, minBytes: 0, topics: [{ topicId, partitions: fetched }] }),
      needs: [needs("Read Topic")],
    }),
    broker(Metadata, 12, {
      body: () => ({ topics: [{ name: null, topicId }], includeTopicAuthorizedOperations: true }),
      needs: [needs("Describe Topic")],
    }),
    broker(OffsetCommit, 10, {
      body: ({ group: groupId }) => ({ groupId, memberId: "", topics }),
      needs: [needs("Read Group"), needs("Read Topic")],
    }),
    broker(OffsetFetch, 10, {
      body: ({ group: groupId }) => ({
        groups: [{ groupId, topics: [{ topicId, partitionIndexes: [0] }] }],
      }),
      needs: [needs("Describe Group"), needs("Describe Topic")],
    }),
    broker(TxnOffsetCommit, 6, {
      body: ({ transaction: transactionalId, group: groupId }) => ({
        transactionalId,
        groupId,
        ...producer,
        topics,
      }),
      needs: [needs("Write TransactionalId"), needs("Read Group"), needs("Read Topic")],
    }),
    ...shareFetchRows(topicId),
    broker(DeleteTopics, 6, {
      body: () => ({ timeoutMs, topics: [{ name: null, topicId }] }),
      needs: [needs("Delete Topic")],
    }),
  ];
}

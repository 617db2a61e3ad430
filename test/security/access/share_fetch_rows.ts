// The ACLs of ShareFetch and ShareAcknowledge.

import type { Uuid } from "@odradek/base";
import { ShareAcknowledge } from "@odradek/protocol/messages/share_acknowledge";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import { type AccessRow, broker, needs } from "./row.ts";

const limits = { maxWaitMs: 0, minBytes: 0, maxRecords: 1, batchSize: 1, forgottenTopicsData: [] };

/** Without an id, the rows name no topic. The first opens the session that the second closes. */
export function shareFetchRows(topicId?: Uuid): AccessRow[] {
  const partitions = [{ partitionIndex: 0, acknowledgementBatches: [] }];
  const topics = topicId === undefined ? [] : [{ topicId, partitions }];
  const request = { memberId: "worker", topics };
  const needed = [needs("Read Group"), ...topics.map(() => needs("Read Topic"))];
  return [
    broker(ShareFetch, 2, {
      body: ({ group: groupId }) => ({ ...request, ...limits, groupId, shareSessionEpoch: 0 }),
      needs: needed,
    }),
    broker(ShareAcknowledge, 2, {
      body: ({ group: groupId }) => ({ ...request, groupId, shareSessionEpoch: -1 }),
      needs: needed,
    }),
  ];
}

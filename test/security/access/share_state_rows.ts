// The ACLs of the share coordinator's APIs, which only brokers may call.

import { uuidOf } from "@odradek/metadata/testing/image_of";
import { DeleteShareGroupState } from "@odradek/protocol/messages/delete_share_group_state";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { InitializeShareGroupState } from "@odradek/protocol/messages/initialize_share_group_state";
import { ReadShareGroupState } from "@odradek/protocol/messages/read_share_group_state";
import { ReadShareGroupStateSummary } from "@odradek/protocol/messages/read_share_group_state_summary";
import { WriteShareGroupState } from "@odradek/protocol/messages/write_share_group_state";
import { type AccessRow, broker, type Names, NODE } from "./row.ts";

const topicId = uuidOf(1);
const state = { partition: 0, stateEpoch: 0, leaderEpoch: 0, startOffset: 0n, stateBatches: [] };
const access = {
  body: ({ group }: Names) => ({ groupId: group, topics: [{ topicId, partitions: [state] }] }),
  needs: NODE,
};

export const SHARE_STATE_ROWS: readonly AccessRow[] = [
  broker(FindCoordinator, 6, {
    variant: "for share state",
    body: ({ group }) => ({ keyType: 2, coordinatorKeys: [`${group}:${topicId}:0`] }),
    needs: NODE,
  }),
  broker(InitializeShareGroupState, 0, access),
  broker(ReadShareGroupState, 0, access),
  broker(WriteShareGroupState, 0, access),
  broker(DeleteShareGroupState, 0, access),
  broker(ReadShareGroupStateSummary, 0, access),
];

// The ACLs of the requests that a share group's coordinator serves.

import { AlterShareGroupOffsets } from "@odradek/protocol/messages/alter_share_group_offsets";
import { DeleteShareGroupOffsets } from "@odradek/protocol/messages/delete_share_group_offsets";
import { DescribeShareGroupOffsets } from "@odradek/protocol/messages/describe_share_group_offsets";
import { ShareGroupDescribe } from "@odradek/protocol/messages/share_group_describe";
import { ShareGroupHeartbeat } from "@odradek/protocol/messages/share_group_heartbeat";
import { type AccessRow, broker, needs } from "./row.ts";

export const SHARE_GROUP_ROWS: readonly AccessRow[] = [
  broker(ShareGroupHeartbeat, 1, {
    // The epoch makes it fail, so that it creates no group.
    body: ({ group: groupId, topic }) => ({
      groupId,
      memberId: "m",
      memberEpoch: 1,
      subscribedTopicNames: [topic],
    }),
    needs: [needs("Read Group"), needs("Describe Topic")],
  }),
  broker(ShareGroupDescribe, 1, {
    body: ({ group }) => ({ groupIds: [group], includeAuthorizedOperations: true }),
    needs: [needs("Describe Group")],
  }),
  broker(DescribeShareGroupOffsets, 1, {
    body: ({ group: groupId, topic: topicName }) => ({
      groups: [{ groupId, topics: [{ topicName, partitions: [7] }] }],
    }),
    needs: [needs("Describe Group"), needs("Describe Topic")],
  }),
  // The group of these rows is not a share group, which hides errors of topics. The tests of the
  // handlers cover those.
  broker(AlterShareGroupOffsets, 0, {
    body: ({ group: groupId }) => ({ groupId, topics: [] }),
    needs: [needs("Read Group")],
  }),
  broker(DeleteShareGroupOffsets, 0, {
    body: ({ group: groupId }) => ({ groupId, topics: [] }),
    needs: [needs("Delete Group")],
  }),
];

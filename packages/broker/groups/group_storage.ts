// How a group type is kept in the log. It is separate from `GroupType` because decisions apply the
// records that they write.

import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import type { Group } from "./state.ts";

export interface GroupStorage<G extends Group, R extends GroupRecord> {
  readonly type: G["type"];
  /**
   * The group after one of its records; undefined: it does not exist. Compaction can remove any
   * earlier record, so this must accept records in every order.
   */
  apply(group: G | undefined, record: R): G | undefined;
  /** The tombstones of all records of the group, in the order that Kafka needs to replay them. */
  tombstones(group: G): GroupRecord[];
}

// Records which leader epoch, topic and cluster a partition is fetched from, so that a later change
// of any of them is detected.

import type { ClusterView } from "../../cluster/view.ts";
import type { FetchPosition } from "../fetch_request.ts";
import type { PartitionCursor } from "../fetched.ts";
import type { ReadingPosition } from "../sessions/reading_session.ts";
import { epochIn } from "./position_check.ts";

/** The cursor's position must be an offset. */
export function beginFetch(
  one: PartitionCursor,
  view: ClusterView,
  bytesMax?: number,
): FetchPosition & ReadingPosition & { readonly one: PartitionCursor } {
  const { topic, partition, key, position } = one;
  one.checkedEpoch = epochIn(view, one);
  one.topicId = view.topics.get(topic)?.topicId;
  one.clusterId = view.clusterId;
  const lacksEnd = one.end === undefined && one.fetchCount > 0;
  return { topic, partition, key, offset: position as number, bytesMax, one, lacksEnd };
}

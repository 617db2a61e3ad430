// The state of a tiered replica, in a tagged field of DescribeLogDirs. A broker sends it only if
// the request has the same tag. Kafka and older releases ignore that tag (KIP-482).

import { boolean, int32, int64, string, struct, uuid } from "../../schema/mod.ts";

/** Far above Kafka's tags, which count up from 0. */
export const TIERING_TAG = 30_100;

/** `DescribedTiering` of the client describes the fields. */
export const tieringStatus = struct({
  topicId: uuid,
  tieringId: string,
  isLeader: boolean,
  isConfirmed: boolean,
  isCopyDisabled: boolean,
  logStartOffset: int64,
  localStartOffset: int64,
  uploadedOffset: int64,
  remoteBytes: int64,
  remoteSegments: int32,
  localOnlyBytes: int64,
  copyBytes: int64,
  lagBytes: int64,
  lagSegments: int32,
  lagMs: int64,
  haltReason: string.nullable(),
  storeError: string.nullable(),
});

// The tagged fields of DescribeShareGroupOffsets that show what only a partition's leader knows.
// Kafka and older releases ignore them.

import { boolean, int32, int64 } from "../../schema/mod.ts";

/** In the request. The broker then sets the others; those about locks only if it is the leader. */
export const includeLocks = boolean.default(false).tag(30_140);
/** The number of records that members hold; -1: unknown. */
export const acquiredRecords = int32.default(-1).tag(30_141);
/** The lowest offset that is neither acquired nor finished; -1: unknown. */
export const firstWaitingOffset = int64.default(-1n).tag(30_142);
/** The stored start offset plus the finished records beyond it; -1: unknown. */
export const finishedOffsets = int64.default(-1n).tag(30_143);

// The topics that the disaster drill backs up, and their writers.

import type { NewTopic } from "@odradek/client";
import { MB } from "../../../tiered/progress.ts";
import { Batches } from "../../workloads/batches/batches.ts";
import type { Row } from "../../workloads/batches/table.ts";
import { TIERED_PARTITIONS, tieredLoad, tieredTopic } from "../tiered/tiered_load.ts";

export interface BackupLoads {
  readonly tiered: Batches;
  /** One step fills a segment that needs a multipart upload, however small the drill is. */
  readonly large: Batches;
  /** Groups read the first step before the backup, and the second after each restore. */
  readonly orders: Batches;
  /** The first step writes `ERASED_KEY`, and the second deletes it. */
  readonly keyed: Batches;
  /** Its transaction stays open during the backup. */
  readonly open: Batches;
}

export const LARGE: NewTopic = { name: "large", partitions: 1 };
export const ORDERS: NewTopic = { name: "orders", partitions: 1 };
export const OPEN: NewTopic = { name: "unfinished", partitions: 1 };
export const KEYED: NewTopic = {
  name: "keyed",
  partitions: 1,
  configs: {
    "cleanup.policy": "compact",
    "segment.ms": "500",
    "delete.retention.ms": "500",
    "min.cleanable.dirty.ratio": "0.01",
  },
};
export const ERASED_KEY = "erased";
export const ORDERS_PER_STEP = 200;
export const READ_MS_MAX = 1_200_000;

/** `bytes` is the size of the tiered topic at the second backup. */
export function backupLoads(bytes: number): BackupLoads {
  const segmentBytes = Math.max(MB, Math.floor(bytes / TIERED_PARTITIONS / 16));
  const on = (topic: NewTopic) => ({ name: topic.name, topics: [topic], valueBytes: 40 });
  const table = { topic: KEYED, rowsOf };
  const producers = [{ transactionalId: OPEN.name, transactionTimeoutMs: 900_000 }];
  return {
    tiered: tieredLoad(tieredTopic({ segmentBytes, localBytes: segmentBytes }), READ_MS_MAX),
    large: new Batches({ ...on(LARGE), records: 90, valueBytes: 120_000 }),
    orders: new Batches({ ...on(ORDERS), records: ORDERS_PER_STEP }),
    keyed: new Batches({ ...on(KEYED), topics: [], records: 0, table }),
    open: new Batches({ ...on(OPEN), records: 1, producers }),
  };
}

function rowsOf(step: number): Row[] {
  if (step <= 1) return [{ key: ERASED_KEY, value: step === 0 ? "only in one backup" : null }];
  return [`hot-${step % 7}`, `key-${step}`].map((key) => ({ key, value: `${step}` }));
}

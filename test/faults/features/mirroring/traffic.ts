// Committed and aborted transactions in every codec, to a plain and a compacted topic.

import type { NewTopic } from "@odradek/client";
import { pause } from "../../../harness/wait.ts";
import { Batches } from "../../workloads/batches/batches.ts";
import type { Row } from "../../workloads/batches/table.ts";

export const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
export const EVENTS = { name: "events", partitions: 3 } as const satisfies NewTopic;
export const TABLE: NewTopic = {
  name: "table",
  partitions: 3,
  configs: {
    "cleanup.policy": "compact",
    "segment.ms": "5000",
    "min.cleanable.dirty.ratio": "0.01",
  },
};
/** Per transaction and topic. */
const RECORDS = 30;
const OPEN_MS = 2000;

export function traffic(): Batches {
  return new Batches({
    name: EVENTS.name,
    topics: [EVENTS],
    table: { topic: TABLE, rowsOf },
    producers: CODECS.map((compression) => ({ transactionalId: compression, compression })),
    records: RECORDS,
    valueBytes: 1000,
    hold: () => pause(OPEN_MS),
    abortOneIn: 4,
    isContinuous: true,
  });
}

function rowsOf(step: number): Row[] {
  return Array.from({ length: RECORDS }, (_, i) => {
    return { key: `${i}-${step % 2}`, value: (step + i) % 7 ? `${step}`.padEnd(1000, ".") : null };
  });
}

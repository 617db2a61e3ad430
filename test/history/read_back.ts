// Reads a topic back into a history after a load, and checks that history.

import { type Admin, type Consumer, OFFSET_TIMES, unwrap } from "@odradek/client";
import { checkFiles } from "./files.ts";
import type { HistoryRecorder } from "./recorder.ts";

export interface Target {
  readonly topic: string;
  readonly partitions: number;
}

/** The most records in one fetch event of a history. */
const FETCHED_MAX = 500;

/** Reads every partition from its beginning to its end. Returns how many records there are. */
export async function readAll(
  { consumer, admin, history }: {
    readonly consumer: Consumer;
    readonly admin: Admin;
    readonly history: HistoryRecorder;
  },
  { topic, partitions }: Target,
): Promise<number> {
  let count = 0;
  for (let partition = 0; partition < partitions; partition++) {
    const query = { topic, partition, timestamp: OFFSET_TIMES.latest };
    const end = unwrap((await admin.listOffsets([query])).get(query)).offset;
    const place = { topic, partition };
    let records: [number, string][] = [];
    const add = (from?: number): void => {
      history.add({ type: "ok", process: "reader", op: "fetch", ...place, records, from });
      count += records.length;
      records = [];
    };
    add(0);
    if (end === 0) continue;
    for await (const { offset, value } of consumer.consume({ ...place, offset: "earliest" })) {
      records.push([offset, textOf(value)]);
      if (records.length >= FETCHED_MAX) add();
      if (offset + 1 >= end) break;
    }
    add();
  }
  return count;
}

/** Without what fills it up. */
function textOf(value: Uint8Array | null): string {
  return new TextDecoder().decode(value ?? undefined).trimEnd();
}

/** What a history shows that must never be; empty: all is well. */
export async function problemsOf(history: HistoryRecorder): Promise<string[]> {
  await history.close();
  const { examples } = await checkFiles([history.path]);
  return examples.map(({ kind, text }) => `${kind}: ${text}`);
}

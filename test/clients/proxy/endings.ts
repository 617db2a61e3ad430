// What is looked at when all connections are whole again: how far the groups come, and the copies
// that transactions have written.

import { type Admin, type Cluster, OFFSET_TIMES, text, topic, unwrap } from "@odradek/client";
import { pause } from "../../harness/wait.ts";
import { COPIES, GROUPS, LETTERS } from "./workload.ts";

const COMMITTED_MS_MAX = 60_000;
const COPIES_MS_MAX = 30_000;
/** Copies that are there twice come soon. */
const FURTHER_MS = 1000;
const LOOK_MS = 250;

/** Resolves when all groups have committed all letters, or with what is late. */
export async function untilCommitted(admin: Admin): Promise<string[]> {
  const queries = Array.from({ length: LETTERS.partitions }, (_, partition) => ({
    ...{ topic: LETTERS.name, partition },
    timestamp: OFFSET_TIMES.latest,
  }));
  const ends = await admin.listOffsets(queries);
  const deadline = Date.now() + COMMITTED_MS_MAX;
  for (;;) {
    const late: string[] = [];
    for (const group of Object.values(GROUPS)) {
      const committed = await admin.listGroupOffsets(group);
      for (const query of queries) {
        const { offset: end } = unwrap(ends.get(query));
        const done = committed.find(({ partition }) => partition === query.partition)?.offset ?? 0;
        if (done < end) late.push(`${group} ${query.topic}-${query.partition}: ${done} of ${end}`);
      }
    }
    if (late.length === 0 || Date.now() > deadline) return late;
    await pause(LOOK_MS);
  }
}

export interface Copies {
  readonly count: number;
  readonly twice: number;
  /** Copies behind a later one of the same key. */
  readonly outOfOrder: number;
}

/** Reads all copies that are committed, of which there should be so many. */
export async function readCopies(cluster: Cluster, expected: number): Promise<Copies> {
  const seen = new Set<string>();
  const last = new Map<string | null, number>();
  let [twice, outOfOrder] = [0, 0];
  const ending = new AbortController();
  const signal = AbortSignal.any([AbortSignal.timeout(COPIES_MS_MAX), ending.signal]);
  const options = { isolationLevel: "read_committed", signal } as const;
  for await (const batch of cluster.read(topic(COPIES.name, { value: text }), options)) {
    for (const { key, value } of batch) {
      const letter = (value ?? "").trimEnd();
      const number = Number(letter.slice(letter.lastIndexOf("-") + 1));
      if (seen.has(letter)) twice++;
      else if (number < (last.get(key) ?? -1)) outOfOrder++;
      seen.add(letter);
      last.set(key, number);
    }
    if (seen.size >= expected) setTimeout(() => ending.abort(), FURTHER_MS);
  }
  return { count: seen.size, twice, outOfOrder };
}

// The values of the workload `Batches`. A value is `ID#PADDING`, and its id, `NAME:SIZE`, stands
// for it in the history. The id determines all bytes. They are printable, so any client can report
// what it has read on one line.

import { crc32 } from "node:zlib";
import { type Cluster, type NewTopic, topic } from "@odradek/client";
import { payload } from "../runs/runs.ts";

export const ID_END = "#";
const ID_BYTES_MAX = 100;
const POOL_POSITIONS = 1 << 20;
const POOL = Buffer.from(payload(0, 0, 2 * POOL_POSITIONS).toString("base64"));

export function idOf(name: string, bytes: number): string {
  return `${name}:${bytes}`;
}

export function valueFor(id: string): Buffer {
  const padding = POOL.subarray(crc32(id) % POOL_POSITIONS);
  return Buffer.concat([Buffer.from(`${id}${ID_END}`), padding], Math.min(sizeOf(id), POOL.length));
}

/** The id, which is marked if the value is damaged. A value without an id stands for itself. */
export function historyValue({ value }: { readonly value: Uint8Array | null }): string {
  const head = Buffer.from(value?.subarray(0, ID_BYTES_MAX) ?? []).toString();
  const [id = "", padding] = head.split(ID_END);
  if (value === null || padding === undefined) return id;
  return valueFor(id).equals(value) ? id : `${id} (corrupt)`;
}

/** For a client that reports only the key, which is the id, and the size of the value. */
export function historyValueOfKey(id: string, bytes: number): string {
  return bytes === sizeOf(id) ? id : `${id} (${bytes} bytes)`;
}

function sizeOf(id: string): number {
  return Number(/:(\d+)$/.exec(id)?.[1] ?? 0);
}

/** The ids of the committed records. This read does not enter the history. */
export async function readIds(cluster: Cluster, topics: readonly NewTopic[]): Promise<string[]> {
  const ids: string[] = [];
  const options = { until: "end", isolationLevel: "read_committed" } as const;
  for (const { name } of topics) {
    for await (const batch of cluster.read(topic(name), options)) {
      ids.push(...Array.from(batch, historyValue));
    }
  }
  return ids;
}

// Finds the elections and fencings in a metadata log. Polling would miss a broker that is fenced
// and unfenced between two polls.

import { readFile } from "node:fs/promises";
import { metadataBatch } from "@odradek/metadata";
import { readBatches } from "@odradek/protocol/records/batch";
import type { MetadataRecord } from "@odradek/protocol/schemas/metadata/records";
import { segmentsIn } from "../../harness/log_files.ts";

export interface Incidents {
  /** Leaders that were elected. An epoch that ends without one is not counted. */
  readonly elections: number;
  /** Broker ids, once for each time that the broker was fenced. */
  readonly fenced: readonly number[];
}

/** The incidents from each of the ascending `offsets` up to the next one. The node must be down. */
export async function incidentsBetween(
  folder: string,
  offsets: readonly number[],
): Promise<Incidents[]> {
  const ranges = offsets.slice(1).map(() => ({ elections: 0, fenced: [] as number[] }));
  const isFenced = new Map<number, boolean>();
  let leaderEpoch = -1;
  for (const path of await segmentsIn(folder)) {
    for (const batch of readBatches(await readFile(path))) {
      const isElected = batch.leaderEpoch !== leaderEpoch;
      leaderEpoch = batch.leaderEpoch;
      const range = ranges[offsets.findLastIndex((offset) => offset <= batch.baseOffset)];
      if (range === undefined) continue;
      if (isElected) range.elections++;
      for (const record of metadataBatch(batch).records) {
        const change = fencingOf(record);
        if (change === undefined) continue;
        // Kafka can repeat the record for a broker that is already fenced.
        if (change.isFenced && !isFenced.get(change.id)) range.fenced.push(change.id);
        isFenced.set(change.id, change.isFenced);
      }
    }
  }
  return ranges;
}

function fencingOf(record: MetadataRecord): { id: number; isFenced: boolean } | undefined {
  if (record.type === "FenceBrokerRecord") return { id: record.id, isFenced: true };
  if (record.type === "UnfenceBrokerRecord") return { id: record.id, isFenced: false };
  if (record.type !== "BrokerRegistrationChangeRecord" || record.fenced === 0) return undefined;
  return { id: record.brokerId, isFenced: record.fenced === 1 };
}

/** The incidents beyond those that a step should cause. */
export function unintended(actual: Incidents, expected: Incidents): Incidents {
  const pending = new Set(expected.fenced);
  return {
    elections: Math.max(0, actual.elections - expected.elections),
    fenced: actual.fenced.filter((id) => !pending.delete(id)),
  };
}

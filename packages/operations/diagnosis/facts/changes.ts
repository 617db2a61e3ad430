// Since when things are as they are: the metadata log has the time of each change, and nodes tell
// its last records.

import type { ReportContent } from "./content.ts";
import { parsed } from "./parsed.ts";

/** Wall clock, ms, of the last change of each kind. */
export interface Changes {
  /** By `topicId partition`: it has had no leader since. */
  readonly leaderLost: ReadonlyMap<string, number>;
  /** By `topicId partition`: the in-sync replicas are the same since. */
  readonly inSync: ReadonlyMap<string, number>;
  /** By broker: it is fenced since. */
  readonly fenced: ReadonlyMap<number, number>;
}

interface ToldRecord {
  readonly time: string;
  readonly type: string;
  readonly topicId?: string;
  readonly partitionId?: number;
  readonly isr?: readonly number[] | null;
  readonly leader?: number;
  readonly brokerId?: number;
  readonly fenced?: number;
}

export async function lastChanges(content: ReportContent): Promise<Changes> {
  const changes = { leaderLost: new Map(), inSync: new Map(), fenced: new Map() };
  const size = (): number => changes.leaderLost.size + changes.inSync.size + changes.fenced.size;
  // Each node has the same log; one may be behind.
  for (const name of content.names.filter((one) => one.endsWith("/metadata/last-records.jsonl"))) {
    await content.lines(name, (line) => {
      const record = parsed<ToldRecord>(line);
      const before = size();
      if (record !== undefined) note(record, changes);
      return size() > before;
    });
  }
  return changes;
}

function note(
  record: ToldRecord,
  { leaderLost, inSync, fenced }: Readonly<Record<keyof Changes, Map<string | number, number>>>,
): void {
  const timeMs = Date.parse(record.time);
  const later = (times: Map<string | number, number>, what: string | number): void => {
    times.set(what, Math.max(timeMs, times.get(what) ?? 0));
  };
  if (record.type === "PartitionChangeRecord") {
    const place = `${record.topicId} ${record.partitionId}`;
    if (record.leader === -1) later(leaderLost, place);
    if (record.isr != null) later(inSync, place);
  }
  const { brokerId } = record;
  const isFenced = record.type === "BrokerRegistrationChangeRecord" && record.fenced === 1;
  if (isFenced && brokerId !== undefined) later(fenced, brokerId);
}

/** When the first of these places changed; null: that is longer ago than the records go back. */
export function firstOf<Place>(
  places: readonly Place[],
  times: ReadonlyMap<Place, number>,
): number | null {
  const known = places.map((place) => times.get(place)).filter((time) => time !== undefined);
  if (known.length < places.length || known.length === 0) return null;
  return known.reduce((a, b) => Math.min(a, b));
}

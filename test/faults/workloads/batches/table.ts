// The committed rows of a compacted topic. Compaction removes records on purpose, so they are not
// in the history: a copy must equal the table that the rows up to its end offsets produce.

import { type Cluster, text, topic } from "@odradek/client";

export interface Row {
  readonly key: string | null;
  /** Null deletes the key. */
  readonly value: string | null;
}

export interface StoredRow extends Row {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp?: number;
}

export class TableModel {
  readonly name: string;
  readonly #rows: StoredRow[] = [];

  constructor(name: string) {
    this.name = name;
  }

  add(row: StoredRow): void {
    this.#rows.push(row);
  }

  /** Rejects if a key is lost or resurrected. The copy must reach `endsMin`. Returns its size. */
  async verify(copy: Cluster, endsMin: ReadonlyMap<number, number>): Promise<number> {
    const stored = await readRows(copy, this.name);
    const lastOffsets = new Map(stored.map(({ partition, offset }) => [partition, offset]));
    const isCovered = ({ partition, offset }: StoredRow): boolean =>
      offset < (endsMin.get(partition) ?? 0) || offset <= (lastOffsets.get(partition) ?? -1);
    const covered = this.#rows.filter(isCovered).sort((a, b) => a.offset - b.offset);
    const [found, expected] = [liveRows(stored), liveRows(covered)];
    const differences = [
      ...[...expected.difference(found)].map((row) => `missing ${row}`),
      ...[...found.difference(expected)].map((row) => `resurrected ${row}`),
    ];
    if (differences.length === 0) return stored.length;
    const examples = differences.slice(0, 5).join("; ");
    throw new Error(`${differences.length} wrong keys in ${this.name}: ${examples}`);
  }
}

/** The committed records of a topic, as strings. */
export async function readRows(cluster: Cluster, name: string): Promise<Required<StoredRow>[]> {
  const rows: Required<StoredRow>[] = [];
  const options = { until: "end", isolationLevel: "read_committed" } as const;
  for await (const batch of cluster.read(topic(name, { key: text, value: text }), options)) {
    for (const { partition, offset, timestamp, key, value } of batch) {
      rows.push({ partition, offset, timestamp, key, value });
    }
  }
  return rows;
}

export function lastRowsOf(rows: readonly StoredRow[]): Map<string | null, StoredRow> {
  return new Map(rows.map((row) => [row.key, row]));
}

function liveRows(rows: readonly StoredRow[]): Set<string> {
  const live = [...lastRowsOf(rows).values()].filter(({ value }) => value !== null);
  return new Set(live.map((row) => `${row.key}=${row.value} at ${row.partition} ${row.offset}`));
}

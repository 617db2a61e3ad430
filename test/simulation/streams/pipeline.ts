// The application of the fault tests, here and in test/streams/kills.ts:
//
//   clicks ─▶ count per user ─▶ repartition by page ─▶ window ─▶ repartition ─▶ join with budgets
//
// Its results do not depend on timing: each partition of a repartition topic has one writer, and
// the join forgets nothing. A window's checksum changes if a record is lost, repeated or reordered.

import { seededRandom } from "@odradek/base";
import {
  type Cluster,
  json,
  OFFSET_TIMES,
  partitionOfKey,
  Rejected,
  type TypedRecord,
  text,
  topic,
  unwrap,
} from "@odradek/client";
import {
  aggregate,
  repartition,
  store,
  type StreamTopology,
  topology,
  type Windowing,
} from "@odradek/streams";
import { ensureTopics } from "../../harness/topics.ts";

export const PARTITIONS = 3;
export const CLICKS = topic("clicks", { value: text });
const BUDGETS = topic("budgets", { value: text });
/** Longer than all timestamps. */
const FOREVER_MS = 1e9;
const POISON_INTERVAL = 97;

export function pipeline(id: string, window: Windowing): StreamTopology {
  const clicks = store("clicks", { value: json<number>() });
  const byPage = repartition("by-page", { value: json<number>() });
  const closed = repartition("closed", { value: text });
  const mix = (sum: number, next: number): number => (31 * sum + next) % 1_000_000_007;
  const sums = aggregate("sums", {
    window,
    value: json<number>(),
    initial: () => 1,
    add: mix,
    merge: mix,
    onClose: ({ key, start, end, value }, { send }) =>
      send(closed, { key, value: `${start}-${end} ${value}` }),
    onLate: ({ key, start, value }, { send }) =>
      send(closed, { key, value: `late for ${start}: ${value}` }),
  });
  const times = { beforeMs: FOREVER_MS, afterMs: 0, graceMs: FOREVER_MS };
  return topology(id)
    .on(CLICKS, { clicks }, ({ value: page, timestamp }, { state, send }) => {
      const count = (state.clicks.get() ?? 0) + 1;
      state.clicks.set(count);
      send(byPage, { key: page, value: count });
      if (timestamp % POISON_INTERVAL === 1) throw new Rejected("poison");
    })
    .on(byPage, { sums }, ({ value }, { state }) => state.sums.add(value ?? 0))
    .join("funded", { left: closed, right: BUDGETS, ...times }, ({ key, left, right }, { send }) =>
      send({ topic: `${id}.results`, key, value: `${left} ${right}` }),
    );
}

/** Generates clicks about 1 ms apart, some of them out of order. */
export class ClickSource {
  readonly #below: (bound: number) => number;
  /** The keys of each partition, which name both users and pages. */
  readonly #keys: string[][];
  #count = 0;

  constructor(seed: number, keyCount: number) {
    const keys = Array.from({ length: keyCount }, (_, i) => `k${i}`);
    this.#below = seededRandom(seed).below;
    this.#keys = [
      ...Map.groupBy(keys, (key) => partitionOfKey(Buffer.from(key), PARTITIONS)).values(),
    ];
  }

  /** Creates the topics for these applications, and writes the budgets. */
  async prepare(kafka: Cluster, ids: readonly string[]): Promise<void> {
    const names = [
      CLICKS.name,
      BUDGETS.name,
      ...ids.flatMap((id) => [`${id}.results`, `${id}.dead`]),
    ];
    const configs = { "retention.ms": "-1" };
    await ensureTopics(
      kafka.admin,
      names.map((name) => ({ name, partitions: PARTITIONS, configs })),
    );
    await using producer = kafka.producer();
    await producer.sendAll(
      BUDGETS,
      this.#keys.flat().map((key, i) => ({ key, value: `${i}`, timestamp: 0 })),
    );
  }

  next(count: number): TypedRecord<string, string>[] {
    return Array.from({ length: count }, () =>
      this.#click(this.#below(PARTITIONS), this.#count++ + this.#below(40)),
    );
  }

  /** One click per partition closes all windows. A second is processed only after that. */
  last(): TypedRecord<string, string>[] {
    return Array.from({ length: 2 * PARTITIONS }, (_, i) => this.#click(i, POISON_INTERVAL * 1e6));
  }

  #click(group: number, timestamp: number): TypedRecord<string, string> {
    const keyIn = (keys: readonly string[] = []): string => keys[this.#below(keys.length)] ?? "";
    const [users, pages] = [group, group + 1].map((i) => this.#keys[i % this.#keys.length]);
    return { key: keyIn(users), value: keyIn(pages), timestamp };
  }
}

/** Whether the application has committed all records, checked from upstream to downstream. */
export async function isDrained({ admin }: Cluster, id: string): Promise<boolean> {
  const committed = await admin.listGroupOffsets(id);
  // The ends are read later, so they include the output of these offsets.
  const queries = committed.map((offset) => ({ ...offset, timestamp: OFFSET_TIMES.latest }));
  const ends = [...(await admin.listOffsets(queries))];
  return (
    ends.length === 4 * PARTITIONS &&
    ends.every(([{ offset }, end]) => offset === unwrap(end).offset)
  );
}

/** The committed results and dead letters, sorted. */
export async function readResults(kafka: Cluster, id: string): Promise<string[]> {
  const lines: string[] = [];
  for (const name of ["results", "dead"]) {
    const output = topic(`${id}.${name}`, { value: text });
    // A table's load waits for open transactions, which would hide the records behind them.
    await (await kafka.table(output)).close();
    for await (const batch of kafka.read(output, {
      until: "end",
      isolationLevel: "read_committed",
    })) {
      for (const { key, value, timestamp } of batch)
        lines.push(`${name} ${key} ${value} ${name === "dead" ? "" : timestamp}`);
    }
  }
  return lines.sort();
}

export function differenceOf(
  actual: readonly string[],
  expected: readonly string[],
): string | undefined {
  const at = expected.findIndex((line, i) => line !== actual[i]);
  if (at < 0 && actual.length === expected.length && actual.length > 0) return undefined;
  const counts = `${actual.length} results instead of ${expected.length}`;
  return `${counts}; "${actual.at(at)}" should be "${expected.at(at)}"`;
}

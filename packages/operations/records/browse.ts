// Pages through the records of a topic in either direction, merged by timestamp. A call reads
// within a budget and returns the ranges that are left, so a search can always be continued and
// keeps no state between calls.

import { Fault } from "@odradek/base";
import { type Cluster, type ConsumerRecord, OFFSET_TIMES, unwrap } from "@odradek/client";
import { lookUpOffsets } from "../groups/log_offsets.ts";
import { advanceWindows, type ReadWindow, type RecordState } from "./windows.ts";

/**
 * The offsets from `start` up to, but not including, `end`. `frontier` is set by an earlier page,
 * and lets the next one order the partitions without reading each again.
 */
export type PartitionSpan = readonly [
  partition: number,
  start: number,
  end: number,
  frontier?: number,
];

export interface PartitionBounds {
  readonly partition: number;
  readonly start: number;
  readonly lastStableOffset: number;
  readonly end: number;
}

export interface BrowseRequest<Item> {
  readonly topic: string;
  readonly bounds: readonly PartitionBounds[];
  readonly spans: readonly PartitionSpan[];
  readonly order: "newest" | "oldest";
  readonly limit: number;
  /** Returns undefined to skip the record. The result must not refer to the record's bytes. */
  readonly select: (record: ConsumerRecord, state: RecordState) => Promise<Item | undefined>;
  /** No further fetch starts after this many bytes or ms. */
  readonly budget: { readonly bytes: number; readonly ms: number };
  /**
   * Applies if the budget is spent while unread records may precede those found. "wait", the
   * default, ends the page, which can then be empty. "return" adds those found, out of order.
   */
  readonly whenSpent?: "wait" | "return";
  readonly signal: AbortSignal;
}

export interface BrowsedPage<Item> {
  readonly items: readonly Item[];
  /** What is neither returned nor skipped by `select`. Empty when the search is complete. */
  readonly remaining: readonly PartitionSpan[];
  /** The number of partitions whose unread records may precede an item. Always 0 with "wait". */
  readonly behind: number;
}

/** Finds the first offset at or after a time in each partition; -1 if there is none. */
export async function offsetsAt(
  cluster: Cluster,
  { topic, partitions }: { readonly topic: string; readonly partitions: readonly number[] },
  at: number | "stable",
): Promise<number[]> {
  const timestamp = at === "stable" ? OFFSET_TIMES.latest : at;
  const queries = partitions.map((partition) => ({ topic, partition, timestamp }));
  const isolationLevel = at === "stable" ? "read_committed" : "read_uncommitted";
  const found = await lookUpOffsets(cluster, queries, { isolationLevel });
  return queries.map((query) => unwrap(found.get(query)).offset);
}

export async function readBounds(
  cluster: Cluster,
  scope: { readonly topic: string; readonly partitions: readonly number[] },
): Promise<PartitionBounds[]> {
  const starts = await offsetsAt(cluster, scope, OFFSET_TIMES.earliest);
  const ends = await offsetsAt(cluster, scope, OFFSET_TIMES.latest);
  // Read last, so that it is below the end only if a transaction is open.
  const stable = await offsetsAt(cluster, scope, "stable");
  return scope.partitions.map((partition, i) => ({
    partition,
    start: starts[i] ?? 0,
    lastStableOffset: stable[i] ?? 0,
    end: ends[i] ?? 0,
  }));
}

export async function browse<Item>(
  cluster: Cluster,
  request: BrowseRequest<Item>,
): Promise<BrowsedPage<Item>> {
  return await new Browser(cluster, request).page();
}

interface Found<Item> {
  readonly item: Item;
  readonly offset: number;
  /** The timestamp, negated for "newest": the lowest rank is returned first. */
  readonly rank: number;
  readonly bytes: number;
}

interface Scan<Item> {
  readonly partition: number;
  readonly lastStableOffset: number;
  /** The offsets that have not been read. */
  start: number;
  end: number;
  /** Selected records that have not been returned, the next one first. */
  found: Found<Item>[];
  /** The rank of the last record read. Unread records are assumed to rank after it. */
  frontier: number;
  /** The offsets in the next window, unless the round cannot afford them. */
  step: number;
}

const FIRST_STEP_MAX = 16;
const RECORD_OVERHEAD_BYTES = 16;
const STALL_MS = 10_000;
const ROUND_BYTES = 4 << 20;
const ROUND_PARTITIONS_MIN = 4;

function sizeOf({ key, value, headers }: ConsumerRecord): number {
  const own = RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  return headers.reduce((sum, one) => sum + 2 + one.key.length + (one.value?.length ?? 0), own);
}

class Browser<Item> {
  readonly #cluster: Cluster;
  readonly #request: BrowseRequest<Item>;
  readonly #scans: readonly Scan<Item>[];
  readonly #isForward: boolean;
  readonly #deadlineMs: number;
  /** The number of partitions that fit into a round; undefined until the first one has ended. */
  #width: number | undefined;
  #fetchedBytes = 0;
  #recordBytes = 0;
  #offsetsRead = 0;

  constructor(cluster: Cluster, request: BrowseRequest<Item>) {
    this.#cluster = cluster;
    this.#request = request;
    this.#isForward = request.order === "oldest";
    this.#deadlineMs = cluster.clock.monotonic() + request.budget.ms;
    const spans = new Map(request.spans.map((span) => [span[0], span]));
    const count = request.spans.filter(([, start, end]) => start < end).length;
    const step = Math.min(FIRST_STEP_MAX, 1 + Math.ceil(request.limit / count));
    this.#scans = request.bounds.flatMap(({ partition, lastStableOffset, ...log }) => {
      const [, from = 0, to = 0, frontier = -Infinity] = spans.get(partition) ?? [];
      const [start, end] = [Math.max(from, log.start), Math.min(to, log.end)];
      const scan = { partition, lastStableOffset, start, end, found: [], frontier, step };
      return start < end ? [scan] : [];
    });
  }

  async page(): Promise<BrowsedPage<Item>> {
    const items: Item[] = [];
    const overtaken = new Set<Scan<Item>>();
    while (items.length < this.#request.limit) {
      const next = this.#next();
      const rank = next?.found[0]?.rank ?? Infinity;
      const behind = this.#scans.filter(
        ({ found, start, end, frontier }) => found.length === 0 && start < end && frontier <= rank,
      );
      if (behind.length > 0 && (this.#offsetsRead === 0 || !this.#isSpent())) {
        await this.#read(this.#planRound(behind));
        continue;
      }
      const preceding = behind.filter(({ frontier }) => frontier < rank);
      if (next === undefined) break;
      if (preceding.length > 0 && this.#request.whenSpent !== "return") break;
      for (const scan of preceding) overtaken.add(scan);
      items.push((next.found.shift() as Found<Item>).item);
    }
    const remaining = this.#scans.flatMap((scan) => this.#remainder(scan));
    return { items, remaining, behind: overtaken.size };
  }

  #next(): Scan<Item> | undefined {
    const rankOf = (scan: Scan<Item> | undefined): number => scan?.found[0]?.rank ?? Infinity;
    let best: Scan<Item> | undefined;
    for (const scan of this.#scans) if (rankOf(scan) < rankOf(best)) best = scan;
    return best;
  }

  #remainder({ partition, start, end, frontier, found: [next] }: Scan<Item>): PartitionSpan[] {
    if (next !== undefined) {
      const [from, to] = this.#isForward ? [next.offset, end] : [start, next.offset + 1];
      return [[partition, from, to, next.rank]];
    }
    if (start >= end) return [];
    return [frontier === -Infinity ? [partition, start, end] : [partition, start, end, frontier]];
  }

  #isSpent(): boolean {
    const bytes = Math.max(this.#fetchedBytes, this.#recordBytes);
    return (
      bytes >= this.#request.budget.bytes || this.#cluster.clock.monotonic() >= this.#deadlineMs
    );
  }

  /** Chooses the partitions without a frontier, or else those that come next, and their steps. */
  #planRound(behind: readonly Scan<Item>[]): Scan<Item>[] {
    const unsampled = behind.filter(({ frontier }) => frontier === -Infinity);
    const width = this.#width ?? ROUND_PARTITIONS_MIN;
    const scans =
      unsampled.length > 0
        ? unsampled
        : behind.toSorted((a, b) => a.frontier - b.frontier).slice(0, width);
    const affordable = Math.floor(ROUND_BYTES / scans.length / this.#bytesPerOffset());
    for (const scan of scans) scan.step = Math.max(1, Math.min(scan.step, affordable));
    return scans;
  }

  /** Reads one window of each partition. A window that the budget cuts short is discarded. */
  async #read(scans: readonly Scan<Item>[]): Promise<void> {
    const cluster = this.#cluster;
    const { topic, signal } = this.#request;
    const all = scans.map((scan) => this.#window(scan));
    let pending = all;
    const step = scans.reduce((sum, scan) => sum + scan.step, 0) / scans.length;
    let bytesEach = Math.ceil(2 * step * this.#bytesPerOffset());
    // The first window of a call must complete, or a continued search might never advance.
    const required = this.#offsetsRead === 0 ? all[0] : undefined;
    const shouldStop = (next: ReadWindow | undefined): boolean =>
      this.#isSpent() && next !== required;
    while (pending.length > 0) {
      signal.throwIfAborted();
      if (cluster.clock.monotonic() > this.#deadlineMs + STALL_MS) {
        throw new Fault("network", `The brokers return no records of ${topic}: try again`);
      }
      const attempt = () => {
        const windows = pending.filter(({ offset, end }) => offset < end);
        return advanceWindows(cluster, topic, {
          windows: this.#isSpent() ? windows.slice(0, 1) : windows,
          bytesEach,
          shouldStop,
        });
      };
      this.#fetchedBytes += await cluster.persist(attempt, { signal });
      for (const window of pending) if (window.offset >= window.end) window.finish();
      pending = pending.filter(({ offset, end }) => offset < end);
      bytesEach = 4 * Math.max(bytesEach, 16 << 10);
      if (shouldStop(pending[0])) break;
    }
    const fitting = (ROUND_BYTES * all.length) / (this.#fetchedBytes + 1);
    this.#width ??= Math.max(ROUND_PARTITIONS_MIN, Math.floor(fitting));
  }

  #bytesPerOffset(): number {
    return (this.#recordBytes + 1) / (this.#offsetsRead + 1);
  }

  #window(scan: Scan<Item>): ReadWindow & { finish(): void } {
    const { limit, select, budget } = this.#request;
    const isForward = this.#isForward;
    const start = isForward ? scan.start : Math.max(scan.start, scan.end - scan.step);
    const end = isForward ? Math.min(scan.end, scan.start + scan.step) : scan.end;
    const found: Found<Item>[] = [];
    let frontier: number | undefined;
    let isTrimmed = false;
    let foundBytes = 0;
    return {
      partition: scan.partition,
      lastStableOffset: scan.lastStableOffset,
      offset: start,
      end,
      visit: async (record, state) => {
        const { offset, timestamp } = record;
        // A frontier must survive JSON as a safe integer, whatever the producer has sent.
        const timeMs = Math.max(-1, Math.min(timestamp, Number.MAX_SAFE_INTEGER));
        const rank = isForward ? timeMs : -timeMs;
        if (isForward || frontier === undefined) frontier = rank;
        const bytes = sizeOf(record);
        this.#recordBytes += bytes;
        // Going forward, everything after a dropped record is read again by the next window.
        const item = isForward && isTrimmed ? undefined : await select(record, state);
        if (item === undefined) return;
        found.push({ item, offset, rank, bytes });
        foundBytes += bytes;
        while (found.length > limit || (found.length > 1 && foundBytes > budget.bytes)) {
          foundBytes -= (isForward ? found.pop() : found.shift())?.bytes ?? 0;
          isTrimmed = true;
        }
      },
      finish: () => {
        this.#offsetsRead += end - start;
        scan.step *= 4;
        scan.found = isForward ? found : found.reverse();
        const last = isTrimmed ? scan.found.at(-1) : undefined;
        scan.frontier = last?.rank ?? frontier ?? scan.frontier;
        if (isForward) scan.start = last === undefined ? end : last.offset + 1;
        else scan.end = last?.offset ?? start;
      },
    };
  }
}

// Follows a topic, and keeps its latest records.

import { useEffect, useState } from "preact/hooks";
import type { RecordView } from "../../../server/records/view.ts";
import { asApiError, call, type OutputOf, poll } from "../../lib/api.ts";
import { RECORDS_MAX, type RecordFeed, type RecordQuery } from "./loading.ts";

type Scope = Omit<RecordQuery, "order" | "timeMs" | "offset">;
type Response = OutputOf<"records.tail">;

const EVERY_MS = 1000;
/** Records that arrive faster are skipped, which limits the load of a tail on the node. */
const RECORDS_PER_SECOND = 50;
/** Each record can be followed by a transaction marker. */
const OFFSETS_PER_RECORD = 2;

interface TailFeed extends RecordFeed {
  /** Offsets that were not read, because records arrived faster than the tail shows them. */
  readonly skipped: number;
  /** The records that have arrived since the tail was started. */
  readonly received: number;
  readonly isRecreated?: boolean;
  /** Where the next request continues, and when the last one was sent. */
  readonly cursor?: Pick<Response, "position" | "topicId"> & { readonly sentMs: number };
}

/** One response has a budget of bytes, which large records spend before they reach `countMax`. */
async function catchUp(scope: Scope, first: Response & { countMax: number }, signal: AbortSignal) {
  let { records, remaining, read, unread, behind } = first;
  const { countMax } = first;
  while (unread > 0 && records.length < countMax && read < countMax * OFFSETS_PER_RECORD) {
    const search = { ...scope, order: "newest", spans: remaining } as const;
    const page = await call("records.browse", search, signal);
    const hasAdvanced = JSON.stringify(page.remaining) !== JSON.stringify(remaining);
    [records, read] = [[...records, ...page.records], read + page.read];
    ({ remaining, unread, behind } = page);
    if (!hasAdvanced) break;
  }
  return { records, unread, behind };
}

async function advance(scope: Scope, feed: TailFeed, signal: AbortSignal): Promise<TailFeed> {
  const sentMs = Date.now();
  const { sentMs: lastSentMs = sentMs, ...cursor } = feed.cursor ?? {};
  const unstable = (feed.records ?? [])
    .filter(({ state }) => state === "unstable")
    .map(({ partition, offset }) => ({ partition, offset }));
  const tail = await call("records.tail", { ...scope, ...cursor, unstable }, signal);
  // A hidden tab does not poll, so it has more to catch up with.
  const seconds = Math.ceil((sentMs - lastSentMs) / 1000);
  const countMax = Math.min(RECORDS_MAX, RECORDS_PER_SECOND * seconds);
  const { records, unread, behind } = await catchUp(scope, { ...tail, countMax }, signal);
  const { position, topicId, offline, settled } = tail;
  const isRecreated = (feed.cursor?.topicId ?? topicId) !== topicId;
  const withState = (record: RecordView): RecordView => ({
    ...record,
    ...settled.find((one) => one.partition === record.partition && one.offset === record.offset),
  });
  const added = records.map((one, i) => (i === records.length - 1 ? { ...one, gap: unread } : one));
  const earlier = isRecreated ? [] : (feed.records ?? []).map(withState);
  return {
    records: [...added, ...earlier].slice(0, RECORDS_MAX),
    skipped: feed.skipped + unread,
    received: feed.cursor === undefined ? 0 : feed.received + records.length,
    isRecreated: isRecreated || feed.isRecreated === true,
    offline,
    behind: records.length > 0 ? behind : (feed.behind ?? 0),
    cursor: { position, topicId, sentMs },
  };
}

export function useTail({ order, timeMs, offset, ...scope }: RecordQuery): TailFeed {
  const [feed, setFeed] = useState<TailFeed>({ skipped: 0, received: 0 });
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    let latest: TailFeed = { skipped: 0, received: 0 };
    const step = async (): Promise<void> => {
      try {
        latest = await advance(scope, latest, signal);
      } catch (error) {
        latest = { ...latest, error: asApiError(error) };
      }
      if (!signal.aborted) setFeed(latest);
    };
    setFeed(latest);
    void poll(step, EVERY_MS, signal);
    return () => controller.abort();
  }, [JSON.stringify(scope)]);
  return feed;
}

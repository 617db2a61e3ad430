// Loads records page by page, or follows a topic. Both keep a limited number of them.

import { useEffect, useState } from "preact/hooks";
import type { RecordView } from "../../../server/records/view.ts";
import { type ApiError, asApiError, call, type OutputOf, poll } from "../../lib/api.ts";
import { SharedValue, useShared } from "../../lib/store.ts";
import type { RecordQuery } from "./search.ts";

type Spans = OutputOf<"records.browse">["remaining"];

const PAGE_RECORDS = 50;
const PAGED_RECORDS_MAX = 500;
const TAIL_RECORDS_MAX = 100;
const TAIL_EVERY_MS = 1000;

const revision = new SharedValue(0);

/** Restarts the search, after records were produced or deleted. */
export function reloadRecords(): void {
  revision.set(revision.value + 1);
}

export interface RecordFeed {
  /** Undefined until the first response. */
  readonly records?: readonly RecordView[];
  readonly error?: ApiError | undefined;
  /** Partitions without a leader, which could not be read. */
  readonly offline?: number;
  /** Partitions that were not read as far as the records shown. */
  readonly behind?: number;
}

interface PagedFeed extends RecordFeed {
  readonly remaining?: Spans;
  /** The number of offsets searched so far, and of those left. */
  readonly read: number;
  readonly unread: number;
  /** All matches so far, of which only the last are kept. */
  readonly found: number;
  readonly isBusy: boolean;
}

const FIRST_PAGE: PagedFeed = { read: 0, unread: 0, found: 0, isBusy: true };

export function usePages(query: RecordQuery): PagedFeed & { readonly loadMore: () => void } {
  const key = JSON.stringify([query, useShared(revision)]);
  const [feed, setFeed] = useState(FIRST_PAGE);
  const [next, setNext] = useState<{ key: string; spans: Spans | undefined } | undefined>(
    undefined,
  );
  const spans = next?.key === key ? next.spans : undefined;
  useEffect(() => {
    const controller = new AbortController();
    const before = spans === undefined ? FIRST_PAGE : feed;
    const show = (change: Partial<PagedFeed>): void => {
      if (!controller.signal.aborted)
        setFeed({ ...before, error: undefined, isBusy: false, ...change });
    };
    if (spans === undefined) setNext(undefined);
    show({ isBusy: true });
    const isFiltered = query.filters !== undefined;
    const limit = PAGE_RECORDS - (isFiltered ? 0 : before.found % PAGE_RECORDS);
    call("records.browse", { ...query, spans, limit }, controller.signal).then(
      (page) => {
        const records = [...(before.records ?? []), ...page.records].slice(-PAGED_RECORDS_MAX);
        const totals = { read: before.read + page.read, found: before.found + page.records.length };
        const offline = Math.max(before.offline ?? 0, page.offline);
        // A response is short, or even empty, if the node has spent its budget.
        const isBusy =
          !isFiltered &&
          page.records.length < limit &&
          page.unread > 0 &&
          JSON.stringify(page.remaining) !== JSON.stringify(spans);
        show({ ...page, ...totals, records, offline, isBusy });
        if (isBusy && !controller.signal.aborted) setNext({ key, spans: page.remaining });
      },
      (error: unknown) => show({ error: asApiError(error) }),
    );
    return () => controller.abort();
  }, [key, spans]);
  // The copy makes a retry after an error a new request.
  return { ...feed, loadMore: () => setNext({ key, spans: feed.remaining?.slice() }) };
}

interface TailFeed extends RecordFeed {
  /** Offsets that the node did not read, because records arrived faster than it shows them. */
  readonly skipped: number;
  readonly received: number;
}

export function useTail({ order, timeMs, offset, ...scope }: RecordQuery): TailFeed {
  const [feed, setFeed] = useState<TailFeed>({ skipped: 0, received: 0 });
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    let position: Spans | undefined;
    let state: TailFeed = { skipped: 0, received: 0 };
    const step = async (): Promise<void> => {
      try {
        const tail = await call("records.tail", { ...scope, position }, signal);
        position = tail.position;
        state = {
          records: [...tail.records, ...(state.records ?? [])].slice(0, TAIL_RECORDS_MAX),
          skipped: state.skipped + tail.skipped,
          received: state.received + tail.records.length,
          offline: tail.offline,
          behind: tail.records.length > 0 ? tail.behind : (state.behind ?? 0),
        };
      } catch (error) {
        state = { ...state, error: asApiError(error) };
      }
      if (!signal.aborted) setFeed(state);
    };
    setFeed(state);
    void poll(step, TAIL_EVERY_MS, signal);
    return () => controller.abort();
  }, [JSON.stringify(scope)]);
  return feed;
}

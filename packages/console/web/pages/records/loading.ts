// Loads the records of a search page by page, and keeps a limited number of them.

import { useEffect, useState } from "preact/hooks";
import type { RecordView } from "../../../server/records/view.ts";
import { type ApiError, asApiError, call, type InputOf, type OutputOf } from "../../lib/api.ts";
import { SharedValue, useShared } from "../../lib/store.ts";

export type RecordQuery = Omit<InputOf<"records.browse">, "spans" | "filter">;
type Spans = OutputOf<"records.browse">["remaining"];

const PAGE_RECORDS = 50;
/** The rows that a search or a live tail keeps. */
export const RECORDS_MAX = 500;

const revision = new SharedValue(0);

/** Repeats the search from its start. */
export function reloadRecords(): void {
  revision.set(revision.value + 1);
}

export interface ListedRecord extends RecordView {
  /** The number of offsets that a live tail has skipped before this record. */
  readonly gap?: number;
}

export interface RecordFeed {
  /** Undefined until the first response. */
  readonly records?: readonly ListedRecord[];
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
  /** The paths in filters that none of the searched records has. */
  readonly missingPaths?: readonly string[];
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
        const records = [...(before.records ?? []), ...page.records].slice(-RECORDS_MAX);
        const totals = { read: before.read + page.read, found: before.found + page.records.length };
        const offline = Math.max(before.offline ?? 0, page.offline);
        // A response is short, or even empty, if the node has spent its budget.
        const isBusy =
          !isFiltered &&
          page.records.length < limit &&
          page.unread > 0 &&
          JSON.stringify(page.remaining) !== JSON.stringify(spans);
        const missingPaths = page.missingPaths.filter(
          (one) => before.missingPaths?.includes(one) ?? true,
        );
        show({ ...page, ...totals, records, offline, missingPaths, isBusy });
        if (isBusy && !controller.signal.aborted) setNext({ key, spans: page.remaining });
      },
      (error: unknown) => show({ error: asApiError(error) }),
    );
    return () => controller.abort();
  }, [key, spans]);
  // The copy makes a retry after an error a new request.
  return { ...feed, loadMore: () => setNext({ key, spans: feed.remaining?.slice() }) };
}

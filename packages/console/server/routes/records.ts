// Browses, tails and exports records. The browser holds the position, so the node keeps
// nothing between two calls, however busy the topic or slow the tab.

import { createHash } from "node:crypto";
import type { ConsumerRecord } from "@odradek/client";
import { HttpError } from "@odradek/http";
import {
  browse,
  type PartitionSpan,
  offsetsAt,
  type PartitionBounds,
  readBounds,
} from "@odradek/operations/records/browse";
import type { RecordState } from "@odradek/operations/records/windows";
import {
  type InputParser,
  int32,
  integer,
  list,
  name,
  object,
  oneOf,
  optional,
  type ParsedBy,
  text,
} from "../input.ts";
import { csvHeader, csvLine, jsonLine } from "../records/export.ts";
import { FILTER, matcherOf, type ViewFilter } from "../records/filter.ts";
import { CONTENT_FORMATS } from "../records/formats.ts";
import { INTERNAL_DECODERS } from "../records/internal_topics.ts";
import { cellText, fieldReader } from "../records/json_fields.ts";
import { recordView, truncated } from "../records/view.ts";
import { settledStates } from "../records/settled_states.ts";
import { type NeededAcl, type RouteContext, route } from "../route.ts";
import { topicNamed } from "./topics.ts";

/** The limits of one call: records, characters per string, and what it may read. */
const PAGE = { limit: 50, lengthMax: 400, budget: { bytes: 32 << 20, ms: 2000 } };
const EXPORT = { limit: 1000, lengthMax: Infinity, budget: { bytes: 8 << 20, ms: 2000 } };
/** A tail repeats every second, so it reads much less. */
const TAIL_BUDGET = { bytes: 2 << 20, ms: 300 };

const SPAN: InputParser<PartitionSpan> = {
  parse(value, path) {
    const numbers = list(integer(Number.MIN_SAFE_INTEGER), 4).parse(value, path);
    const [frontier] = numbers.slice(3);
    const offsets = list(integer(), 3).parse(numbers.slice(0, 3), path);
    const [partition = -1, start = 0, end = 0] = offsets;
    return frontier === undefined ? [partition, start, end] : [partition, start, end, frontier];
  },
};
const SPANS = optional(list(SPAN, 100_000));
const FORMAT = optional(oneOf(CONTENT_FORMATS));
const FORMATS = { keyFormat: FORMAT, valueFormat: FORMAT };
export const RECORD_ADDRESS = { topic: name, partition: int32, offset: integer() };
const SCOPE = {
  ...FORMATS,
  topic: name,
  partition: optional(int32),
  filter: optional(FILTER),
  /** Combined with each other and with `filter`. */
  filters: optional(list(FILTER, 8)),
  match: optional(oneOf(["all", "any"])),
  /** The paths of the JSON fields to return with each record. */
  fields: optional(list(text(200), 8)),
};
const SEARCH = {
  ...SCOPE,
  order: oneOf(["newest", "oldest"]),
  /** The earliest timestamp for "oldest", and the latest for "newest". */
  timeMs: optional(integer()),
  /** Where to start, inclusive. Ignored with `spans`. */
  offset: optional(integer()),
  /** The `remaining` of the previous page. */
  spans: SPANS,
};
const SEARCH_INPUT = object(SEARCH);
type SearchInput = ParsedBy<typeof SEARCH_INPUT>;
type ScopeInput = Pick<SearchInput, keyof typeof SCOPE>;

const needsRead = ({ topic }: { readonly topic: string }): NeededAcl[] => [
  ["Read", "topic", topic],
];

function sizeOf(spans: readonly PartitionSpan[]): number {
  return spans.reduce((sum, [, start, end]) => sum + Math.max(0, end - start), 0);
}

/** Partitions without a leader are left out, so that the others can still be read. */
async function boundsOf({ topic, partition }: ScopeInput, context: RouteContext) {
  const { topicId, partitions: all } = await topicNamed(context, topic);
  const chosen = all.filter((one) => partition === undefined || one.partition === partition);
  if (chosen.length === 0)
    throw new HttpError(404, `Topic "${topic}" has no partition ${partition}`);
  const partitions = chosen.flatMap((one) => (one.leader === undefined ? [] : one.partition));
  const bounds = await readBounds(context.cluster, { topic, partitions });
  const offline = chosen.flatMap((one) => (one.leader === undefined ? one.partition : []));
  return { topicId, bounds, offline };
}

async function spansOf(
  { topic, order, timeMs, offset, spans }: SearchInput,
  bounds: readonly PartitionBounds[],
  { cluster }: RouteContext,
): Promise<readonly PartitionSpan[]> {
  if (spans !== undefined) return spans;
  const after = order === "newest" ? 1 : 0;
  const scope = { topic, partitions: bounds.map(({ partition }) => partition) };
  const byTime = timeMs === undefined ? undefined : await offsetsAt(cluster, scope, timeMs + after);
  return bounds.map(({ partition, start, end }, i) => {
    const found = byTime?.[i] ?? (offset === undefined ? undefined : offset + after);
    if (found === undefined) return [partition, start, end];
    const at = found < 0 ? end : Math.min(Math.max(found, start), end);
    return order === "newest" ? [partition, start, at] : [partition, at, end];
  });
}

function filtersOf({ filter, filters = [] }: ScopeInput): readonly ViewFilter[] {
  return filter === undefined ? filters : [filter, ...filters];
}

/** Timestamps can be out of order, so the offset of a time does not exclude all other records. */
function isInTime({ timestamp }: ConsumerRecord, { order, timeMs }: Partial<SearchInput>): boolean {
  return timeMs === undefined || (order === "newest" ? timestamp <= timeMs : timestamp >= timeMs);
}

/** The parts of a `browse` request that decode and filter. */
function selection(input: ScopeInput, context: RouteContext, lengthMax: number) {
  const { session, signal } = context;
  const { topic, keyFormat, valueFormat } = input;
  const decode = INTERNAL_DECODERS.get(topic) ?? session.schemas.decoder();
  const { matches, missingPaths } = matcherOf(filtersOf(input), input.match);
  const select = async (record: ConsumerRecord, state: RecordState) => {
    if (!isInTime(record, input)) return undefined;
    const view = await recordView(record, state, { decode, keyFormat, valueFormat });
    const readField = fieldReader(view.value?.text);
    if (!matches(view, readField)) return undefined;
    const fields = input.fields?.map((path) => cellText(readField(path)));
    return truncated(fields ? { ...view, fields } : view, lengthMax);
  };
  return { topic, select, signal, missingPaths };
}

type SearchExtent = typeof PAGE & { readonly whenSpent?: "wait" | "return" };

async function search(input: SearchInput, context: RouteContext, extent: SearchExtent) {
  const { missingPaths, ...selected } = selection(input, context, extent.lengthMax);
  const { bounds, offline } = await boundsOf(input, context);
  const spans = await spansOf(input, bounds, context);
  const page = await browse(context.cluster, {
    ...selected,
    bounds,
    spans,
    order: input.order,
    limit: extent.limit,
    budget: extent.budget,
    whenSpent: extent.whenSpent ?? "wait",
  });
  // A partition that has lost its leader during the search is still to be read.
  const remaining = [...page.remaining, ...spans.filter(([one]) => offline.includes(one))];
  const unread = sizeOf(remaining);
  const progress = { read: sizeOf(spans) - unread, unread, offline: offline.length };
  const { items: records, behind } = page;
  return { records, remaining, behind, missingPaths: [...missingPaths], ...progress };
}

/** A filter's value may be the content of a record. */
function auditedScope(input: ScopeInput): Record<string, unknown> {
  return { partition: input.partition, isFiltered: filtersOf(input).length > 0 };
}

const browseRecords = route({
  input: object({ ...SEARCH, limit: optional(integer(1, PAGE.limit)) }),
  concurrencyMax: 12,
  shown: (input) => auditedScope(input),
  needs: needsRead,
  run({ limit = PAGE.limit, ...input }, context) {
    // A match could otherwise be withheld until gigabytes of other partitions have been searched.
    const whenSpent = filtersOf(input).length === 0 ? "wait" : "return";
    return search(input, context, { ...PAGE, limit, whenSpent });
  },
});

const exportRecords = route({
  input: object({ ...SEARCH, format: oneOf(["csv", "jsonl"]), limit: integer(1) }),
  concurrencyMax: 2,
  needs: needsRead,
  async run(input, context) {
    const isCsv = input.format === "csv";
    const fields = isCsv ? input.fields : undefined;
    // Each field can be as large as the value.
    const budget = { ...EXPORT.budget, bytes: EXPORT.budget.bytes / (1 + (fields?.length ?? 0)) };
    const extent = { ...EXPORT, budget, limit: Math.min(input.limit, EXPORT.limit) };
    const { records, remaining, offline } = await search({ ...input, fields }, context, extent);
    if (offline > 0) {
      const problem = "A partition has no leader, so the export would be incomplete";
      throw new HttpError(503, `${problem}: export each other partition, or wait for a leader`);
    }
    const header = isCsv && input.spans === undefined ? csvHeader(fields) : "";
    const lines = records.map((record) => (isCsv ? csvLine : jsonLine)(input.topic, record));
    const cut = records.filter(({ key, value, headers }) =>
      [key, value, ...headers.map((one) => one.value)].some((one) => one?.isTruncated),
    );
    return {
      text: header + lines.join(""),
      count: records.length,
      truncated: cut.length,
      remaining,
    };
  },
  exported: (input, output) => {
    const { format, partition } = input;
    return { format, partition, isFiltered: filtersOf(input).length > 0, records: output?.count };
  },
});

const tailRecords = route({
  input: object({
    ...SCOPE,
    /** These two are from the previous response. */
    position: SPANS,
    topicId: optional(text(100)),
    /** The records that the page shows as uncommitted. */
    unstable: optional(list(object({ partition: int32, offset: integer() }), 1000)),
  }),
  shown: (input) => auditedScope(input),
  needs: needsRead,
  async run(input, context) {
    const { topic, unstable = [] } = input;
    const { topicId, bounds, offline } = await boundsOf(input, context);
    const isRecreated = (input.topicId ?? topicId) !== topicId;
    const position = new Map(isRecreated ? [] : input.position?.map((span) => [span[0], span]));
    const spans = bounds.map(({ partition, start, end }): PartitionSpan => {
      return [partition, position.get(partition)?.[2] ?? start, end];
    });
    const { items, remaining, behind } = await browse(context.cluster, {
      ...selection(input, context, PAGE.lengthMax),
      bounds,
      spans,
      order: "newest",
      limit: PAGE.limit,
      // The first call has to read from every partition, and none continues it.
      budget: input.position ? TAIL_BUDGET : { ...TAIL_BUDGET, ms: PAGE.budget.ms },
      whenSpent: "return",
    });
    // A partition that is offline keeps its position.
    for (const span of spans) position.set(span[0], span);
    const left = input.position === undefined ? [] : remaining;
    const request = { topic, bounds, budget: TAIL_BUDGET, signal: context.signal };
    return {
      records: items,
      /** The new offsets that this call has not read. `records.browse` can continue with them. */
      remaining: left,
      unread: sizeOf(left),
      read: sizeOf(spans) - sizeOf(remaining),
      settled: await settledStates(context.cluster, isRecreated ? [] : unstable, request),
      topicId,
      behind,
      offline: offline.length,
      position: [...position.values()],
    };
  },
});

/** Throws HttpError 404 if the record was deleted or compacted. */
export async function readRecord<T>(
  { topic, partition, offset }: Pick<ConsumerRecord, "topic" | "partition" | "offset">,
  context: RouteContext,
  select: (record: ConsumerRecord, state: RecordState) => Promise<T | undefined>,
): Promise<T> {
  const { bounds, offline } = await boundsOf({ topic, partition }, context);
  if (offline.length > 0) throw new HttpError(503, `Partition ${partition} has no leader`);
  const { items } = await browse(context.cluster, {
    topic,
    select,
    bounds,
    signal: context.signal,
    spans: [[partition, offset, offset + 1]],
    order: "oldest",
    limit: 1,
    budget: PAGE.budget,
  });
  if (items[0] !== undefined) return items[0];
  const what = `Partition ${topic}-${partition} has no record at offset ${offset}`;
  throw new HttpError(404, `${what}: it may have been deleted or compacted`);
}

/** Identifies a record's content. Its offset does not, if the topic is created again. */
export function digestOf({ timestamp, key, value }: ConsumerRecord): string {
  const hash = createHash("sha256").update(`${timestamp} ${key?.length} ${value?.length} `);
  return hash
    .update(key ?? "")
    .update(value ?? "")
    .digest("base64url");
}

const getRecord = route({
  input: object({ ...RECORD_ADDRESS, ...FORMATS }),
  concurrencyMax: 8,
  shown: ({ partition, offset }) => ({ partition, offset }),
  needs: needsRead,
  run(input, context) {
    const { select } = selection(input, context, Infinity);
    return readRecord(input, context, async (record, state) => {
      const view = await select(record, state);
      return view && { ...view, digest: digestOf(record) };
    });
  },
});

export const RECORD_ROUTES = {
  "records.browse": browseRecords,
  "records.tail": tailRecords,
  "records.get": getRecord,
  "records.export": exportRecords,
};

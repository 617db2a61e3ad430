// Metrics of requests: by API, over all threads that answer them.

import {
  countBelow,
  countOf,
  FETCH_OF_FOLLOWER,
  keyOfRow,
  quantileMs,
  type RequestCounts,
  ROWS,
  SIZE_BUCKETS,
  sizeQuantile,
  sumOf,
  type ThreadCounters,
  VERSIONS,
} from "@odradek/network";
import { apiName } from "@odradek/protocol/apis";
import { errorName } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";
import type { Family, Labels, Sample } from "../family.ts";
import type { Windows } from "../window.ts";

const QUANTILES = ["0.50", "0.75", "0.95", "0.98", "0.99", "0.999"] as const;
/** Exponents of the buckets for Prometheus: every second power of 2 from 2^6 to 2^26 us (67 s). */
const POWERS = Array.from({ length: 11 }, (_, i) => 6 + 2 * i);

/** Kafka counts their errors only under Fetch. */
const FETCH_KINDS = new Set(["FetchConsumer", "FetchFollower"]);

/** Counts by the request names of Kafka's metrics, which tell who fetches as well. */
export function requestCounts(
  threads: Iterable<ThreadCounters>,
): ReadonlyMap<string, RequestCounts> {
  const all = [...threads].map(({ requests }) => requests);
  const rows = Array.from({ length: ROWS }, (_, row) => sumOf(all.map((one) => one.of(row))));
  const followers = rows[FETCH_OF_FOLLOWER];
  const consumers = rows[Fetch.key];
  const named = rows.map((counts, row) => [apiName(keyOfRow(row)), counts] as const)
    .filter((_, row) => row !== FETCH_OF_FOLLOWER && row !== Fetch.key);
  const fetches = [
    ["Fetch", sumOf([consumers, followers])],
    ["FetchConsumer", consumers],
    ["FetchFollower", followers],
  ] as const;
  return new Map(
    [...named, ...fetches].filter((one): one is [string, RequestCounts] => one[1] !== undefined),
  );
}

/** `nowMs`: monotonic. */
export function requestFamilies(
  counts: ReadonlyMap<string, RequestCounts>,
  windows: Windows,
  nowMs: number,
): Family[] {
  const all = [...counts];
  return [
    {
      name: "kafka_network_requestmetrics_requests_total",
      help: "Answered requests.",
      type: "counter",
      samples: all.flatMap(([request, one]) => versionSamples(request, one)),
      isDetailed: true,
    },
    {
      name: "kafka_network_requestmetrics_errors_total",
      help: "Error codes in responses, including those of each topic or partition, and NONE.",
      type: "counter",
      samples: all.filter(([name]) => !FETCH_KINDS.has(name)).flatMap(([request, { errors }]) =>
        [...errors].map(([code, value]) => ({ labels: { request, error: errorName(code) }, value }))
      ),
      isDetailed: true,
    },
    ...summaries(counts, windows, nowMs),
    {
      name: "odradek_request_duration_seconds",
      help: "Time from request to response.",
      type: "histogram",
      samples: all.flatMap(([request, one]) => histogram({ request }, one)),
      isDetailed: true,
    },
    ...sizesOf(counts.get("Produce")),
    {
      name: "odradek_request_bytes_total",
      help: "Bytes of requests.",
      type: "counter",
      samples: all.map(([request, { bytesIn: value }]) => ({ labels: { request }, value })),
    },
    {
      name: "odradek_response_bytes_total",
      help: "Bytes of responses.",
      type: "counter",
      samples: all.map(([request, { bytesOut: value }]) => ({ labels: { request }, value })),
    },
  ];
}

const SUMMARIES = [
  ["totaltimems", "buckets", "Time from request to response, in ms, over one to two minutes."],
  ["requestqueuetimems", "queue", "Time that a request waited for its thread's turn, in ms."],
  [
    "localtimems",
    "local",
    "Time spent processing a request before it completed or had to wait, in ms.",
  ],
  [
    "remotetimems",
    "remote",
    "Time that a request waited for records, followers or earlier responses, in ms.",
  ],
  ["requestbytes", "sizes", "Request size, with a relative error of at most 50 percent."],
] as const;

function summaries(
  counts: ReadonlyMap<string, RequestCounts>,
  windows: Windows,
  nowMs: number,
): Family[] {
  const all = [...counts];
  const recent = windows.recent(
    new Map(all.flatMap(([request, one]) =>
      SUMMARIES.map(([name, of]) => [`${name} ${request}`, one[of]])
    )),
    nowMs,
  );
  return SUMMARIES.map(([name, of, help]) => ({
    name: `kafka_network_requestmetrics_${name}`,
    help,
    type: "summary",
    samples: all.flatMap(([request, one]): Sample[] => {
      const lately = recent.get(`${name} ${request}`) ?? one[of];
      const quantileOf = of === "sizes" ? sizeQuantile : quantileMs;
      const quantiles = (lately.some(Boolean) ? QUANTILES : []).map((quantile) => ({
        labels: { request, quantile },
        value: quantileOf(lately, Number(quantile)),
      }));
      return [...quantiles, { labels: { request }, value: countOf(one.buckets), suffix: "_count" }];
    }),
  }));
}

function versionSamples(request: string, { versions }: RequestCounts): Sample[] {
  return [...versions].flatMap((value, i) => {
    const version = i === VERSIONS - 1 ? "other" : i;
    return value === 0 ? [] : [{ labels: { request, version }, value }];
  });
}

/** Exponents of the buckets for sizes: every second power of 2 from 64 bytes to 256 MB. */
const SIZES = Array.from({ length: 12 }, (_, i) => 6 + 2 * i);

function sizesOf(produces: RequestCounts | undefined): Family[] {
  if (produces === undefined) return [];
  const countTo = (length: number): number =>
    produces.sizes.subarray(0, length).reduce((sum, one) => sum + one, 0);
  const all = countTo(SIZE_BUCKETS);
  return [{
    name: "odradek_produce_bytes",
    help: "Size of produce requests.",
    type: "histogram",
    samples: [
      ...SIZES.map((power) => ({
        labels: { le: 2 ** power - 1 },
        value: countTo(power + 1),
        suffix: "_bucket",
      })),
      { labels: { le: "+Inf" }, value: all, suffix: "_bucket" },
      { value: produces.bytesIn, suffix: "_sum" },
      { value: all, suffix: "_count" },
    ],
  }];
}

/** `ms`: all durations together. */
export function histogram(
  labels: Labels,
  { buckets, ms }: Pick<RequestCounts, "buckets" | "ms">,
): Sample[] {
  const count = countOf(buckets);
  const suffix = "_bucket";
  return [
    ...POWERS.map((power) => ({
      labels: { ...labels, le: 2 ** power / 1e6 },
      value: countBelow(buckets, power),
      suffix,
    })),
    { labels: { ...labels, le: "+Inf" }, value: count, suffix },
    { labels, value: ms / 1000, suffix: "_sum" },
    { labels, value: count, suffix: "_count" },
  ];
}

// Metrics of quotas: what clients use, and how long they have to wait.

import type { NodeBounds, UsageKind, UsageReport } from "@odradek/network";
import { type Family, gauge } from "../family.ts";

/** A metric of one kind of quota. */
interface Figure {
  readonly kind: UsageKind;
  readonly name: string;
  readonly help: string;
  readonly value: (usage: UsageReport) => number;
}

const rate = ({ perSecond }: UsageReport): number => perSecond;
const wait = ({ throttleMs }: UsageReport): number => throttleMs;
const WAIT = "Average throttle time of the client, in ms.";

const FIGURES: readonly Figure[] = [
  { kind: "Produce", name: "produce_byte_rate", help: "Bytes per second produced.", value: rate },
  { kind: "Produce", name: "produce_throttle_time", help: WAIT, value: wait },
  { kind: "Fetch", name: "fetch_byte_rate", help: "Bytes per second fetched.", value: rate },
  { kind: "Fetch", name: "fetch_throttle_time", help: WAIT, value: wait },
  {
    kind: "Request",
    name: "request_request_time",
    help: "Thread time used by the client, in percent of one thread.",
    value: rate,
  },
  { kind: "Request", name: "request_throttle_time", help: WAIT, value: wait },
  {
    kind: "ControllerMutation",
    name: "controllermutation_tokens",
    help: "Remaining burst quota of the client for partition creations and deletions.",
    value: ({ tokens }) => tokens,
  },
  {
    kind: "ControllerMutation",
    name: "controllermutation_mutation_rate",
    help: "Partitions per second created and deleted.",
    value: rate,
  },
  { kind: "ControllerMutation", name: "controllermutation_throttle_time", help: WAIT, value: wait },
];

/** Figures of the whole node, which have no labels. */
const TOTALS: readonly Figure[] = [
  {
    kind: "ExemptRequest",
    name: "request_exempt_request_time",
    help: "Thread time used by requests exempt from throttling, in percent of one thread.",
    value: rate,
  },
  {
    kind: "Connection",
    name: "socket_server_metrics_ip_connection_accept_throttle_time",
    help: "Average throttle time of connections closed for exceeding their IP quota, in ms.",
    value: wait,
  },
  {
    kind: "LeaderReplication",
    name: "leaderreplication_byte_rate",
    help: "Bytes per second sent to throttled replicas.",
    value: rate,
  },
  {
    kind: "FollowerReplication",
    name: "followerreplication_byte_rate",
    help: "Bytes per second fetched by throttled replicas.",
    value: rate,
  },
];

/** `nowMs`: monotonic. */
export function quotaFamilies(bounds: Iterable<NodeBounds>, nowMs: number): Family[] {
  const usages = Map.groupBy(
    [...bounds].flatMap((one) => one.usage.reports(nowMs)),
    ({ kind }) => kind,
  );
  return [
    ...FIGURES.map(
      ({ kind, name, help, value }): Family => ({
        name: `kafka_server_${name}`,
        help,
        type: "gauge",
        samples: (usages.get(kind) ?? []).map((usage) => ({
          labels: { user: encodeURIComponent(usage.user), client_id: usage.clientId },
          value: value(usage),
        })),
        isDetailed: true,
      }),
    ),
    ...TOTALS.map(({ kind, name, help, value }) =>
      gauge(`kafka_server_${name}`, help, averageOf((usages.get(kind) ?? []).map(value))),
    ),
  ];
}

/** The average of values, without those that are 0. */
function averageOf(values: readonly number[]): number {
  const some = values.filter((value) => value !== 0);
  return some.length === 0 ? 0 : some.reduce((sum, value) => sum + value, 0) / some.length;
}

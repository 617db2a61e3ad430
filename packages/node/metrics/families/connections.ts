// Metrics of connections, and of the bounds on what clients may use.

import {
  type Bound,
  BOUNDS,
  type LoginResult,
  type MemoryPool,
  type NodeBounds,
  type ThreadCounters,
} from "@odradek/network";
import { counter, type Family, gauge, type Sample } from "../family.ts";
import type { Rates } from "../rates.ts";

/** A thread that has listeners. */
export interface ListeningThread {
  /** Its number among those with the same listeners. */
  readonly processor: number;
  readonly counters: ThreadCounters;
  /** Names, in the order of their numbers. */
  readonly listeners: readonly string[];
}

/** Bounds at which a connection is not taken. */
const REJECTING: readonly Bound[] = [
  "max.connections.per.ip",
  "socket.listen.backlog.size",
  "connection_creation_rate",
];
const SOCKETS = "kafka_server_socket_server_metrics";

const LOGINS: readonly (readonly [name: string, result: LoginResult, help: string])[] = [
  ["successful_authentication_total", "successful authentication", "Successful authentications."],
  ["failed_authentication_total", "failed authentication", "Failed authentications."],
  [
    "successful_reauthentication_total",
    "successful reauthentication",
    "Successful re-authentications.",
  ],
  [
    "failed_reauthentication_total",
    "failed reauthentication",
    "Connections closed because re-authentication failed.",
  ],
  [
    "expired_connections_killed_count",
    "expired",
    "Connections closed because they did not re-authenticate in time.",
  ],
];

/** `nowMs`: monotonic. */
export function connectionFamilies(
  threads: readonly ListeningThread[],
  { rates, nowMs }: { readonly rates: Rates; readonly nowMs: number },
): Family[] {
  const each = (of: (counters: ThreadCounters, listener: number) => number): Sample[] =>
    threads.flatMap(({ processor, counters, listeners }) =>
      listeners.map((listener, i) => ({
        labels: { listener, networkProcessor: processor },
        value: of(counters, i),
      }))
    );
  return [
    {
      name: `${SOCKETS}_connection_count`,
      help: "Open connections.",
      type: "gauge",
      samples: each((counters, i) => counters.openCount(i)),
    },
    {
      name: `${SOCKETS}_connection_creation_total`,
      help: "Connections opened since the node started.",
      type: "counter",
      samples: each((counters, i) => counters.openedCount(i)),
    },
    {
      name: `${SOCKETS}_connection_accept_rate`,
      help: "Connections opened per second.",
      type: "gauge",
      samples: acceptRates(threads, (listener, count) =>
        rates.of(`connections ${listener}`, count, nowMs),
      ),
    },
    {
      name: `${SOCKETS}_connection_close_total`,
      help: "Connections closed since the node started.",
      type: "counter",
      samples: each((counters, i) => counters.closedCount(i)),
    },
    ...LOGINS.map(([name, result, help]): Family => ({
      name: `${SOCKETS}_${name}`,
      help,
      type: "counter",
      samples: each((counters, i) => counters.loginCount(i, result)),
    })),
    queueFamily(threads),
    ...failureFamilies(threads),
  ];
}

function queueFamily(threads: readonly ListeningThread[]): Family {
  return gauge(
    "kafka_network_requestchannel_requestqueuesize",
    "Connections whose next request waits while their thread serves others.",
    threads.reduce((sum, { counters }) => sum + counters.queuedCount, 0),
  );
}

function failureFamilies(threads: readonly ListeningThread[]): Family[] {
  return [
    counter(
      "odradek_denials_total",
      "Client operations denied by ACLs.",
      threads.reduce((sum, { counters }) => sum + counters.denials, 0),
    ),
    counter(
      "odradek_policy_violations_total",
      "Changes rejected by a guard or a topic policy.",
      threads.reduce((sum, { counters }) => sum + counters.policyViolations, 0),
    ),
    misroutedFamily(threads.map(({ counters }) => counters.wrongNodes)),
    counter(
      "odradek_fsync_journal_overflows_total",
      "Small appends that needed their own sync, because the journal was full or unavailable.",
      threads.reduce((sum, { counters }) => sum + counters.journalOverflows, 0),
    ),
    counter(
      "odradek_bugs_total",
      "Requests that failed because of a bug in Odradek.",
      threads.reduce((sum, { counters }) => sum + counters.bugs, 0),
    ),
  ];
}

/** By listener, of all threads together. */
function acceptRates(
  threads: readonly ListeningThread[],
  rateOf: (listener: string, count: number) => number,
): Sample[] {
  const opened = new Map<string, number>();
  for (const { counters, listeners } of threads) {
    for (const [i, name] of listeners.entries()) {
      opened.set(name, (opened.get(name) ?? 0) + counters.openedCount(i));
    }
  }
  return [...opened].map(([listener, count]) => ({
    labels: { listener },
    value: rateOf(listener, count),
  }));
}

/** `bounds`: by whose clients use what they bound, "broker" or "controller". */
export function boundFamilies(bounds: ReadonlyMap<string, NodeBounds>): Family[] {
  const all = [...bounds];
  const each = (of: (one: NodeBounds) => number): Sample[] =>
    all.map(([role, one]) => ({ labels: { role }, value: of(one) }));
  const byPool = (of: (pool: MemoryPool) => number): Sample[] =>
    all.flatMap(([role, { pools }]) =>
      Object.entries(pools).map(([pool, one]) => ({ labels: { role, pool }, value: of(one) }))
    );
  const counts = (names: readonly Bound[], label: string): Sample[] =>
    all.flatMap(([role, one]) =>
      names.map((name) => ({ labels: { role, [label]: name }, value: one.count(name) }))
    );
  return [
    {
      name: "odradek_bounds_met_total",
      help: "Times that a client limit was reached, by configuration key.",
      type: "counter",
      samples: counts(BOUNDS, "bound"),
    },
    {
      name: "odradek_connections_rejected_total",
      help: "Rejected connections, by the configuration key of the limit.",
      type: "counter",
      samples: counts(REJECTING, "reason"),
    },
    {
      name: "odradek_producer_states",
      help: "Pairs of a producer id and a replica, as counted against their limit.",
      type: "gauge",
      samples: each((one) => one.producerStates),
    },
    {
      name: "odradek_producer_states_limit",
      help: "Limit on producer states: odradek.producer.states.max. 0 for a controller.",
      type: "gauge",
      samples: each((one) => one.producerStatesMax),
    },
    {
      name: "odradek_held_bytes",
      help: "Memory used for requests and responses, by pool.",
      type: "gauge",
      samples: byPool((pool) => pool.usedBytes),
    },
    {
      name: "odradek_held_bytes_limit",
      help: "Size of each pool of memory for requests and responses.",
      type: "gauge",
      samples: byPool((pool) => pool.bytesMax),
    },
  ];
}

function misroutedFamily(byThread: readonly number[]): Family {
  return counter(
    "odradek_misrouted_connections_total",
    "Connections to other nodes that reached the wrong node or cluster.",
    byThread.reduce((sum, count) => sum + count, 0),
  );
}

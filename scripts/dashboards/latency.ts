// Latency: how long requests take, and where the time goes.

import type { Dashboard } from "./dashboard.ts";
import { byBroker, graph, of, type Panel, type Query, rate } from "./panels.ts";

const QUANTILES = [["0.5", "p50"], ["0.95", "p95"], ["0.99", "p99"], ["0.999", "p99.9"]] as const;

const RECORDED = "cluster_broker_request:odradek_request_duration_seconds:p99";

/** Where a request spends its time, by the names that Kafka gives them. */
const PARTS = {
  requestqueuetimems: "queue: waiting for the thread",
  localtimems: "local: processing",
  remotetimems: "remote: waiting for replicas or data",
};

export const latency: Dashboard = {
  uid: "odradek-latency",
  title: "Odradek / Latency",
  description: "Request latency and its components",
  variables: ["broker"],
  sections: {
    "Request latency, from the first byte to the response": [
      [
        duration("Produce"),
        duration("Fetch", "Includes waiting for data on idle topics, up to fetch.max.wait.ms"),
      ],
      [
        duration("JoinGroup", "Waits for all members of a group"),
        duration("OffsetCommit"),
      ],
      [slowest()],
    ],
    "Latency breakdown (p99)": [
      [parts("Produce"), parts("FetchConsumer"), parts("FetchFollower")],
    ],
    "Causes of latency": [
      [
        graph("Fsync", quantiles("odradek_fsync_duration_seconds_bucket"), { unit: "s" }),
        graph("Fsync p99 by Directory", [{
          expr: `${of("cluster_broker_dir:odradek_fsync_duration_seconds:p99")} >= 0`,
          legend: "{{broker}} {{dir}}",
        }], { unit: "s" }),
      ],
      [
        graph("Event Loop Lag p99", [{
          expr: `max by (broker, thread) (${of("nodejs_eventloop_lag_p99_seconds")})`,
          legend: "{{broker}} {{thread}}",
        }], { unit: "s", about: "The delay of each thread's timers" }),
        graph("Request Queue Size", [
          byBroker(of("kafka_network_requestchannel_requestqueuesize")),
        ], { about: "Connections that wait while their thread serves others" }),
        graph("Purgatory", [{
          expr: `sum by (delayedOperation) (${
            of("kafka_server_delayedoperationpurgatory_purgatorysize")
          })`,
          legend: "{{delayedOperation}}",
        }], { about: "Requests that wait for replicas or for data" }),
      ],
    ],
  },
};

function duration(request: string, about?: string): Panel {
  return graph(
    request,
    quantiles("odradek_request_duration_seconds_bucket", `request="${request}"`),
    { unit: "s", ...(about === undefined ? {} : { about }) },
  );
}

/** Over all chosen brokers. Without requests a quantile is no number, which `>= 0` leaves out. */
function quantiles(buckets: string, matchers = ""): Query[] {
  return QUANTILES.map(([quantile, legend]) => ({
    expr: `histogram_quantile(${quantile}, sum by (le) (${rate(buckets, matchers)})) >= 0`,
    legend,
  }));
}

function slowest(): Panel {
  return graph("p99 by Broker and Request", [{
    expr: `topk(10, ${of(RECORDED, `request!~"Fetch.*"`)} >= 0)`,
    legend: "{{broker}} {{request}}",
  }], { unit: "s", about: "The ten slowest, without fetches, which wait for data" });
}

function parts(request: string): Panel {
  return graph(
    `${request} Breakdown`,
    Object.entries(PARTS).map(([name, legend]) => ({
      expr: `max(${
        of(`kafka_network_requestmetrics_${name}`, `request="${request}",quantile="0.99"`)
      }) >= 0`,
      legend,
    })),
    { unit: "ms", about: "The slowest broker" },
  );
}

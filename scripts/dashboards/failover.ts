// Failover: what happened when a node went away, and how long it took.

import type { Dashboard } from "./dashboard.ts";
import { byBroker, graph, of, type Query, rate, SOURCE, stat } from "./panels.ts";

const MANAGER = "kafka_server_replicamanager";
const CONTROLLER = "kafka_controller_kafkacontroller";

export const failover: Dashboard = {
  uid: "odradek-failover",
  title: "Odradek / Failover",
  description: "Leader changes, elections and offline partitions",
  variables: ["broker"],
  annotations: [
    {
      name: "Chaos runs",
      datasource: { type: "grafana", uid: "-- Grafana --" },
      enable: true,
      hide: false,
      iconColor: "red",
      target: { type: "tags", tags: ["chaos"], matchAny: true, limit: 100 },
    },
    {
      name: "Node starts",
      datasource: SOURCE,
      enable: true,
      hide: false,
      iconColor: "blue",
      target: { refId: "Anno", expr: `${of("process_start_time_seconds")} * 1000`, interval: "" },
      useValueForTime: true,
      titleFormat: "{{broker}} started",
    },
  ],
  sections: {
    "Now": [[
      stat("Failover Seconds", `max(${of("odradek_failover_seconds")})`, {
        unit: "s",
        about: "From the last contact with a broker until its partitions had new leaders",
      }),
      stat("Fenced Brokers", `max(${of(`${CONTROLLER}_fencedbrokercount`)})`, { good: "none" }),
      stat("Unavailable Partitions", `max(${of(`${CONTROLLER}_offlinepartitionscount`)})`, {
        good: "none",
      }),
      stat("Under minimum ISR", `sum(${of(`${MANAGER}_underminisrpartitioncount`)})`, {
        good: "none",
      }),
      stat("Active Controllers", `sum(${of(`${CONTROLLER}_activecontrollercount`)})`, {
        good: "one",
      }),
    ]],
    "Leaders": [
      [
        graph("Leader Changes", [changes("odradek_leadership_changes_total")]),
        graph("Quorum Elections", [changes("odradek_raft_elections_total")]),
        graph("Leader Count", [byBroker(of(`${MANAGER}_leadercount`))]),
      ],
      [
        graph("ISR Shrinks and Expands", [
          { ...changes(`${MANAGER}_isrshrinks_total`), legend: "{{broker}} shrinks" },
          { ...changes(`${MANAGER}_isrexpands_total`), legend: "{{broker}} expands" },
        ]),
        graph("Fenced Brokers", [
          { expr: `max(${of(`${CONTROLLER}_fencedbrokercount`)})`, legend: "fenced" },
        ]),
        graph("Unavailable Partitions", [
          { expr: `max(${of(`${CONTROLLER}_offlinepartitionscount`)})`, legend: "without leader" },
          {
            expr: `sum(${of(`${MANAGER}_underminisrpartitioncount`)})`,
            legend: "under minimum ISR",
          },
          {
            expr: `sum(${of(`${MANAGER}_underreplicatedpartitions`)})`,
            legend: "under replicated",
          },
        ]),
      ],
    ],
    "Client impact": [[
      graph("Failover Seconds", [{
        expr: `max by (broker) (${of("odradek_failover_seconds")})`,
        legend: "{{broker}}",
      }], { unit: "s" }),
      graph("Messages In", [
        byBroker(rate("kafka_server_brokertopicmetrics_messagesin_total", `topic=""`)),
      ], { unit: "ops" }),
      graph("Failed Produce Requests", [
        byBroker(rate("odradek_rejected_produce_requests_total", `topic=""`)),
      ], { unit: "reqps" }),
    ]],
  },
};

/** How often it happened, not how often in a second: these are few. */
function changes(counter: string): Query {
  return byBroker(`increase(${of(counter)}[$__rate_interval])`);
}

// Kafka: broker health, throughput and resource usage.

import { BACKLOGS } from "./backlogs.ts";
import type { Dashboard } from "./dashboard.ts";
import { byBroker, graph, of, type Panel, type Query, rate, stat, table } from "./panels.ts";
import { PROCESS } from "./process.ts";
import { SHARE_GROUPS } from "./share_groups.ts";

const MANAGER = "kafka_server_replicamanager";
const LATE = `${MANAGER}_partitionswithlatetransactionscount`;
const CONTROLLER = "kafka_controller_kafkacontroller";
const TOPICS = "kafka_server_brokertopicmetrics";
/** Per topic; those without a topic are the sums of a broker, and would count twice. */
const CHOSEN = `topic!="",topic=~"$topic"`;

export const kafka: Dashboard = {
  uid: "odradek-kafka",
  title: "Odradek / Kafka",
  description: "Brokers: replication, throughput and resource usage",
  variables: ["broker", "topic", "partition"],
  sections: {
    "Health": [
      [
        stat("Brokers Online", `count(${of(`${MANAGER}_partitioncount`)})`, { good: "some" }),
        stat("Active Controllers", `sum(${of(`${CONTROLLER}_activecontrollercount`)})`, {
          good: "one",
        }),
        stat(
          "Unclean Leader Election Rate",
          `sum(${rate("kafka_controller_controllerstats_uncleanleaderelections_total")})`,
          { good: "none", unit: "ops", about: "Each may have lost acknowledged records" },
        ),
        stat("Online Replicas", `sum(${of(`${MANAGER}_partitioncount`)})`),
      ],
      [
        stat("Under Replicated Partitions", `sum(${of(`${MANAGER}_underreplicatedpartitions`)})`, {
          good: "none",
        }),
        stat("Partitions at minimum ISR", `sum(${of(`${MANAGER}_atminisrpartitioncount`)})`, {
          about: "They reject writes with acks=all if one more replica leaves the ISR",
        }),
        stat("Partitions under minimum ISR", `sum(${of(`${MANAGER}_underminisrpartitioncount`)})`, {
          good: "none",
          about: "They reject writes with acks=all",
        }),
        stat("Offline Partitions Count", `max(${of(`${CONTROLLER}_offlinepartitionscount`)})`, {
          good: "none",
          about: "Partitions without a leader",
        }),
      ],
    ],
    "Traffic": [
      [
        total("Total Incoming Byte Rate", "bytesin", "Bps"),
        total("Total Outgoing Byte Rate", "bytesout", "Bps"),
        total("Incoming Messages Rate", "messagesin", "ops"),
        total("Total Produce Request Rate", "totalproducerequests", "reqps"),
      ],
      [
        graph("Byte Rate", [byTopic("bytesin", "in"), byTopic("bytesout", "out")], { unit: "Bps" }),
        graph("Messages In Per Second", [byTopic("messagesin", "")], { unit: "ops" }),
      ],
      [
        graph("Produce Request Rate", requests("produce"), { unit: "reqps" }),
        graph("Fetch Request Rate", requests("fetch"), { unit: "reqps" }),
        graph("Errors by Code", [{
          expr: `sum by (request, error) (${
            rate("kafka_network_requestmetrics_errors_total", `error!="NONE"`)
          })`,
          legend: "{{request}} {{error}}",
        }], { unit: "ops", about: "Each partition of a response counts" }),
      ],
    ],
    "Replication and compaction": BACKLOGS,
    "Transactions": [
      [
        stat("Partitions with Late Transactions", `sum(${of(LATE)})`, {
          good: "none",
          about: "A transaction hangs, or its records have old timestamps",
        }),
        stat("Open Transactions", `sum(${of("odradek_transactional_ids", `state="open"`)})`),
        stat("Oldest Transaction", `max(${of("odradek_oldest_transaction_seconds")})`, {
          unit: "s",
        }),
      ],
      [
        graph("Completed Transactions", [
          {
            expr: `sum by (result) (${rate("odradek_transactions_ended_total")})`,
            legend: "{{result}}",
          },
        ], { unit: "ops" }),
        graph("Transaction Verification Failures", [
          byBroker(rate("odradek_transaction_verification_failures_total")),
        ], { unit: "ops", about: "Writes rejected because their transaction was not open" }),
      ],
    ],
    "Share groups": SHARE_GROUPS,
    "Threads and connections": [[
      idle("Network Processor Avg Idle", "kafka_network_socketserver_networkprocessoravgidle"),
      idle(
        "Request Handler Avg Idle",
        "kafka_server_kafkarequesthandlerpool_requesthandleravgidle",
      ),
      graph("Connection Count per Listener", [{
        expr: `sum by (broker, listener) (${
          of("kafka_server_socket_server_metrics_connection_count")
        })`,
        legend: "{{broker}} {{listener}}",
      }]),
    ]],
    "Authentication": [[
      graph("Failed Authentications", [byListener("failed_authentication_total")], {
        unit: "ops",
        about: "Invalid passwords and certificates; the node's log names the client addresses",
      }),
      graph("Successful Authentications", [byListener("successful_authentication_total")], {
        unit: "ops",
      }),
      graph("Time to Certificate Expiry", [{
        expr: `min by (broker) (${of("odradek_certificate_expiry_timestamp_seconds")}) - time()`,
        legend: "{{broker}}",
      }], { unit: "s", about: "The certificate that expires first on each broker" }),
    ]],
    "Process": [
      ...PROCESS,
      [
        graph("Heap", [byBroker(of("nodejs_heap_size_used_bytes"))], { unit: "bytes" }),
        graph("GC Time", [byBroker(rate("nodejs_gc_duration_seconds_sum"))], {
          unit: "percentunit",
          about: "Share of time; above 100% when several threads collect at once",
        }),
        graph("GC Count", [byBroker(rate("nodejs_gc_duration_seconds_count"))], { unit: "ops" }),
        graph("Threads", [{
          expr: `count by (broker) (${of("nodejs_eventloop_utilization")})`,
          legend: "{{broker}}",
        }]),
      ],
    ],
    "Disks": [
      [
        graph("Disk Reads", [byBroker(rate("kafka_server_kafkaserver_linux_disk_read_bytes"))], {
          unit: "Bps",
        }),
        graph("Disk Writes", [byBroker(rate("kafka_server_kafkaserver_linux_disk_write_bytes"))], {
          unit: "Bps",
        }),
      ],
      [table("Log Size", { broker: "Broker", topic: "Topic", partition: "Partition" }, [{
        name: "Size",
        unit: "bytes",
        expr: `topk(500, sum by (broker, topic, partition) (${
          of("kafka_log_log_size", `topic=~"$topic",partition=~"$partition"`)
        }))`,
      }])],
    ],
  },
};

function total(title: string, name: string, unit: string): Panel {
  return stat(title, `sum(${rate(`${TOPICS}_${name}_total`, `topic=""`)})`, { unit });
}

function byTopic(name: string, word: string): Query {
  return {
    expr: `sum by (topic) (${rate(`${TOPICS}_${name}_total`, CHOSEN)})`,
    legend: `{{topic}} ${word}`.trim(),
  };
}

function byListener(name: string): Query {
  return {
    expr: `sum by (broker, listener) (${rate(`kafka_server_socket_server_metrics_${name}`)})`,
    legend: "{{broker}} {{listener}}",
  };
}

function requests(api: "produce" | "fetch"): Query[] {
  return [["total", "all"], ["failed", "failed"]].map(([kind, word]) => ({
    expr: `sum by (broker) (${rate(`${TOPICS}_${kind}${api}requests_total`, `topic=""`)})`,
    legend: `{{broker}} ${word}`,
  }));
}

function idle(title: string, name: string): Panel {
  return graph(title, [{
    expr: `min by (broker) (${of(`${name}_percent`)})`,
    legend: "{{broker}}",
  }], { unit: "percentunit", about: "Near 0%, this broker is the bottleneck" });
}

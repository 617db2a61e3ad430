// Exporter: topics and consumer groups, by the names of the exporter that others run beside Kafka.

import type { Dashboard } from "./dashboard.ts";
import { graph, of, type Panel, rate, stat, table } from "./panels.ts";

const PARTITION = `topic=~"$topic",partition=~"$partition"`;
const GROUP = `consumergroup=~"$consumergroup",topic=~"$topic"`;
const LAG = "cluster_consumergroup_topic:kafka_consumergroup_lag:sum";
const ROW = { topic: "Topic", partition: "Partition" };
const GROUP_ROW = { consumergroup: "Group", ...ROW };

export const exporter: Dashboard = {
  uid: "odradek-exporter",
  title: "Odradek / Exporter",
  description: "Topics and consumer groups: replicas, offsets, lag",
  variables: ["broker", "topic", "partition", "consumergroup"],
  sections: {
    "Partitions": [
      [
        stat("Topics", `count(count by (topic) (${topicPartitions()}))`),
        stat("Partitions", `sum(max by (topic) (${topicPartitions()}))`),
        replicas("Replicas", "kafka_topic_partition_replicas"),
        replicas("In Sync Replicas", "kafka_topic_partition_in_sync_replica"),
      ],
      [
        replicas("Under Replicated", "kafka_topic_partition_under_replicated_partition", "none"),
        replicas("At minimum ISR", "kafka_cluster_partition_atminisr"),
        replicas("Under minimum ISR", "kafka_cluster_partition_underminisr", "none"),
        stat(
          "Partitions not on preferred node",
          `sum(${of("kafka_topic_partition_leader_is_preferred", PARTITION)} == bool 0)`,
          { about: "To fix, run odradek leader-election --election-type preferred" },
        ),
      ],
    ],
    "Messages": [[
      graph("Messages in per second", [{
        expr: `sum by (topic) (${
          rate("kafka_server_brokertopicmetrics_messagesin_total", `topic!="",topic=~"$topic"`)
        })`,
        legend: "{{topic}}",
      }], { unit: "ops" }),
      graph("Messages consumed per second", [{
        // An offset that is set back is no consumption.
        expr: `clamp_min(sum by (consumergroup, topic) (deriv(${
          of("kafka_consumergroup_current_offset_sum", GROUP)
        }[$__rate_interval])), 0)`,
        legend: "{{consumergroup}} {{topic}}",
      }], { unit: "ops" }),
      graph("Lag by Consumer Group", [{
        expr: `${LAG}{cluster="$cluster",${GROUP}}`,
        legend: "{{consumergroup}} {{topic}}",
      }]),
    ]],
    "Groups": [[
      groupCounts("Groups by Protocol", "group_count", "protocol"),
      groupCounts("Consumer Protocol Groups by State", "consumer_group_count", "state"),
      groupCounts("Streams Groups by State", "streams_group_count", "state"),
    ]],
    "Tables": [
      [
        table("Consumer Group Lag", GROUP_ROW, [
          { name: "Lag", expr: groupOffsets("kafka_consumergroup_lag") },
        ]),
        table("Consumer Group Offsets", GROUP_ROW, [
          { name: "Offset", expr: groupOffsets("kafka_consumergroup_current_offset") },
        ]),
      ],
      [
        table("Number of Partitions", { topic: "Topic" }, [
          { name: "Partitions", expr: `max by (topic) (${topicPartitions()})` },
        ]),
        table("Latest Offsets", ROW, [
          { name: "Offset", expr: offsets("kafka_topic_partition_current_offset") },
        ]),
        table("Oldest Offsets", ROW, [
          { name: "Offset", expr: offsets("kafka_topic_partition_oldest_offset") },
        ]),
      ],
    ],
  },
};

function groupCounts(title: string, metric: string, label: string): Panel {
  const counts = of(`kafka_server_group_coordinator_metrics_${metric}`);
  return graph(title, [{ expr: `sum by (${label}) (${counts})`, legend: `{{${label}}}` }]);
}

/** One broker reports it for the cluster, so the choice of brokers does not apply. */
function topicPartitions(): string {
  return `kafka_topic_partitions{cluster="$cluster",topic=~"$topic"}`;
}

/** While a partition changes its leader, two may tell of it: each counts once. */
function offsets(name: string): string {
  return `max by (topic, partition) (${of(name, PARTITION)})`;
}

function replicas(title: string, name: string, good?: "none"): Panel {
  return stat(title, `sum(${offsets(name)})`, good === undefined ? {} : { good });
}

function groupOffsets(name: string): string {
  return `max by (consumergroup, topic, partition) (${
    of(name, `${GROUP},partition=~"$partition"`)
  })`;
}

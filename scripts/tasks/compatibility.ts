// Tasks that compare responses, tool output and files with Apache Kafka's.

import type { Task } from "./task.ts";

export const COMPATIBILITY_TASKS: readonly Task[] = [
  {
    name: "compare-kafka",
    purpose: "Compares a node's responses with those recorded from Kafka",
    module: "test/compatibility/compare_kafka.ts",
    usage: "[--record] [--reactors N] [SET | SET/SCENARIO …]",
    details:
      "--record first rewrites the recorded responses, and needs Kafka. `tiered` needs MinIO.",
    smoke: { runs: ["core/cluster"], seconds: 5 },
    scheduled: ["--record", "--reactors 3"],
  },
  {
    name: "compare-metrics",
    purpose: "Compares the values of metrics with those of Kafka under the JMX exporter",
    module: "test/compatibility/metrics/main.ts",
    usage: "[--kafka-results FILE]",
    details: "--kafka-results saves Kafka's values, or reuses them if the file exists.",
    needs: ["Kafka"],
    smoke: { coveredBy: "test/compatibility/metrics/comparison_test.ts" },
    scheduled: [""],
  },
  {
    name: "check-tools",
    purpose: "Runs Kafka's tools and kcat against one or three nodes",
    module: "test/compatibility/check_tools.ts",
    usage: "[--reactors N,…] [--nodes 1|3] [--quick]",
    details: "--quick omits the tools for share groups and files.",
    needs: ["Kafka", "kcat"],
    smoke: { runs: ["--reactors 1 --quick"], seconds: 40 },
    scheduled: ["", "--nodes 3"],
  },
  {
    name: "applications",
    purpose: "Runs Flink, Spark, Debezium and other applications with TLS and ACLs under faults",
    module: "test/applications/main.ts",
    usage: "[--keep] [NAME …]",
    details:
      "docs/reference/applications.md has the names. The applications share one cluster. " +
      "Logs and data are kept after a failure, or with --keep. CI tests only the verdicts.",
    needs: ["JDK", "Python", "Go", "PostgreSQL", "Linux"],
    smoke: { coveredBy: "test/applications/verdicts_test.ts" },
    scheduled: [
      "flink flink-1",
      "spark",
      "debezium",
      "spring spring-consumer",
      "clickhouse otel rsyslog",
      "quix faust",
    ],
  },
  {
    name: "check-texts",
    purpose: "Compares CLI output with the recorded output of Kafka's tools",
    module: "test/compatibility/check_texts.ts",
    usage: "[--write]",
    details: "--write updates the tables of docs/reference/tool_output.md.",
    smoke: { runs: [""], seconds: 100 },
  },
  {
    name: "record-fixtures",
    purpose: "Records test/fixtures from Kafka, or the data of a release",
    module: "test/fixtures/record.ts",
    usage: "[configs] [directories] [responses] [tools] [--release VERSION [--checkout DIR]]",
    needs: ["Kafka"],
    smoke: { runs: ["configs"], seconds: 10 },
    scheduled: ["directories tools --release next"],
  },
  {
    name: "check-guards",
    purpose: "Checks that each guard and topic policy stops Kafka's tools",
    module: "test/compatibility/check_guards.ts",
    usage: "[--first-only]",
    needs: ["Kafka"],
    smoke: { runs: ["--first-only"], seconds: 6 },
  },
  {
    name: "check-data-dir",
    purpose: "Runs kafka-acls and kafka-configs against a node on Kafka's data directory",
    module: "test/data_directory/check_data_dir.ts",
    needs: ["Kafka"],
    smoke: { runs: [""], seconds: 25 },
  },
  {
    name: "check-kafka-reads",
    purpose: "Starts Kafka on a node's log directories, then the node again",
    module: "test/data_directory/check_kafka_reads.ts",
    usage: "[--kill-only]",
    needs: ["Kafka"],
    smoke: { runs: ["--kill-only"], seconds: 40 },
    scheduled: [""],
  },
];

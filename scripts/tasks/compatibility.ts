// Tasks that compare responses, tool output and files with Apache Kafka's.

import type { Task } from "./task.ts";

export const COMPATIBILITY_TASKS: readonly Task[] = [
  {
    name: "compare-kafka",
    purpose: "Compares a node's responses with Kafka's",
    module: "test/compatibility/compare_kafka.ts",
    usage: "[--secure] [--record] [AREA …]",
    details: "--record rewrites the recordings that `npm test` replays.",
    needs: ["Kafka"],
  },
  {
    name: "check-tools",
    purpose: "Runs Kafka's tools and kcat against one or three nodes",
    module: "test/compatibility/check_tools.ts",
    usage: "[--reactors N,…] [--nodes 1|3]",
    needs: ["Kafka", "kcat"],
  },
  {
    name: "check-texts",
    purpose: "Compares CLI output with the recorded output of Kafka's tools",
    module: "test/compatibility/check_texts.ts",
    usage: "[--recorded DIR] [--write]",
    details: "--write updates the tables of docs/reference/tool_output.md.",
  },
  {
    name: "check-vectors",
    purpose: "Checks the message schemas against messages encoded by Kafka",
    module: "scripts/checks/vectors.ts",
    usage: "DIR",
  },
  {
    name: "check-data-dir",
    purpose: "Starts a node on a Kafka data directory and authenticates its users",
    module: "test/data_directory/check_data_dir.ts",
    usage: "TAR EXPECTED.json",
  },
  {
    name: "check-kafka-reads",
    purpose: "Starts Kafka on a node's log directories, then the node again",
    module: "test/data_directory/check_kafka_reads.ts",
    needs: ["Kafka"],
  },
];

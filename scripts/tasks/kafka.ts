// Tasks that start Apache Kafka or its Java clients.

import type { Task } from "./task.ts";

export const KAFKA_TASKS: readonly Task[] = [
  {
    name: "kafka-tool",
    purpose: "Runs one of Kafka's command-line tools, such as kafka-topics",
    module: "test/harness/java/kafka_tool.ts",
    usage: "TOOL [ARGUMENT …]",
    needs: ["Kafka"],
  },
  {
    name: "check-kafka-groups",
    purpose: "Alternates Odradek and Kafka under running consumer and streams groups",
    module: "test/data_directory/groups/main.ts",
    usage: "[--first ours|kafka] [--reactors N]",
    needs: ["Kafka"],
  },
  {
    name: "check-kafka-share-groups",
    purpose: "Alternates Odradek and Kafka on a data directory with share groups",
    module: "test/data_directory/share/main.ts",
    usage: "[--first ours|kafka] [--reactors N] [--save]",
    details: "--save rewrites the directory that `npm test` uses.",
    needs: ["Kafka"],
  },
  {
    name: "migrate-cluster",
    purpose: "Migrates three Kafka nodes to Odradek and back under load",
    module: "test/migration/main.ts",
    usage:
      "[--from CHECKOUT] [--voters static|dynamic] [--signal TERM|KILL] [--kill-minutes N] " +
      "[--seed N] [--reactors N] [--set KEY=VALUE …]",
    details:
      "--from starts with an older checkout of Odradek instead of Kafka. --kill-minutes adds " +
      "random kills while the cluster is mixed.",
    needs: ["Kafka"],
  },
  {
    name: "migrate-mirror",
    purpose: "Runs MirrorMaker 2 from Kafka to Odradek and compares records and offsets",
    module: "test/migration/mirror.ts",
    needs: ["Kafka"],
  },
  {
    name: "migrate-blockers",
    purpose: "Checks that `odradek migrate check` names the blockers of Kafka clusters",
    module: "test/migration/blockers.ts",
    usage: "[metadata] [cluster] [outage] [feature] [zookeeper]",
    details: "`feature` needs Kafka 4.4 or later, and `zookeeper` Kafka 3.",
    needs: ["Kafka"],
  },
  {
    name: "clients",
    purpose: "Installs other client libraries and runs each against a node",
    module: "test/clients/main.ts",
    usage:
      "[--only records,transactions,groups,share] [--secure] [--embedded] [--records N] " +
      "[--reactors N] [--of kafka] [--features membership,static,patterns,transactions] " +
      "[CLIENT …]",
    details:
      "--of applies to `groups` and `share`, and --features to `groups`. --secure uses SCRAM " +
      "over TLS, and --embedded a broker of @odradek/testing.",
    needs: ["Kafka", "kcat", "Python", "Go"],
  },
  {
    name: "group-migration",
    purpose: "Moves running Java groups from the classic to the consumer protocol and back",
    module: "test/clients/groups/migration.ts",
    usage: "[--of kafka] [--reactors N]",
    needs: ["Kafka"],
  },
  {
    name: "exactly-once",
    purpose: "Kills nodes under transactional applications, Kafka Streams and Connect",
    module: "test/exactly_once/main.ts",
    usage:
      "[--of kafka] [--kills N] [--records N] [--lines N] [--reactors N] [processor] " +
      "[copiers] [streams] [streams-group] [connect]",
    details: "`processor` alone needs Kafka only with --of kafka.",
    needs: ["Kafka"],
  },
  {
    name: "queue-kills",
    purpose: "Kills workers, leaders and coordinators under the client's queue",
    module: "test/queues/main.ts",
    usage: "[--of kafka] [--workers N] [--records N] [--kills N] [--reactors N] [--history DIR]",
  },
  {
    name: "operations-on-kafka",
    purpose: "Runs the operational commands against three Kafka nodes under load",
    module: "test/integration/operations/kafka_run.ts",
    usage: "[--port N]",
    needs: ["Kafka"],
  },
  {
    name: "groups-beside-kafka",
    purpose: "Compares rebalance time and heartbeat cost with Kafka's",
    module: "test/measure/groups/beside_kafka.ts",
    usage: "[--rounds N] [--groups N] [--seconds N] [--warmup HEARTBEATS] [--reactors N]",
    needs: ["Kafka"],
  },
  {
    name: "share-beside-kafka",
    purpose: "Compares the CPU time and redelivery latency of share groups with Kafka's",
    module: "test/measure/share/beside_kafka.ts",
    usage: "[--rounds N] [--seconds N] [--warmup SECONDS] [--reactors N] [--consumers N]",
    needs: ["Kafka"],
  },
];

// Tasks that start Apache Kafka or its Java clients.

import type { Task } from "./task.ts";

export const KAFKA_TASKS: readonly Task[] = [
  {
    name: "kafka-tool",
    purpose: "Runs one of Kafka's command-line tools, such as kafka-topics",
    module: "test/harness/java/kafka_tool.ts",
    usage: "TOOL [ARGUMENT …]",
    needs: ["Kafka"],
    smoke: { runs: ["kafka-topics --version"], seconds: 2 },
  },
  {
    name: "kafka-archive",
    purpose: "Caches Kafka's loaded classes, so that later tasks start their JVMs faster",
    module: "test/harness/java/class_archive.ts",
    needs: ["Kafka"],
    smoke: { coveredBy: ".ci/run" },
  },
  {
    name: "kafka-suite",
    purpose: "Runs Apache Kafka's own integration tests against Odradek",
    module: "test/kafka_suite/main.ts",
    usage:
      "[--dir DIR [--resume | --retry]] [--jobs N] [--shard I/N] [--quick] [--reactors N] " +
      "[--reuse-processes] [--of kafka] [--planted] [--inventory] [--publish DIR …] " +
      "[AREA | CLASS[#METHOD] …]",
    details: "All tests take hours. test/kafka_suite/README.md explains the flags.",
    needs: ["Kafka", "namespaces"],
    smoke: {
      runs: [
        "--quick --reuse-processes --jobs 1 HeartbeatRequestTest OffsetCommitRequestTest " +
          "TxnOffsetCommitRequestTest WriteTxnMarkersRequestTest ListOffsetsRequestTest " +
          "TransactionsTest#testBasicTransactions",
      ],
      seconds: 160,
    },
    scheduled: [
      ...[1, 2, 3, 4, 5, 6].map((shard) => `--shard ${shard}/6 --dir {dir} --retry`),
      "--of kafka",
      "--planted",
    ],
  },
  {
    name: "check-kafka-groups",
    purpose: "Alternates Odradek and Kafka under running consumer and streams groups",
    module: "test/data_directory/groups/main.ts",
    usage: "[--first ours|kafka] [--handovers N] [--reactors N]",
    needs: ["Kafka"],
    smoke: { runs: ["--first kafka --handovers 1"], seconds: 60 },
    scheduled: [""],
  },
  {
    name: "check-kafka-share-groups",
    purpose: "Alternates Odradek and Kafka on a data directory with share groups",
    module: "test/data_directory/share/main.ts",
    usage: "[--first ours|kafka] [--handovers N] [--reactors N] [--save]",
    details: "--save rewrites the directory that `npm test` uses.",
    needs: ["Kafka"],
    smoke: { runs: ["--first kafka --handovers 1"], seconds: 20 },
    scheduled: [""],
  },
  {
    name: "migrate-rollback",
    purpose: "Uses each feature, follows the rollback check, and compares the records on Kafka",
    module: "test/migration/rollback/main.ts",
    usage: "[--from CHECKOUT|COMMIT] [--without-kafka]",
    details:
      "--from runs the nodes from another checkout, of 0.5.0 or later. --without-kafka stops " +
      "once the check passes.",
    needs: ["Kafka", "MinIO"],
    smoke: { runs: ["--without-kafka"], seconds: 25 },
    scheduled: [""],
  },
  {
    name: "migrate-mirror",
    purpose: "Runs MirrorMaker 2 from Kafka to Odradek and compares records and offsets",
    module: "test/migration/mirror.ts",
    usage: "[--small]",
    details: "--small uses clusters of one node instead of three.",
    needs: ["Kafka"],
    smoke: { runs: ["--small"], seconds: 50 },
    scheduled: [""],
  },
  {
    name: "migrate-blockers",
    purpose: "Checks that `odradek migrate check` names the blockers of Kafka clusters",
    module: "test/migration/blockers.ts",
    usage: "[metadata] [cluster] [outage] [feature] [zookeeper]",
    details: "`feature` needs Kafka 4.4 or later, and `zookeeper` Kafka 3.",
    needs: ["Kafka"],
    smoke: { runs: ["feature"], seconds: 8 },
    scheduled: [""],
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
    smoke: { runs: ["--only records --records 200 kcat"], seconds: 20 },
    scheduled: ["", "--secure"],
  },
  {
    name: "client-metrics",
    purpose: "Checks the metrics that clients push with promtool, and the memory for them",
    module: "test/clients/metrics/main.ts",
    usage: "[--pushes N] [java] [librdkafka] [franz-go] [names]",
    needs: ["Kafka", "Python", "Go", "promtool"],
    smoke: { runs: ["--pushes 3 names"], seconds: 10 },
    scheduled: [""],
  },
  {
    name: "kerberos",
    purpose:
      "Runs Kerberos-only clusters with Kafka's clients and brokers, and compares name rules",
    module: "test/security/kerberos/main.ts",
    usage: "[--ticket-seconds N] [--seed N] [rules] [cluster] [kafka]",
    needs: ["Kafka", "kcat", "MIT Kerberos"],
    smoke: { runs: ["--ticket-seconds 10 cluster"], seconds: 60 },
    scheduled: [""],
  },
  {
    name: "group-migration",
    purpose: "Moves running Java groups from the classic to the consumer protocol and back",
    module: "test/clients/groups/migration.ts",
    usage: "[--of kafka] [--groups N] [--reactors N]",
    needs: ["Kafka"],
    smoke: { runs: ["--groups 1"], seconds: 20 },
    scheduled: [""],
  },
  {
    name: "client-states",
    purpose: "Checks that Java and librdkafka make progress after each state that Kafka lacks",
    module: "test/clients/states/main.ts",
    usage: "[STATE …]",
    needs: ["Kafka", "Python"],
    smoke: { runs: [""], seconds: 90 },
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
    smoke: { runs: ["--kills 1 processor"], seconds: 30 },
    scheduled: [""],
  },
  {
    name: "queue-kills",
    purpose: "Kills workers, leaders and coordinators under the client's queue",
    module: "test/queues/main.ts",
    usage: "[--of kafka] [--workers N] [--records N] [--kills N] [--reactors N]",
    smoke: { runs: ["--workers 2 --records 1000 --kills 1"], seconds: 20 },
    scheduled: [""],
  },
  {
    name: "operations-on-kafka",
    purpose: "Runs the operational commands against three Kafka nodes under load",
    module: "test/integration/operations/kafka_run.ts",
    usage: "[--quick]",
    details: "--quick runs only the commands that move no replica and restart no node.",
    needs: ["Kafka"],
    smoke: { runs: ["--quick"], seconds: 30 },
    scheduled: [""],
  },
  {
    name: "quorum-conversion",
    purpose: "Makes a static quorum dynamic and replaces a voter with Kafka's tools, under load",
    module: "test/integration/operations/quorum_conversion.ts",
    usage: "[--dedicated] [--quick]",
    details: "--dedicated separates controllers and brokers. --quick only converts a single node.",
    needs: ["Kafka"],
    smoke: { runs: ["--quick"], seconds: 6 },
    scheduled: ["", "--dedicated"],
  },
];

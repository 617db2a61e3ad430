// Panels for the work that brokers have left to do: replication and compaction.

import { byBroker, graph, of, type Panel } from "./panels.ts";

const CLEANER = "kafka_log_logcleanermanager";

export const BACKLOGS: readonly (readonly Panel[])[] = [
  [
    graph(
      "Follower Lag",
      [byBroker(of("kafka_server_replicafetchermanager_maxlag", `clientId="Replica"`))],
      { about: "The records that the slowest follower on each broker lacks" },
    ),
    graph("Metadata Load Errors", [
      byBroker(of("kafka_server_brokermetadatametrics_metadata_load_error_count")),
    ]),
  ],
  [
    graph("Compaction Backlog", [byBroker(of("odradek_log_compaction_backlog_bytes"))], {
      unit: "bytes",
      about: "Dirty bytes of the logs that are above their min.cleanable.dirty.ratio",
    }),
    graph("Largest Dirty Ratio", [byBroker(of(`${CLEANER}_max_dirty_percent`))], {
      unit: "percent",
    }),
    graph("Uncleanable Partitions", [byBroker(of(`${CLEANER}_uncleanable_partitions_count`))]),
  ],
];

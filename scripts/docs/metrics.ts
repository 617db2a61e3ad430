// Lists the metric families that a node with a schema registry serves.

import { connect } from "@odradek/client";
import { certificateFamilies } from "@odradek/node/metrics/families/certificates";
import { queueFamilies } from "@odradek/node/metrics/families/share/queues";
import { MetricsText } from "@odradek/node/metrics/metrics";
import { mirrorFamilies } from "@odradek/node/mirroring/families";
import { backupFamilies } from "@odradek/node/tiered/backup_families";
import { tieredFamilies } from "@odradek/node/tiered/families";
import { StorageCounters } from "@odradek/tiered/counters";
import { eventually, until } from "../../test/harness/wait.ts";
import { exerciseMetrics } from "../../test/integration/metrics_load.ts";
import { table } from "./table.ts";

/** A metric is in the first section that matches its name. */
const SECTIONS = Object.entries({
  "Consumer groups and consumer lag": /_group_|consumergroup/,
  "Share groups": /share/,
  "Tiered storage": /_tiered_|brokertopicmetrics_(build)?remote/,
  Backup: /_backup_/,
  Mirroring: /_mirror_/,
  Throughput: /brokertopicmetrics/,
  Transactions: /transaction/,
  "KRaft quorum and controller": /raft|kafka_controller|failover/,
  "Schema registry and HTTP services": /_http_|schema_registry/,
  Quotas: /byte_rate|throttle_time|request_time|controllermutation/,
  "Process and threads": /process_|nodejs|idle_percent|reactor|build_info/,
  "Page cache": /log_cache/,
  "Disks, compaction and scrubbing":
    /disk|stall|fsync|logflush|logmanager|cleaner|compaction|scrub/,
  "Brokers and partitions": /broker|partition|replica|kafka_log|metadata|leader|follower|truncat/,
  "Requests and connections": /./,
});

/** A scrape omits these until their thread has responded, or their first measurement. */
const LATE = [
  /group_lag_seconds/,
  /http_responses/,
  /schema_registry/,
  /gc_duration/,
  /append_records_rate \d/,
  /log_size/,
  /partition_current_offset/,
];

/** The node has its metrics and its registry on the two ports after `port`. */
export async function metricTables(port: number): Promise<string[]> {
  const get = async (at: number, path: string) =>
    (await fetch(`http://127.0.0.1:${at}/${path}`)).text();
  const cluster = connect(`127.0.0.1:${port}`);
  await exerciseMetrics(cluster, port).finally(() => cluster.close());
  await eventually(() => get(port + 2, "subjects"));
  const tls = certificateFamilies(new Map([["", [{ expiryMs: 0, hasReloadFailed: false }]]]));
  const storage = { ...new StorageCounters().snapshot(), cacheBytes: 0, isReadOnly: false };
  const tiered = tieredFamilies({ partitions: [], storage, failures: 0 });
  const counts = { intervalMs: 0, points: 1, uploadedBytes: 0, errors: 0, exceptions: 0 };
  const backup = backupFamilies(
    { ...counts, lastPointMs: 1, isInProgress: false, needsFullPoint: false },
    1,
  );
  const partitions = [{ topic: "t", state: "mirroring", lagMs: 0 }];
  const link = {
    link: "l",
    partitions,
    problems: [],
    partitionCount: 1,
    copiedBytes: 0,
    errors: 0,
  };
  const jobs = { waiting: 0, running: 0, delayed: 0, dead: 0, finished: 0 };
  const ages = { oldestSeconds: 0, overdueSeconds: 0 };
  const letters = { deadLetterOffsets: 0, deadLetterTopics: [] };
  const queue = { queue: "q", isReadable: true, workers: 0, problems: [] };
  const queues = queueFamilies(new Map([["q", { ...queue, ...jobs, ...ages, ...letters }]]));
  const unused = [...queues, ...tls, ...tiered, ...backup, ...mirrorFamilies([link])];
  const optional = Buffer.concat(await new MetricsText().of(unused));
  const scrape = (path: string, expected: readonly RegExp[]) =>
    until(async () => {
      const text = `${await get(port + 1, path)}${optional}`;
      return expected.every((name) => name.test(text)) && text;
    });
  const families = (await scrape("metrics", LATE)).split("# HELP ").slice(1);
  const small = await scrape("public_metrics", [...LATE.slice(1, -2), /kafka_brokers/]);
  const rows = families.map((text) => {
    const [, name = "", help = "", type = ""] = /^(\w+) (.*)\n# TYPE \w+ (\w+)/.exec(text) ?? [];
    const labels = new Set(text.match(/(?<=[{,])(?!le=)\w+(?==")/g));
    // The load has no share group or tiered topic, so these have only their totals.
    if (/brokertopicmetrics_\w*(share|remote)|upload_lag/.test(name)) labels.add("topic");
    const mark = small.includes(`TYPE ${name} `) ? "" : " *";
    return [`\`${name}\`${mark}`, type, [...labels].join(", "), help];
  });
  const sections = Map.groupBy(rows, ([name = ""]) => SECTIONS.find(([, one]) => one.test(name)));
  return SECTIONS.flatMap((section) => [
    `### ${section[0]}`,
    table(["metric", "type", "labels", "description"], sections.get(section) ?? []),
  ]);
}

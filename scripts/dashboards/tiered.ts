// Tiered storage: sizes, uploads, remote reads and the object store's errors.

import type { Dashboard } from "./dashboard.ts";
import { byBroker, graph, of, type Query, rate, stat } from "./panels.ts";

const REMOTE = "kafka_server_brokertopicmetrics_remote";
const LAG_SECONDS = of("odradek_tiered_upload_lag_seconds");
const TOPICS = `topic!=""`;
const REMOTE_SIZE = of(`${REMOTE}logsizebytes`, TOPICS);
const LOCAL_SIZE = `${of("kafka_log_log_size")} and on (topic) ${REMOTE_SIZE}`;

export const tiered: Dashboard = {
  uid: "odradek-tiered",
  title: "Odradek / Tiered Storage",
  description: "Local and remote sizes, uploads, remote reads and backups",
  variables: ["broker"],
  sections: {
    "Sizes": [
      [
        stat("Remote Size", `sum(${REMOTE_SIZE})`, { unit: "bytes" }),
        stat("Remote Segments", `sum(${of(`${REMOTE}logmetadatacount`, TOPICS)})`),
        stat("Upload Lag", `max(${LAG_SECONDS})`, { unit: "s" }),
        stat("Halted Partitions", `sum(${of("odradek_tiered_halted_partitions")})`, {
          good: "none",
          about: "odradek tiered status shows the reason",
        }),
      ],
      [
        graph("Remote Size", sumBy("topic", REMOTE_SIZE), { unit: "bytes" }),
        graph("Local Size", sumBy("topic", LOCAL_SIZE), {
          unit: "bytes",
          about: "All replicas of tiered topics",
        }),
      ],
    ],
    "Uploads": [
      [
        graph("Uploaded", [byBroker(rate(`${REMOTE}copybytes_total`, TOPICS))], { unit: "Bps" }),
        graph("Lag in Bytes", sumBy("topic", of(`${REMOTE}copylagbytes`, TOPICS)), {
          unit: "bytes",
        }),
        graph("Lag in Time", [{ expr: `max by (topic) (${LAG_SECONDS})`, legend: "{{topic}}" }], {
          unit: "s",
          about: "How long the oldest waiting segment has been due",
        }),
      ],
    ],
    "Reads and requests": [
      [
        graph("Fetched", [byBroker(rate(`${REMOTE}fetchbytes_total`, TOPICS))], { unit: "Bps" }),
        graph("Cache", [byBroker(of("odradek_tiered_cache_bytes"))], { unit: "bytes" }),
      ],
      [
        graph("Store Requests", sumBy("operation", rate("odradek_tiered_store_requests_total")), {
          unit: "ops",
        }),
        graph("Store Errors", sumBy("operation", rate("odradek_tiered_store_errors_total")), {
          unit: "ops",
        }),
      ],
    ],
    "Backups": [
      [
        graph("Backup Age", [{ expr: `min(${of("odradek_backup_age_seconds")})`, legend: "age" }], {
          unit: "s",
          about: "Time since the newest complete backup began",
        }),
        graph("Backup Uploads", [byBroker(rate("odradek_backup_uploaded_bytes_total"))], {
          unit: "Bps",
        }),
        graph("Backup Errors", [byBroker(rate("odradek_backup_errors_total"))], { unit: "ops" }),
      ],
    ],
  },
};

function sumBy(label: string, expr: string): Query[] {
  return [{ expr: `sum by (${label}) (${expr})`, legend: `{{${label}}}` }];
}

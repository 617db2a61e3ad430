// Warns a reader of transactional records that has not chosen an isolation level. Kafka's default
// also returns aborted records, which look like duplicates.

import type { Connections } from "../../cluster/connections.ts";

const warned = new WeakMap<Connections, Set<string>>();

/** Warns once per cluster, topic and option. */
export function warnOfIsolation(
  cluster: Connections,
  topic: string,
  option = "isolationLevel",
): void {
  const all = warned.get(cluster) ?? new Set();
  const key = `${topic} ${option}`;
  if (all.has(key)) return;
  warned.set(cluster, all.add(key));
  const what = `Topic "${topic}" has transactional records, and aborted ones are read too`;
  const remedy = `Set ${option} to "read_committed", or to "read_uncommitted" if that is intended`;
  cluster.settings.onWarning({ code: "ODRADEK_READ_UNCOMMITTED", message: `${what}. ${remedy}` });
}

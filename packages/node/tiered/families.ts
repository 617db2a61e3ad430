// The metrics of tiered storage. Sizes and upload lag come from the reactors, so they do not depend
// on the store or the storage thread.

import type { StorageMetrics, TieredPartitionStatus } from "@odradek/tiered";
import type { TopicCounters } from "@odradek/tiered/counters";
import { counter, type Family, gauge, labelText } from "../metrics/family.ts";

export interface TieredSources {
  readonly partitions: readonly TieredPartitionStatus[];
  /** Undefined if the storage thread has not responded. */
  readonly storage: StorageMetrics | undefined;
  readonly failures: number;
}

const TOPICS = "kafka_server_brokertopicmetrics";

const FROM_REACTORS = [
  ["remotecopylagbytes", "Bytes of closed segments that are not uploaded.", "lagBytes"],
  ["remotecopylagsegments", "Closed segments that are not uploaded.", "lagSegments"],
  ["remotelogsizebytes", "Remote bytes of the partitions that this broker leads.", "remoteBytes"],
  ["remotelogmetadatacount", "Remote segments of these partitions.", "remoteSegments"],
] as const;

const FROM_STORAGE: readonly (readonly [name: string, help: string, of: keyof TopicCounters])[] = [
  ["remotecopybytes_total", "Bytes of uploaded segments.", "copyBytes"],
  ["remotecopyrequests_total", "Segment uploads that have started.", "copyRequests"],
  ["remotecopyerrors_total", "Failed uploads of segments and manifests.", "copyErrors"],
  ["remotefetchbytes_total", "Bytes read from remote segments.", "fetchBytes"],
  ["remotefetchrequests_total", "Reads from remote segments.", "fetchRequests"],
  ["remotefetcherrors_total", "Failed reads from remote segments.", "fetchErrors"],
  ["remotedeleterequests_total", "Deleted remote segments.", "deleteRequests"],
  ["remotedeleteerrors_total", "Failed attempts to delete remote segments.", "deleteErrors"],
  ["remotedeletelagbytes", "Bytes of expired segments that await deletion.", "deleteLagBytes"],
  ["remotedeletelagsegments", "Expired segments that await deletion.", "deleteLagSegments"],
  ["buildremotelogauxstaterequests_total", "Replica rebuilds from the store.", "rebuildRequests"],
  ["buildremotelogauxstateerrors_total", "Failed replica rebuilds.", "rebuildErrors"],
];

type Combine = (a: number, b: number) => number;

export function tieredFamilies({ partitions, storage, failures }: TieredSources): Family[] {
  return [
    ...FROM_REACTORS.map(([name, help, of]) => ({
      ...gauge(`${TOPICS}_${name}`, help, 0),
      ...byTopic(partitions.map((one) => [one.topic, one[of]])),
    })),
    {
      ...gauge("odradek_tiered_upload_lag_seconds", "How long the oldest upload has been due.", 0),
      ...byTopic(
        partitions.map(({ topic, lagMs }) => [topic, lagMs / 1000]),
        Math.max,
      ),
    },
    gauge(
      "odradek_tiered_halted_partitions",
      "Partitions whose uploads and deletions have stopped until an operator intervenes.",
      partitions.filter(({ isHalted }) => isHalted).length,
    ),
    counter("odradek_tiered_thread_failures_total", "Restarts of the storage thread.", failures),
    ...(storage === undefined ? [] : storageFamilies(storage)),
  ];
}

function storageFamilies(storage: StorageMetrics): Family[] {
  const byOperation = (name: "requests" | "errors", help: string): Family => ({
    name: `odradek_tiered_store_${name}_total`,
    help,
    type: "counter",
    samples: Object.entries(storage[name]).map(([operation, value]) => ({
      labels: { operation },
      value,
    })),
  });
  return [
    ...FROM_STORAGE.map(([name, help, of]) => ({
      ...(name.endsWith("_total") ? counter : gauge)(`${TOPICS}_${name}`, help, storage.total[of]),
      rows: byTopic([...storage.topics].map(([topic, one]) => [topic, one[of]])).rows,
    })),
    byOperation("requests", "Requests to the object store, without retries."),
    byOperation("errors", "Requests to the object store that have failed after their retries."),
    counter(
      "odradek_tiered_corrupt_objects_total",
      "Downloads and reads that have found a corrupt object.",
      storage.corruptObjects,
    ),
    gauge("odradek_tiered_cache_bytes", "Cached remote records and indexes.", storage.cacheBytes),
    gauge(
      "odradek_tiered_read_only",
      "1 if the broker does not write to the store, because a log directory is a copy.",
      Number(storage.isReadOnly),
    ),
  ];
}

/** One series for each topic, and as in Kafka one without a label for all of them. */
function byTopic(
  values: readonly (readonly [topic: string, value: number])[],
  combine: Combine = (a, b) => a + b,
): Required<Pick<Family, "samples" | "rows">> {
  const topics = new Map<string, number>();
  for (const [topic, value] of values) topics.set(topic, combine(topics.get(topic) ?? 0, value));
  const labels = [...topics.keys()].map((topic) => labelText("topic", topic));
  return {
    samples: [{ value: topics.values().reduce((all, one) => combine(all, one), 0) }],
    rows: { labels, values: [...topics.values()] },
  };
}

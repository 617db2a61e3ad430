// Metrics of the broker and of the cluster, as its main thread knows them.

import { addressText, type NodeId } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import { type Family, gauge, labelText } from "../family.ts";

export interface BrokerView {
  readonly image: ClusterImage;
  /** End offset of the metadata that all reactors have applied. */
  readonly appliedEndOffset: number;
  readonly state: BrokerState;
  readonly loadErrors: number;
}

/** The states of a broker, with Kafka's numbers. */
export const BROKER_STATES = { starting: 1, recovering: 2, running: 3, stopping: 6 } as const;
export type BrokerState = keyof typeof BROKER_STATES;

export function brokerFamilies(view: BrokerView): Family[] {
  const { image, appliedEndOffset, state, loadErrors } = view;
  return [
    gauge(
      "kafka_server_kafkaserver_brokerstate",
      "Broker state: 1 starting, 2 recovering, 3 running, 6 in controlled shutdown.",
      BROKER_STATES[state],
    ),
    gauge(
      "kafka_server_brokermetadatametrics_last_applied_record_offset",
      "Offset of the last metadata record that all threads have applied.",
      appliedEndOffset - 1,
    ),
    gauge(
      "kafka_server_brokermetadatametrics_metadata_load_error_count",
      "Metadata batches and snapshots that this broker could not load, and has skipped.",
      loadErrors,
    ),
    gauge(
      "odradek_metadata_lag_records",
      "Metadata records that at least one thread has not applied yet.",
      Math.max(0, image.endOffset - Math.max(0, appliedEndOffset)),
    ),
  ];
}

/**
 * kafka_exporter has each series once per cluster. Those that belong to no leader or coordinator
 * come from the live broker with the lowest id.
 */
export function reportsCluster({ brokers }: ClusterImage, nodeId: NodeId): boolean {
  if (brokers.get(nodeId)?.isFenced !== false) return false;
  return [...brokers.values()].every(({ id, isFenced }) => isFenced || id >= nodeId);
}

export function clusterFamilies(image: ClusterImage): Family[] {
  const brokers = [...image.brokers.values()].filter(({ isFenced }) => !isFenced);
  return [
    gauge("kafka_brokers", "Brokers of the cluster that are not fenced.", brokers.length),
    {
      name: "kafka_broker_info",
      help: "The brokers and their addresses.",
      type: "gauge",
      samples: brokers.map(({ id, endpoints: [first] }) => ({
        labels: { id, address: first === undefined ? "" : addressText(first) },
        value: 1,
      })),
    },
    {
      name: "kafka_topic_partitions",
      help: "Partitions of a topic.",
      type: "gauge",
      samples: [],
      *series() {
        for (const { name, partitions } of image.topics.values()) {
          yield [labelText("topic", name), partitions.length];
        }
      },
      isDetailed: true,
    },
  ];
}

// Metrics of the queues whose share groups this broker coordinates.

import type { QueueStatus } from "@odradek/operations/queues/status";
import type { Family } from "../../family.ts";

/** By name. Undefined: the queue has no recent measurement. */
export type MeasuredQueues = ReadonlyMap<string, QueueStatus | undefined>;

const STATES = ["waiting", "running", "delayed", "dead"] as const;

export function queueFamilies(measured: MeasuredQueues): Family[] {
  const queues = [...measured.values()].filter((status) => status !== undefined);
  const family = (
    name: string,
    help: string,
    field: "oldestSeconds" | "overdueSeconds" | "finished" | "deadLetterOffsets",
  ): Family => ({
    name,
    help,
    type: "gauge",
    samples: queues.flatMap(({ queue, [field]: value }) =>
      value === null ? [] : { labels: { queue }, value },
    ),
  });
  return [
    {
      name: "odradek_queue_unreadable",
      help: "1 if a queue's jobs cannot be counted, so that some of its other series are missing.",
      type: "gauge",
      samples: Array.from(measured, ([queue, status]) => ({
        labels: { queue },
        value: status?.isReadable === true ? 0 : 1,
      })),
    },
    {
      name: "odradek_queue_jobs",
      help: "Jobs of a queue by state: waiting, running, delayed or dead.",
      type: "gauge",
      samples: queues.flatMap((one) =>
        STATES.flatMap((state) => {
          const value = one[state];
          return value === null ? [] : { labels: { queue: one.queue, state }, value };
        }),
      ),
    },
    family(
      "odradek_queue_oldest_waiting_seconds",
      "Age of the oldest waiting job.",
      "oldestSeconds",
    ),
    family(
      "odradek_queue_overdue_seconds",
      "Time for which a queue's scheduler has been due to move a delayed job.",
      "overdueSeconds",
    ),
    family(
      "odradek_queue_finished_offsets",
      "Offsets that a queue has finished in all partitions. It grows while the queue moves.",
      "finished",
    ),
    family(
      "odradek_queue_dead_letter_offsets",
      "Sum of the end offsets of a queue's dead-letter topics. It grows with each dead letter.",
      "deadLetterOffsets",
    ),
  ];
}

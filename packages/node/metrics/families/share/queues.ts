// Metrics of the queues whose share groups this broker coordinates.

import type { QueueStatus } from "@odradek/operations/queues/status";
import type { Family } from "../../family.ts";

const STATES = ["waiting", "running", "delayed", "dead"] as const;

export function queueFamilies(queues: readonly QueueStatus[]): Family[] {
  const family = (
    name: string,
    help: string,
    field: "oldestSeconds" | "overdueSeconds" | "finished",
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
  ];
}

// Counts and reports the records, timestamps and intervals that a step drops.

import type { ConsumerRecord } from "@odradek/client";
import type { DroppedRecord } from "../engine/step.ts";
import type { InstanceContext } from "./options.ts";

const DROP_CAUSES = {
  late: "is late. Raise graceMs, or handle it with onLate",
  null_key: "has no key",
  null_value: "has no value",
} as const;

export function reportDrop(
  { plan, meter, events }: InstanceContext,
  record: ConsumerRecord,
  { operator: { name }, reason, isHandled }: DroppedRecord,
): void {
  const labels = { group: plan.id, store: name, reason };
  const place = `${record.topic}-${record.partition} at offset ${record.offset}`;
  if (reason === "future_timestamp" || reason === "missed_intervals") {
    const message =
      reason === "missed_intervals"
        ? `Timer "${name}" skips the intervals since ${record.timestamp}: over 1,000 are overdue`
        : `The time of ${place} is over an hour ahead, so it does not advance stream time. ` +
          "Check its producer, or set maxFutureMs";
    meter.count("time_anomalies_total", labels);
    return events.warn("ODRADEK_STREAM_TIME", message);
  }
  meter.count("dropped_records_total", labels);
  if (!isHandled)
    events.warn("ODRADEK_DROPPED", `"${name}" dropped ${place}: it ${DROP_CAUSES[reason]}`);
}

// Metrics of the share coordinator and of dead letters.

import { counter, type Family, gauge } from "../../family.ts";
import type { Figures } from "../../figures.ts";

export function shareStateFamilies(figures: Pick<Figures, "total">): Family[] {
  return [
    counter(
      "kafka_server_share_coordinator_metrics_write_total",
      "Share state writes that this broker has committed as share coordinator.",
      figures.total("shareStateWrites"),
    ),
    counter(
      "odradek_share_state_failures_total",
      "Calls of this broker to a share coordinator that failed after all retries.",
      figures.total("shareStateFailures"),
    ),
    counter(
      "kafka_server_sharegroupmetrics_deadletterqueuerecordcount_total",
      "Dead letters of share groups that this broker has written.",
      figures.total("deadLettersWritten"),
    ),
    counter(
      "kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total",
      "Failed attempts to write dead letters.",
      figures.total("deadLetterFailures"),
    ),
    gauge(
      "odradek_share_dead_letters_pending",
      "Records whose dead letters this broker has not written yet.",
      figures.total("deadLettersPending"),
    ),
    counter(
      "odradek_share_dead_letters_incomplete_total",
      "Dead letters without the key and value to copy, or omitted because the topic was unset.",
      figures.total("deadLettersIncomplete"),
    ),
  ];
}

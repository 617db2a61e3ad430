// Metrics of replicas that have lost committed records, or may have.

import { counter, type Family, gauge } from "../family.ts";
import type { Figures } from "../figures.ts";

export function lossFamilies(figures: Figures): Family[] {
  return [
    counter(
      "odradek_committed_truncations_total",
      "Times that a follower truncated its log below its high watermark.",
      figures.total("committedTruncations"),
    ),
    counter(
      "odradek_replicas_started_incomplete_total",
      "Replicas that were missing at startup, or ended below their high watermark.",
      figures.total("replicasStartedIncomplete"),
    ),
    gauge(
      "odradek_withheld_replicas",
      "Replicas that cannot be elected because they may lack records or their topic is tiered.",
      figures.total("withheldReplicas"),
    ),
  ];
}

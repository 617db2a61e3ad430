// Metrics of log compaction.

import { counter, type Family } from "../family.ts";
import type { Figures } from "../figures.ts";

export function compactionFamilies(figures: Figures): Family[] {
  return [
    counter(
      "odradek_log_compactions_total",
      "Completed rounds of log compaction.",
      figures.total("compactionsCompleted"),
    ),
    counter(
      "odradek_log_compaction_cancellations_total",
      "Rounds that were cancelled because their log was deleted, truncated, moved or reconfigured.",
      figures.total("compactionsCancelled"),
    ),
    counter(
      "odradek_log_compaction_failures_total",
      "Rounds that failed, for example for lack of free space.",
      figures.total("compactionsFailed"),
    ),
  ];
}

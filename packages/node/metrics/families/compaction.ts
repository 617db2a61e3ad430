// Metrics of log compaction.

import { counter, type Family, gauge } from "../family.ts";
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
    ...backlogFamilies(figures),
  ];
}

function backlogFamilies(figures: Figures): Family[] {
  return [
    gauge(
      "odradek_log_compaction_backlog_bytes",
      "Dirty bytes of the logs that are above their min.cleanable.dirty.ratio.",
      figures.total("compactionBacklogBytes"),
    ),
    gauge(
      "kafka_log_logcleanermanager_max_dirty_percent",
      "Largest dirty ratio of a compacted log, from 0 to 100.",
      Math.floor(100 * figures.most("dirtyRatioMax")),
    ),
    gauge(
      "kafka_log_logcleanermanager_time_since_last_run_ms",
      "Time since the cleaner last looked for a log to compact.",
      Math.round(figures.most("sinceCompactionRunMs")),
    ),
    gauge(
      "kafka_log_logcleanermanager_uncleanable_partitions_count",
      "Compacted logs whose last round has failed, or whose volume has no free space.",
      figures.total("uncleanableLogs"),
    ),
    gauge(
      "kafka_log_logcleanermanager_uncleanable_bytes",
      "Dirty bytes of the uncleanable logs.",
      figures.total("uncleanableBytes"),
    ),
    gauge(
      "kafka_log_logcleaner_max_clean_time_secs",
      "Duration of the last round of compaction.",
      Math.floor(figures.most("lastCompactionMs") / 1000),
    ),
    gauge(
      "kafka_log_logcleaner_max_compaction_delay_secs",
      "Longest time by which a log has exceeded max.compaction.lag.ms, at the cleaner's last run.",
      Math.floor(figures.most("compactionOverdueMs") / 1000),
    ),
  ];
}

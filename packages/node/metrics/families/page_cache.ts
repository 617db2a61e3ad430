// Metrics of the page cache eviction that a high produce rate starts.

import { counter, type Family } from "../family.ts";
import type { Figures } from "../figures.ts";

export function pageCacheFamilies(figures: Figures): Family[] {
  return [
    counter(
      "odradek_log_cache_evictions_total",
      "Ranges of consumed records whose eviction from the page cache was started.",
      figures.total("cacheEvictions"),
    ),
    counter(
      "odradek_log_cache_eviction_suspensions_total",
      "Times that a fetch below the last evicted offset has suspended a partition's eviction.",
      figures.total("cacheEvictionSuspensions"),
    ),
  ];
}

// Metrics of the scrubber, which verifies closed segments in the background.

import { counter, type Family, gauge } from "../family.ts";
import type { Figures } from "../figures.ts";

export function scrubbingFamilies(figures: Figures): Family[] {
  return [
    counter(
      "odradek_scrub_bytes_total",
      "Bytes of closed segments that the scrubber has verified.",
      figures.total("scrubbedBytes"),
    ),
    gauge(
      "odradek_scrub_pending_bytes",
      "Bytes of segments that are due for verification.",
      figures.total("scrubPendingBytes"),
    ),
    counter(
      "odradek_scrub_damaged_segments_total",
      "Segments in which the scrubber has found damage.",
      figures.total("damagedSegments"),
    ),
    counter(
      "odradek_scrub_repairs_total",
      "Repairs of damaged segments.",
      figures.total("segmentRepairs"),
    ),
    counter(
      "odradek_corrupt_fetches_total",
      "Fetches of consumers and followers that failed at a damaged batch in a local segment.",
      figures.total("corruptFetches"),
    ),
    gauge(
      "odradek_scrub_unrepaired_segments",
      "Damaged segments that have not been repaired yet.",
      figures.total("unrepairedSegments"),
    ),
  ];
}

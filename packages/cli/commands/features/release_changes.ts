// `features upgrade` and `downgrade` with --release-version: the levels to request.

import { KRAFT_VERSION, METADATA_VERSION } from "@odradek/metadata/features";
import { releaseNamed } from "../storage/releases.ts";

export interface ReleaseChanges {
  readonly changes: { readonly feature: string; readonly level: number }[];
  /** One line for each level of the release that the controller would reject. */
  readonly skipped: string[];
}

/** The metadata.version of the release, and its other levels that lie in the given direction. */
export function releaseChanges(
  release: string,
  finalized: ReadonlyMap<string, number>,
  direction: "up" | "down",
): ReleaseChanges {
  const { changes, skipped }: ReleaseChanges = { changes: [], skipped: [] };
  for (const [feature, level] of releaseNamed(release).levels) {
    const current = finalized.get(feature) ?? 0;
    const isInDirection = direction === "up" ? level > current : level < current;
    if (!isInDirection && feature !== METADATA_VERSION) continue;
    if (feature === KRAFT_VERSION) {
      const remedy = `to make the quorum dynamic, upgrade with --feature ${feature}=${level}`;
      const why = direction === "up" ? remedy : "it cannot be downgraded";
      skipped.push(`Skipping ${feature}=${level}: ${why}`);
    } else {
      changes.push({ feature, level });
    }
  }
  return { changes, skipped };
}

// Recovers a complete segment that begins at the end of the manifest, for a leader that lacks its
// records. Either it was never published, or the manifest that named it is lost. Only committed
// records are uploaded, so in both cases a sweep could delete their last copy.

import type { EpochEntry } from "@odradek/log";
import type { LocalLogEnd } from "../contract.ts";
import { hasKind } from "../failure.ts";
import type { SegmentEntry } from "../format/manifest.ts";
import type { StoredLog } from "../format/stored_log.ts";
import { EpochScan } from "./epoch_scan.ts";
import { listUploads, readEntry } from "./segment_chain.ts";
import { copySegment } from "./segment_copy.ts";

export interface UnlistedSegmentOptions {
  /** The end of the confirmed manifest. */
  readonly startOffset: number;
  readonly local: LocalLogEnd;
  readonly nowMs: number;
  readonly newName: () => string;
  /** Receives the errors of damaged uploads, which are skipped. */
  readonly report: (error: unknown) => void;
}

export interface RecoveredSegment {
  readonly segment: SegmentEntry;
  readonly epochs: readonly EpochEntry[];
}

/** Returns a copy to publish; undefined if no upload extends the local log. */
export async function copyUnlistedSegment(
  log: StoredLog,
  { startOffset, local, nowMs, newName, report }: UnlistedSegmentOptions,
): Promise<RecoveredSegment | undefined> {
  for (const upload of await listUploads(log)) {
    const isComplete = upload.logBytes >= 0 && upload.indexObjectBytes >= 0;
    if (upload.startOffset !== startOffset || !isComplete) continue;
    try {
      const scan = new EpochScan(log);
      const segment = await scan.add(await readEntry(log, upload, nowMs));
      const { epochs } = scan;
      if (!extendsLog({ segment, epochs }, local)) return undefined;
      return { segment: await copySegment(log, segment, newName()), epochs };
    } catch (error) {
      if (!hasKind(error, "missing", "corrupt")) throw error;
      if (error.kind === "corrupt") report(error);
    }
  }
  return undefined;
}

/** After an unclean election, an upload can have other records than the local log, which wins. */
function extendsLog({ segment, epochs }: RecoveredSegment, local: LocalLogEnd): boolean {
  if (local.endOffset <= segment.startOffset) return true;
  const stored = epochs.findLast(({ startOffset }) => startOffset < local.endOffset);
  return local.endOffset < segment.endOffset && stored?.epoch === local.lastEpoch;
}

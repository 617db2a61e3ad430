// Recovers a complete segment that begins at the end of the manifest, for a leader that lacks its
// records. Either it was never published, or the manifest that named it is lost. Only committed
// records are uploaded, so in both cases a sweep could delete their last copy.

import type { EpochEntry } from "@odradek/log";
import type { LocalLogEnd } from "../contract.ts";
import { hasKind } from "../failure.ts";
import { endOffsetOf, type LogManifest, type SegmentEntry } from "../format/manifest.ts";
import type { StoredLog } from "../format/stored_log.ts";
import { checkedDownload } from "../reading/checked_download.ts";
import { EpochScan } from "./epoch_scan.ts";
import { listUploads, readEntry } from "./segment_chain.ts";
import { copySegment } from "./segment_copy.ts";

export interface UnlistedSegmentOptions {
  /** The confirmed manifest. */
  readonly manifest: LogManifest;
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
  { manifest, local, nowMs, newName, report }: UnlistedSegmentOptions,
): Promise<RecoveredSegment | undefined> {
  for (const upload of await listUploads(log)) {
    const isComplete = upload.logBytes >= 0 && upload.indexObjectBytes >= 0;
    if (upload.startOffset !== endOffsetOf(manifest) || !isComplete) continue;
    try {
      const found = await checkedDownload({ ...log, report }, async (objects) => {
        const scan = new EpochScan({ ...log, objects });
        const segment = await scan.add(await readEntry({ ...log, objects }, upload, nowMs));
        return { segment, epochs: scan.epochs };
      });
      if (!extendsLog(found, local) && !contradicts(local, manifest)) return undefined;
      return { ...found, segment: await copySegment(log, found.segment, newName()) };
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
  const [own, stored] = [local.epochs, epochs].map((one) => epochBefore(one, local.endOffset));
  return local.endOffset < segment.endOffset && stored === own;
}

/** The leader discards such a log. */
function contradicts(local: LocalLogEnd, manifest: LogManifest): boolean {
  const end = endOffsetOf(manifest);
  const [own, stored] = [local, manifest].map(({ epochs }) => epochBefore(epochs, end));
  return own !== undefined && stored !== undefined && own !== stored;
}

function epochBefore(epochs: readonly EpochEntry[], offset: number): number | undefined {
  return epochs.findLast(({ startOffset }) => startOffset < offset)?.epoch;
}

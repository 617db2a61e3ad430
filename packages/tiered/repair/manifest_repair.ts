// Replaces a lost, corrupt or outdated manifest with one that is rebuilt from the segments. The
// repair is a writer of its own term, so it fences the leader, and a new leader fences it. It
// deletes no segment or manifest. Functions reject with StorageError.

import type { Random } from "@odradek/base";
import { hasKind, StorageError } from "../failure.ts";
import { dataKey, dataName, type Term, termOf } from "../format/keys.ts";
import { endOffsetOf, type LogManifest, totalsOf } from "../format/manifest.ts";
import { epochsWithin, spillPages, walkSegments } from "../format/manifest_tree.ts";
import {
  LOG_MANIFEST,
  listManifests,
  readNewestManifest,
  readPage,
  type StoredLog,
} from "../format/stored_log.ts";
import { DEFAULT_TUNING } from "../tuning.ts";
import { FencedManifest } from "../writing/fenced_manifest.ts";
import { EpochScan } from "./epoch_scan.ts";
import { type ChainOptions, findChain, listUploads, type SegmentChain } from "./segment_chain.ts";
import { copySegment } from "./segment_copy.ts";

export interface ManifestDiagnosis extends SegmentChain {
  /** What is wrong with the newest manifest; undefined if it needs no repair. */
  readonly damage: string | undefined;
  /** Why a repair would lose records. */
  readonly obstacle: string | undefined;
}

export interface ManifestRepairOptions extends ChainOptions {
  readonly random: Random;
}

/** The counter of a broker's terms never reaches those of repairs. */
const COUNTER_MIN = 5_000_000_000;
/** A random step keeps two concurrent repairs from sharing a term. */
const COUNTER_STEP_MAX = 10_000_000;

/** It only reads. */
export async function diagnoseManifest(
  log: StoredLog,
  options: ChainOptions,
): Promise<ManifestDiagnosis> {
  await highestTerm(log);
  const chain = await findChain(log, options);
  const damage = await findDamage(log, chain.segments.at(-1)?.endOffset ?? 0);
  return { ...chain, damage, obstacle: damage && findGap(chain, options) };
}

async function findDamage(log: StoredLog, endOffset: number): Promise<string | undefined> {
  try {
    const { manifest } = await readNewestManifest(log);
    await Array.fromAsync(
      walkSegments(
        manifest,
        (page) => readPage(log, page),
        () => true,
      ),
    );
    if (endOffsetOf(manifest) >= endOffset) return undefined;
    return `The manifest ends at offset ${endOffsetOf(manifest)}, but the segments at ${endOffset}`;
  } catch (error) {
    if (hasKind(error, "missing", "corrupt")) return error.message;
    throw error;
  }
}

function findGap({ segments: [first] }: SegmentChain, { startOffset }: ChainOptions) {
  if (first === undefined || first.startOffset <= startOffset) return undefined;
  return (
    `No intact segment has offset ${first.startOffset - 1}: restore its objects, or give up all ` +
    `earlier records with the start offset ${first.startOffset}`
  );
}

/** Returns the confirmed manifest. The partition then needs a new leader epoch. */
export async function repairManifest(
  log: StoredLog,
  options: ManifestRepairOptions,
): Promise<LogManifest> {
  const [leaderEpoch = 0, brokerEpoch = 0, counter = 0] = (await highestTerm(log))
    .split("-")
    .map(Number);
  const step = 1 + options.random.below(COUNTER_STEP_MAX);
  const term = termOf(leaderEpoch, brokerEpoch, Math.max(counter, COUNTER_MIN) + step);
  const writer = new FencedManifest(log, term, LOG_MANIFEST);
  return await writer.replace(() => rebuildManifest(log, term, options));
}

async function highestTerm(log: StoredLog): Promise<Term> {
  const terms = [(await listManifests(log)).at(-1)?.term, (await listUploads(log))[0]?.term];
  const highest = terms.filter(Boolean).sort().at(-1);
  if (highest !== undefined) return highest;
  const expected = "<key prefix><cluster id>/<topic id>/<tiering id>/<partition>/";
  throw new StorageError("missing", `No partition has the prefix "${log.prefix}": use ${expected}`);
}

async function rebuildManifest(
  log: StoredLog,
  term: Term,
  options: ChainOptions,
): Promise<LogManifest> {
  const chain = await findChain(log, options);
  const gap = findGap(chain, options);
  if (gap !== undefined) throw new StorageError("missing", gap);
  let [serial, done] = [0, 0];
  const newName = (startOffset: number): string =>
    dataName({ startOffset, term, serial: serial++ });
  const storePage = async (offset: number, bytes: Uint8Array): Promise<string> => {
    const name = newName(offset);
    await log.objects.put(dataKey(log.prefix, name, "page"), bytes);
    return name;
  };
  const { startOffset, progress } = options;
  const total = totalsOf(chain.segments).sizeBytes;
  const scan = new EpochScan(log);
  let manifest: LogManifest = { startOffset, epochs: [], entries: [] };
  for (const segment of chain.segments) {
    let entry = await scan.add(segment);
    // If the last upload was never published, its writer may still delete it.
    if (segment === chain.segments.at(-1))
      entry = await copySegment(log, entry, newName(entry.startOffset));
    const entries = [...manifest.entries, entry];
    manifest = await spillPages({ ...manifest, entries }, DEFAULT_TUNING.pageEntries, storePage);
    progress((done += segment.sizeBytes), total);
  }
  return { ...manifest, epochs: epochsWithin(scan.epochs, startOffset, endOffsetOf(manifest)) };
}

// Reads the bootstrap records, which the first active controller appends to the metadata log.
// Odradek and Kafka up to 4.3 format them into `bootstrap.checkpoint`. Kafka 4.4 puts them into the
// snapshot at offset 0, where only the control records are state.
//
// Earlier releases loaded that whole snapshot as committed. In a cluster that they started, only
// the controllers have the feature levels and the first SCRAM users, so each appends them once.

import type { Files } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import { metadataBatchType, snapshotState } from "@odradek/metadata";
import { readBatches } from "@odradek/protocol/records/batch";
import type { MetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import { BOOTSTRAP_FILE, decodeCheckpoint, readCheckpoint } from "../checkpoint_file.ts";
import { inspectBatch } from "../quorum/log/stored_batches.ts";
import type { LoadedSnapshot } from "./load.ts";

/** An empty file beside the segments: the log needs no repair. Kafka ignores it. */
const VERIFIED_FILE = ".odradek_bootstrap_verified";

export interface BootstrapSource {
  readonly files: Files;
  readonly metadataLogDir: string;
  readonly log: PartitionLog;
  readonly newest: LoadedSnapshot | undefined;
}

export interface BootstrapState {
  /** The snapshot that the log continues. */
  readonly loaded: LoadedSnapshot | undefined;
  /** The records that the directory was formatted with. */
  readonly formatted: readonly MetadataRecord[];
  /** Whether the local state may contain bootstrap records that were never in the log. */
  readonly needsRepair: boolean;
  /** Call it once the log needs no repair: its first records, which show that, will expire. */
  markVerified(): Promise<void>;
}

export async function readBootstrap(source: BootstrapSource): Promise<BootstrapState> {
  const { files, metadataLogDir, log, newest } = source;
  const file = await readCheckpoint(files, `${metadataLogDir}/${BOOTSTRAP_FILE}`);
  const embedded = newest?.endOffset === 0 ? decodeCheckpoint(newest.bytes).records : [];
  const path = `${log.directory}/${VERIFIED_FILE}`;
  const isSuspect = embedded.length > 0 || (file === undefined && newest !== undefined);
  let isUnverified = isSuspect && (await files.readWhole(path)) === undefined;
  let needsRepair = isUnverified && (await mayLackBootstrap(log));
  return {
    // Later records may have changed or removed the bootstrap records, so a repair replays both.
    loaded: newest && embedded.length > 0 && !needsRepair ? controlOnly(newest) : newest,
    formatted: embedded.length > 0 ? embedded : (file?.records ?? []),
    get needsRepair() {
      return needsRepair;
    },
    async markVerified() {
      if (!isUnverified) return;
      [isUnverified, needsRepair] = [false, false];
      await files.writeWhole(path, new Uint8Array(0));
    },
  };
}

/** Bootstrap records start with a feature level. Kafka wraps them in a transaction. */
async function mayLackBootstrap(log: PartitionLog): Promise<boolean> {
  if (log.logStartOffset > 0) return true;
  for (let offset = 0; offset < log.endOffset; offset++) {
    const type = await inspectBatch(log, offset, metadataBatchType);
    if (type === undefined) continue;
    return type !== "FeatureLevelRecord" && type !== "BeginTransactionRecord";
  }
  return false;
}

function controlOnly(snapshot: LoadedSnapshot): LoadedSnapshot {
  const batches = [...readBatches(snapshot.bytes)].filter(({ isControl }) => isControl);
  const bytes = new Uint8Array(Buffer.concat(batches.map((batch) => batch.bytes)));
  return { ...snapshot, bytes, state: snapshotState({ ...snapshot, bytes }) };
}

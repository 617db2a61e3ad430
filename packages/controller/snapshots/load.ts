// What a node begins with: the newest snapshot that can be read, and the state of the metadata that
// it holds. The log goes on where it ends.

import { type Clock, type Files, reason } from "@odradek/base";
import { runInSlices } from "@odradek/base/async/slices";
import type { Steps } from "@odradek/base/steps";
import { type MetadataSnapshot, type MetadataState, snapshotStateInSteps } from "@odradek/metadata";
import { partitionSummary } from "@odradek/metadata/topic_index";
import type { ControlRecord } from "@odradek/protocol/schemas/control/mod";
import { decodeCheckpointControl } from "../checkpoint_file.ts";
import { removeLeftovers, storedSnapshots } from "./stored.ts";

export interface LoadedSnapshot extends MetadataSnapshot {
  readonly state: MetadataState;
  /** The quorum's own records. */
  readonly control: readonly ControlRecord[];
}

export interface SnapshotPorts {
  readonly files: Files;
  readonly clock: Clock;
}

/** Undefined if there is none. `warn`: of each that cannot be read, and why. */
export async function loadNewestSnapshot(
  { files, clock }: SnapshotPorts,
  directory: string,
  warn: (message: string) => void,
): Promise<LoadedSnapshot | undefined> {
  await removeLeftovers(files, directory);
  for (const stored of (await storedSnapshots(files, directory)).reverse()) {
    try {
      const { path, endOffset, epoch } = stored;
      const bytes = await files.readWhole(path) ?? new Uint8Array(0);
      return await runInSlices(decodeSnapshot({ bytes, endOffset, epoch }), clock);
    } catch (error) {
      warn(`Cannot use snapshot "${stored.path}", using the previous one: ${reason(error)}`);
    }
  }
  return undefined;
}

/** Also builds the index of topics. Throws Malformed, or Fault "corrupt" for a contradiction. */
export function* decodeSnapshot(snapshot: MetadataSnapshot): Steps<LoadedSnapshot> {
  const control = decodeCheckpointControl(snapshot.bytes);
  const state = yield* snapshotStateInSteps(snapshot);
  yield* partitionSummary(state.image);
  return { ...snapshot, control, state };
}

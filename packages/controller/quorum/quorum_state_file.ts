// `quorum-state` on disk, as Kafka keeps it: JSON, version 1 with the directory of the vote
// (kraft.version 1), version 0 for static voters.

import { type Epoch, Fault, type Files, isUuid, type NodeId, reason } from "@odradek/base";
import { readText, replaceFile } from "@odradek/log";
import { NEW_QUORUM_STATE, type ElectionState } from "@odradek/raft";
import { ZERO_UUID } from "@odradek/base";

export const QUORUM_STATE_FILE = "quorum-state";

/**
 * What a node of a fresh quorum begins with, if there is no file. Fault "corrupt" if it is none.
 */
export async function readQuorumState(files: Files, directory: string): Promise<ElectionState> {
  const path = `${directory}/${QUORUM_STATE_FILE}`;
  const text = await readText(files, path);
  if (text === undefined) return NEW_QUORUM_STATE;
  try {
    return parse(JSON.parse(text));
  } catch (error) {
    throw new Fault("corrupt", `Cannot read "${path}": ${reason(error)}`, { cause: error });
  }
}

interface Stored {
  readonly leaderId?: unknown;
  readonly leaderEpoch?: unknown;
  readonly votedId?: unknown;
  readonly votedDirectoryId?: unknown;
  readonly data_version?: unknown;
}

function parse(stored: Stored | null): ElectionState {
  if (stored === null) throw new Error("it is empty");
  const { leaderId, leaderEpoch, votedId, votedDirectoryId } = stored;
  if (stored.data_version !== 0 && stored.data_version !== 1) {
    throw new Error(`unknown data_version ${String(stored.data_version)}`);
  }
  const numbers = [leaderId, leaderEpoch, votedId];
  if (!numbers.every(Number.isInteger)) throw new Error("a number is missing");
  const directoryId = votedDirectoryId ?? ZERO_UUID;
  if (typeof directoryId !== "string" || !isUuid(directoryId)) {
    throw new Error(`votedDirectoryId ${String(directoryId)} is not a UUID`);
  }
  return {
    epoch: leaderEpoch as Epoch,
    leaderId: leaderId as NodeId,
    votedFor: Number(votedId) < 0
      ? undefined
      : { id: votedId as NodeId, directoryId },
  };
}

/** Writes the file of node `nodeId`. As in Kafka, a leader leaves out its vote for itself. */
export async function writeQuorumState(
  files: Files,
  directory: string,
  { epoch, leaderId, votedFor, nodeId }: ElectionState & { readonly nodeId: NodeId },
): Promise<void> {
  const voted = leaderId === nodeId ? undefined : votedFor;
  const stored = {
    leaderId,
    leaderEpoch: epoch,
    votedId: voted?.id ?? -1,
    votedDirectoryId: voted?.directoryId ?? ZERO_UUID,
    data_version: 1,
  };
  await replaceFile(files, `${directory}/${QUORUM_STATE_FILE}`, JSON.stringify(stored));
}

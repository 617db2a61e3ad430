// A static quorum takes its voters from each node's configuration, so an edited list can give this
// node a majority while the other voters keep theirs. Both sides would then acknowledge records.
//
// The list is compared with that of the last leader in the log. Retention can delete that leader's
// first record, so `.odradek_voters` keeps the ids of the previous start. Kafka ignores the file.

import { Fault, type Files } from "@odradek/base";
import { type PartitionLog, readText, replaceFile } from "@odradek/log";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import type { VoterSet } from "@odradek/raft";
import { electionVoterIds } from "../control_batches.ts";
import { inspectBatch } from "../log/stored_batches.ts";
import { lacksMetadata } from "./election_hold.ts";

const FILE = ".odradek_voters";
const OVERRIDE_KEY = "odradek.quorum.accept.voters";

export interface StaticVotersContext {
  readonly node: NodeConfig;
  readonly log: PartitionLog;
  readonly files: Files;
  readonly warn: (message: string) => void;
}

/** Throws Fault "configuration" if this node could form a second quorum with these voters. */
export async function checkStaticVoters(
  voters: VoterSet,
  { node, log, files, warn }: StaticVotersContext,
): Promise<void> {
  if (voters.get(node.nodeId) === undefined) return;
  const ids = [...voters].map(({ id }) => id);
  const path = `${log.directory}/${FILE}`;
  const stored = /^\d+(,\d+)*(?=\n$)/.exec((await readText(files, path)) ?? "")?.[0];
  if (stored === idsText(ids)) return;
  const former = (await lastElectionVoters(log)) ?? stored?.split(",").map(Number);
  if (former !== undefined && !lacksMetadata(log) && canSplit(node.nodeId, former, ids)) {
    const change = `the quorum's voters from ${idsText(former)} to ${idsText(ids)}`;
    if (idsText(node.config.value(OVERRIDE_KEY).map(Number)) !== idsText(ids)) {
      throw new Fault(
        "configuration",
        `Cannot change ${change}: this node could form a second quorum, and acknowledged records ` +
          "would be lost. Restore controller.quorum.voters. If no controller will ever run with " +
          `the former list again, set ${OVERRIDE_KEY}=${idsText(ids)}`,
      );
    }
    warn(`Changing ${change}, because ${OVERRIDE_KEY} is set`);
  }
  // A node must start on a full disk, so that retention can free it.
  await replaceFile(files, path, `${idsText(ids)}\n`).catch((error: unknown) => {
    if (!(error instanceof Fault)) throw error;
    warn(`Cannot store the quorum's voters in "${path}": ${error.message}`);
  });
}

/** Whether a majority of `next` that includes `self` can leave out a majority of `former`. */
function canSplit(self: number, former: readonly number[], next: readonly number[]): boolean {
  // Each of two voters could be configured as the only one.
  if (next.length === 1) return former.some((id) => id !== self);
  const majority = (ids: readonly number[]): number => Math.floor(ids.length / 2) + 1;
  const added = next.filter((id) => !former.includes(id)).length;
  const shared = Math.max(majority(next) - added, former.includes(self) ? 1 : 0);
  return former.length - shared >= majority(former);
}

async function lastElectionVoters(log: PartitionLog): Promise<number[] | undefined> {
  const epoch = log.epochs.entries.at(-1);
  return epoch && (await inspectBatch(log, epoch.startOffset, electionVoterIds));
}

function idsText(ids: readonly number[]): string {
  return ids.toSorted((a, b) => a - b).join(",");
}

// A static quorum takes its voters from each node's configuration, so an edited list can give this
// node a majority while the other voters keep theirs. Both sides would then acknowledge records.
//
// The list is compared with that of the last leader in the log. Retention can delete that leader's
// first record, so `.odradek_voters` keeps the ids that last worked. Kafka ignores the file.

import { Fault, type Files, reason } from "@odradek/base";
import { type PartitionLog, readText, replaceFile } from "@odradek/log";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import type { VoterSet } from "@odradek/raft";
import { electionVoterIds } from "../control_batches.ts";
import { inspectBatch } from "../log/stored_batches.ts";
import { QUORUM_STATE_FILE } from "../quorum_state_file.ts";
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
  if (node.quorum.kind === "dynamic" && node.roles.controller) return checkNotAlone(node, log);
  if (voters.get(node.nodeId) === undefined) return;
  const ids = [...voters].map(({ id }) => id);
  const accepted = idsText(node.config.value(OVERRIDE_KEY).map(Number));
  if (accepted !== "" && accepted !== idsText(ids)) {
    const mismatch = `${OVERRIDE_KEY} does not name the configured voters ${idsText(ids)}`;
    throw new Fault("configuration", `${mismatch}: remove the key, or correct it`);
  }
  const stored = await storedIds(files, log);
  // During a rolling restart, the last leader can still have had the former list.
  if (lacksMetadata(log) || (stored === idsText(ids) && ids.length > 1)) return;
  const former =
    (await lastElectionVoters(log)) ??
    stored?.split(",").map(Number) ??
    (await votersInQuorumState(files, log.directory, ids));
  if (!canSplit(node.nodeId, former, ids)) return;
  const growth = ids.length > former.length ? " To add controllers, see docs/deploy/grow.md." : "";
  const change = `the quorum's voters from ${idsText(former)} to ${idsText(ids)}`;
  if (accepted !== "") return warn(`Changing ${change}, because ${OVERRIDE_KEY} is set`);
  throw new Fault(
    "configuration",
    `Cannot change ${change}: this node could form a second quorum, and acknowledged records ` +
      `would be lost. Restore controller.quorum.voters.${growth} If the other voters are lost, ` +
      "run `odradek quorum recover` with that list. If no controller will use it again, set " +
      `${OVERRIDE_KEY}=${idsText(ids)} for one start`,
  );
}

/** Without the list, the only voter of a static quorum would wait for a leader forever. */
async function checkNotAlone({ nodeId }: NodeConfig, log: PartitionLog): Promise<void> {
  if (idsText((await lastElectionVoters(log)) ?? []) !== `${nodeId}`) return;
  throw new Fault(
    "configuration",
    `Node ${nodeId} is the only voter of a static quorum, so it needs controller.quorum.voters. ` +
      "To make the quorum dynamic, start the node with its previous configuration, and run " +
      "`odradek features upgrade --feature kraft.version=1`",
  );
}

/** Call it when the node has caught up with a leader, so that a mistyped list is not stored. */
export async function storeStaticVoters(
  voters: VoterSet,
  { node, log, files, warn }: StaticVotersContext,
): Promise<void> {
  if (node.quorum.kind !== "static" || !node.roles.controller) return;
  const text = idsText([...voters].map(({ id }) => id));
  try {
    if ((await storedIds(files, log)) === text) return;
    await replaceFile(files, `${log.directory}/${FILE}`, `${text}\n`);
  } catch (error) {
    warn(`Cannot store the quorum's voters in "${log.directory}": ${reason(error)}`);
  }
}

async function storedIds(files: Files, { directory }: PartitionLog): Promise<string | undefined> {
  return /^\d+(,\d+)*(?=\n$)/.exec((await readText(files, `${directory}/${FILE}`)) ?? "")?.[0];
}

/** Kafka lists the voters there. Otherwise the leader and the vote can reveal an omitted one. */
async function votersInQuorumState(
  files: Files,
  directory: string,
  configured: readonly number[],
): Promise<number[]> {
  const text = (await readText(files, `${directory}/${QUORUM_STATE_FILE}`)) ?? "";
  const idsOf = (field: RegExp): number[] => [...text.matchAll(field)].map(([, id]) => Number(id));
  const listed = idsOf(/"voterId":\s*(\d+)/g);
  if (listed.length > 0) return listed;
  return [...new Set([...configured, ...idsOf(/"(?:leader|voted)Id":\s*(\d+)/g)])];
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

export function idsText(ids: readonly number[]): string {
  return ids.toSorted((a, b) => a - b).join(",");
}

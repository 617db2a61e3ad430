// Chooses the leader of a partition that has no in-sync or eligible replica available, from the
// logs that its replicas have reported. Pure.
//
// Nothing is committed while the ISR is below its minimum. So each *former* replica, one in the ELR
// or the last known ELR, had all committed records until it crashed. Any other replica may have
// left the ISR a moment earlier, and kept more through the crash, so all logs are compared.
// In a cluster without an ELR, the only former replica is the one that has stayed in the ISR.
//
// | reports                                              | election                               |
// |------------------------------------------------------|----------------------------------------|
// | from all replicas                                    | at once                                |
// | from a former replica that had flushed, but not all  | after a wait, in case its disk is old  |
// | from any replica, if the topic allows unclean ones   | after the same wait, and unclean       |
// | otherwise                                            | none: a missing replica may have more  |

import type { NodeId, Uuid } from "@odradek/base";
import { type ClusterImage, isActive, isOnDisk, type PartitionImage } from "@odradek/metadata";
import { wasFlushed } from "@odradek/metadata/elections/flushing";
import { mostComplete } from "@odradek/metadata/elections/most_complete";
import { leaderCandidates, maintenanceBrokers } from "@odradek/metadata/maintenance";
import { keepsEligible } from "../decide/election_rules.ts";

/** `replicaLogs` of the protocol describes the fields. */
export interface ReportedLog {
  readonly id: NodeId;
  readonly brokerEpoch: number;
  readonly leaderEpoch: number;
  readonly directoryId: Uuid;
  readonly startOffset: number;
  readonly startEpoch: number;
  readonly appliedStartOffset: number;
  readonly endOffset: number;
  readonly committedOffset: number;
  readonly epochs: readonly { readonly epoch: number; readonly startOffset: number }[];
  readonly isIncomplete: boolean;
  readonly mayReturn: boolean;
}

export interface ChosenLeader {
  readonly log: ReportedLog;
  /** Committed records are known to be lost, or no former replica is intact. */
  readonly isUnclean: boolean;
}

export interface AwaitedReplicas {
  /** Empty if all replicas have reported, and only an operator can accept the loss. */
  readonly missing: readonly NodeId[];
}

interface Evidence {
  readonly logs: readonly ReportedLog[];
  /** Whether the missing replicas have had their time to report. */
  readonly hasWaited: boolean;
  /** The topic has `unclean.leader.election.enable=true`. */
  readonly allowsUnclean: boolean;
}

export function chooseLeader(
  image: ClusterImage,
  partition: PartitionImage,
  { logs: reported, hasWaited, allowsUnclean }: Evidence,
): ChosenLeader | AwaitedReplicas {
  const { isr, eligibleLeaderReplicas, lastKnownElr } = partition;
  const hasElr = isr.length === 0 && keepsEligible(image);
  const former = hasElr ? [...eligibleLeaderReplicas, ...lastKnownElr] : isr;
  const logs = currentLogs(image, partition, reported);
  const missing = partition.replicas.filter((id) => {
    const log = logs.find((one) => one.id === id);
    return log === undefined ? image.brokers.has(id) : log.mayReturn && former.includes(id);
  });
  const intact = logs.filter(({ isIncomplete }) => !isIncomplete);
  const intactFormer = intact.filter(({ id }) => former.includes(id));
  const log = bestOf(logs, intactFormer);
  if (log === undefined) return { missing };
  const isLoss = logs.some(({ committedOffset }) => committedOffset > log.endOffset);
  const chosen = { log, isUnclean: isLoss || log.isIncomplete };
  const isDue = allowsUnclean && (hasWaited || missing.length === 0);
  const unsafe = isDue ? { log, isUnclean: true } : { missing };
  if (missing.length > 0) {
    const hasAll = ({ id, endOffset, committedOffset }: ReportedLog): boolean =>
      wasFlushed(image.brokers.get(id)) && endOffset >= committedOffset;
    // One disk, which may be a snapshot, does not overrule another former replica.
    const isConfirmed = intact.length > 1 || !missing.some((id) => former.includes(id));
    return hasWaited && isConfirmed && !isLoss && intactFormer.some(hasAll) ? chosen : unsafe;
  }
  if (intactFormer.length > 0) return chosen;
  // A change of min.insync.replicas clears both lists.
  if (former.length === 0 && intact.length === partition.replicas.length) return chosen;
  // All were restored from copies. Otherwise an operator may still have the intact directory.
  const areAllCopies = intact.length === 0 && !logs.some(({ mayReturn }) => mayReturn);
  return areAllCopies && logs.length === partition.replicas.length ? chosen : unsafe;
}

/** The logs that cannot have changed since their reports, in the order of leader preference. */
function currentLogs(
  image: ClusterImage,
  partition: PartitionImage,
  reported: readonly ReportedLog[],
): ReportedLog[] {
  return leaderCandidates(partition.replicas, maintenanceBrokers(image)).flatMap((id) => {
    const broker = image.brokers.get(id);
    const log = reported.find((one) => one.id === id);
    if (log === undefined || broker?.epoch !== log.brokerEpoch || !isActive(broker)) return [];
    // A withheld replica is assigned to no directory, but its log is readable.
    const isReadable = log.isIncomplete
      ? broker.directories.includes(log.directoryId)
      : isOnDisk(partition, broker);
    return isReadable && log.leaderEpoch === partition.leaderEpoch ? [log] : [];
  });
}

/**
 * The intact logs that have deleted more than the chosen one. It must adopt their start offsets
 * before it leads, or records would return after a confirmed DeleteRecords.
 */
export function laterStarts(chosen: ReportedLog, logs: readonly ReportedLog[]): ReportedLog[] {
  const applied = Math.max(chosen.startOffset, chosen.appliedStartOffset);
  return logs.filter(({ startOffset, isIncomplete }) => startOffset > applied && !isIncomplete);
}

/** An incomplete or stale log wins only if it has more. */
function bestOf(
  logs: readonly ReportedLog[],
  intactFormer: readonly ReportedLog[],
): ReportedLog | undefined {
  const rankOf = (log: ReportedLog): number =>
    intactFormer.includes(log) ? 0 : 1 + Number(log.isIncomplete);
  const compared = logs
    .filter((log) => intactFormer.includes(log) || !intactFormer.some((f) => hasDiverged(log, f)))
    .sort((a, b) => rankOf(a) - rankOf(b))
    .map((log) => ({ log, endOffset: log.endOffset, lastEpoch: log.epochs.at(-1)?.epoch ?? null }));
  return mostComplete(compared)?.log;
}

/**
 * Whether a log has uncommitted records at offsets where a former replica has other ones:
 *
 * 1. A leads epoch 1, and appends X. B leads epoch 2, appends Y at the same offset, and fails.
 * 2. A leads epoch 3, and commits X without appending anything.
 * 3. B has the higher last epoch, but electing it would discard X.
 */
function hasDiverged(log: ReportedLog, former: ReportedLog): boolean {
  const { committedOffset, endOffset } = log;
  if (former.endOffset <= committedOffset || former.epochs.length === 0) return false;
  const [own, other] = [log, former].map((one) => epochAt(one, committedOffset - 1));
  // Then the former replica lacks committed records, because its disk is a snapshot.
  if (own !== undefined && other !== undefined && own !== other) return false;
  // Logs that have the same epoch at an offset are equal up to there.
  const last = Math.min(endOffset, former.endOffset) - 1;
  return epochAt(log, last) !== epochAt(former, last);
}

/** Undefined below the epoch of the log's last committed record, which a report leaves out. */
function epochAt({ epochs }: ReportedLog, offset: number): number | undefined {
  return epochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch;
}

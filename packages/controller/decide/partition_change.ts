// Computes the record for any change of a partition: its leader, ISR and eligible leader replicas
// (ELR, KIP-966).
//
// Nothing is committed while the ISR is below min.insync.replicas. A replica that leaves it then
// has all committed records, and is in the ELR until the ISR has recovered. An unclean shutdown
// moves it to the last known ELR, from which only a comparison elects it: `elections/choice.ts`.
//
// Without an ELR, the last replica stays in the ISR. Its unclean shutdown sets the leader recovery
// state instead, with the same effect. Kafka's controller then elects it as usual.

import { NO_NODE, type NodeId, type Uuid } from "@odradek/base";
import { type PartitionImage, RECOVERED, RECOVERING } from "@odradek/metadata";
import type { PartitionChangeDraft } from "@odradek/metadata/apply/topics";
import { leaderCandidates } from "@odradek/metadata/maintenance";

/** `online`: whoever leads stays. `unclean`: rather lose records than have nobody lead. */
export type Election = "online" | "preferred" | "unclean";

export interface ElectionRules {
  readonly election: Election;
  readonly isAcceptable: (id: NodeId) => boolean;
  /** Brokers that are elected only if no other replica can be. Default: none. */
  readonly inMaintenance?: readonly number[];
  /** Of the topic, and never more than the partition has replicas. */
  readonly inSyncMin: number;
  /** Whether the cluster keeps eligible leaders. */
  readonly keepsEligible: boolean;
  /** Whether the replicas report their logs while there is no leader. Default: false. */
  readonly isComparable?: boolean;
  /** Of a new replica; undefined: the cluster does not keep directories. */
  readonly directoryOf: ((id: NodeId) => Uuid) | undefined;
}

/** What the partition is to be. What is absent stays. */
export interface PartitionTarget {
  readonly isr?: readonly NodeId[];
  readonly replicas?: readonly NodeId[];
  readonly adding?: readonly NodeId[];
  readonly removing?: readonly NodeId[];
  readonly isRecovering?: boolean;
  /** Has come back, and may lack what it had. */
  readonly unclean?: NodeId;
  /** The leader that a comparison of logs has chosen for a partition without one. */
  readonly compared?: Elected;
  /** Of the replicas as they were, in their order. */
  readonly directories?: readonly Uuid[];
}

type Ids = readonly NodeId[];

interface Wanted {
  readonly isr: Ids;
  readonly replicas: Ids;
  readonly adding: Ids;
  readonly removing: Ids;
  readonly eligible: Ids;
}

interface Elected {
  readonly leader: NodeId;
  /** It may lack records that were committed. */
  readonly isUnclean: boolean;
}

/** The fields of a change record that differ. */
interface Fields {
  leader?: NodeId;
  isr?: NodeId[];
  replicas?: NodeId[];
  addingReplicas?: NodeId[];
  removingReplicas?: NodeId[];
  directories?: Uuid[];
  eligibleLeaderReplicas?: NodeId[];
  lastKnownElr?: NodeId[];
  leaderRecoveryState?: number;
}

/** Undefined: nothing changes. */
export function partitionChange(
  topicId: Uuid,
  before: PartitionImage,
  { target, rules }: { readonly target: PartitionTarget; readonly rules: ElectionRules },
): PartitionChangeDraft | undefined {
  const wanted = wantedOf(before, target, rules);
  const elected = target.compared ?? elect(before, wanted, rules);
  const fields = Object.assign(
    leadership(before, { wanted, elected, rules }),
    assignment(before, { wanted, current: target.directories ?? before.directories }, rules),
    recovery(before, { target, elected }, rules),
  );
  if (Object.keys(fields).length === 0) return undefined;
  return { type: "PartitionChangeRecord", partitionId: before.partition, topicId, ...fields };
}

/**
 * A reassignment completes when the added replicas are in sync (KIP-455): the ISR is then no
 * smaller than before. One that lowers the replication factor waits for all target replicas.
 */
function wantedOf(before: PartitionImage, target: PartitionTarget, rules: ElectionRules): Wanted {
  const { isr = before.isr, replicas = before.replicas } = target;
  const { adding = before.adding, removing = before.removing } = target;
  const staying = replicas.filter((id) => !removing.includes(id));
  const awaited = adding.length < removing.length ? staying : adding;
  const isComplete = awaited.length > 0 && awaited.every((id) => isr.includes(id));
  const { unclean } = target;
  if (!isComplete) {
    const eligible = eligibleOf(before, { isr, replicas, unclean }, rules);
    return { isr, replicas, adding, removing, eligible };
  }
  const stayingIsr = isr.filter((id) => staying.includes(id));
  const eligible = eligibleOf(before, { isr: stayingIsr, replicas: staying, unclean }, rules);
  return { isr: stayingIsr, replicas: staying, adding: [], removing: [], eligible };
}

function eligibleOf(
  { isr, eligibleLeaderReplicas }: PartitionImage,
  wanted: Pick<Wanted, "isr" | "replicas"> & { readonly unclean: NodeId | undefined },
  { inSyncMin, keepsEligible }: ElectionRules,
): Ids {
  if (!keepsEligible) return eligibleLeaderReplicas;
  if (wanted.isr.length >= inSyncMin) return [];
  const all = new Set([...eligibleLeaderReplicas, ...isr]);
  return [...all]
    .filter((id) =>
      !wanted.isr.includes(id) && wanted.replicas.includes(id) && id !== wanted.unclean
    )
    .sort((a, b) => a - b);
}

/** Whether the replica that has stayed in the ISR may have lost records. */
export function awaitsComparison({ leader, isr, isRecovering }: PartitionImage): boolean {
  return leader === NO_NODE && isRecovering && isr.length > 0;
}

function elect(
  before: PartitionImage,
  { isr, replicas, eligible }: Wanted,
  { election, isAcceptable, keepsEligible, isComparable, inMaintenance = [] }: ElectionRules,
): Elected {
  const { leader, lastKnownElr, replicas: assigned } = before;
  const trusted = isComparable && awaitsComparison(before) ? [] : isr;
  const isClean = (id: NodeId): boolean =>
    (trusted.includes(id) || (isr.length === 0 && eligible.includes(id))) && isAcceptable(id);
  const candidates = leaderCandidates(replicas, inMaintenance);
  const [preferred] = candidates;
  if (election === "preferred" && preferred !== undefined && isClean(preferred)) {
    return { leader: preferred, isUnclean: false };
  }
  const mustYield = election === "preferred" && inMaintenance.includes(leader);
  const clean = isClean(leader) && !mustYield ? leader : candidates.find(isClean);
  if (clean !== undefined) return { leader: clean, isUnclean: false };
  // An only replica needs no comparison. Its broker reports what a crash has cost it.
  const only = keepsEligible && assigned.length === 1 ? assigned.find(isAcceptable) : undefined;
  if (only !== undefined) return { leader: only, isUnclean: false };
  const available = election === "unclean" ? candidates.filter(isAcceptable) : [];
  const wasInSync = (id: NodeId): boolean => lastKnownElr.includes(id) || isr.includes(id);
  const living = available.find(wasInSync) ?? available[0];
  return { leader: living ?? NO_NODE, isUnclean: living !== undefined };
}

function leadership(
  before: PartitionImage,
  { wanted, elected: { leader, isUnclean }, rules: { keepsEligible, inSyncMin } }: {
    readonly wanted: Wanted;
    readonly elected: Elected;
    readonly rules: ElectionRules;
  },
): Fields {
  const isNew = leader !== before.leader;
  // Who is gone must not be followed in that epoch: the same leader begins another one.
  const isAgain = before.replicas.some((id) => !wanted.replicas.includes(id));
  const isFromEligible = isNew && wanted.eligible.includes(leader);
  const isAlone = isNew && leader !== NO_NODE && !wanted.isr.includes(leader);
  const isr = isAlone ? [leader] : wanted.isr;
  const isCleared = (isNew && isUnclean) || isr.length >= inSyncMin;
  const eligible = isCleared
    ? []
    : wanted.eligible.filter((id) => keepsEligible && !(isFromEligible && id === leader));
  // Without eligible leaders the last one stays in sync, for it has everything.
  const mayBeEmpty = keepsEligible || isr.length > 0;
  const fields: Fields = {};
  if (isNew || isAgain) fields.leader = leader;
  if (mayBeEmpty && !isSameSet(isr, before.isr)) fields.isr = isr.slice();
  if (!isSameSet(eligible, before.eligibleLeaderReplicas)) fields.eligibleLeaderReplicas = eligible;
  if (!keepsEligible) return fields;
  const after = { leader, isr, eligible, replicas: wanted.replicas };
  const lastKnown = isCleared ? [] : lastKnownOf(before, after, inSyncMin);
  if (!isSameSet(lastKnown, before.lastKnownElr)) fields.lastKnownElr = lastKnown;
  return fields;
}

/**
 * The replicas that had all committed records, but are no longer eligible. While there is no
 * leader, the list also has the last one, which is the only entry that Kafka writes and elects.
 */
function lastKnownOf(
  before: PartitionImage,
  after: Pick<Wanted, "isr" | "eligible" | "replicas"> & { readonly leader: NodeId },
  inSyncMin: number,
): NodeId[] {
  // A controller of Kafka or 0.5.0 does not clear the list when the ISR recovers.
  const earlier = before.isr.length < inSyncMin ? before.lastKnownElr : [];
  const kept = after.leader === NO_NODE ? [before.leader, ...earlier] : [];
  const ineligible = [...earlier, ...before.eligibleLeaderReplicas, ...before.isr].filter(
    (id) => !after.isr.includes(id) && !after.eligible.includes(id),
  );
  const all = [...new Set([...kept, ...ineligible])].filter((id) => after.replicas.includes(id));
  // Such a controller would later take a single entry for the last leader, and elect it.
  return all.length === 1 && after.leader !== NO_NODE ? [after.leader, ...all] : all;
}

/** `current` has the directories of `before.replicas`, with any new assignment. */
function assignment(
  before: PartitionImage,
  { wanted: { replicas, adding, removing }, current }: {
    readonly wanted: Wanted;
    readonly current: readonly Uuid[];
  },
  { directoryOf }: ElectionRules,
): Fields {
  const directories = directoryOf && replicas.map((id) =>
    current[before.replicas.indexOf(id)] ?? directoryOf(id)
  );
  const fields: Fields = {};
  if (directories && !isSame(directories, before.directories)) fields.directories = directories;
  if (!isSame(replicas, before.replicas)) fields.replicas = [...replicas];
  if (!isSame(removing, before.removing)) fields.removingReplicas = [...removing];
  if (!isSame(adding, before.adding)) fields.addingReplicas = [...adding];
  return fields;
}

function recovery(
  before: PartitionImage,
  { target, elected }: { readonly target: PartitionTarget; readonly elected: Elected },
  { keepsEligible, isComparable }: ElectionRules,
): Fields {
  const { leader, isUnclean } = elected;
  if (target.compared !== undefined && awaitsComparison(before)) {
    return { leaderRecoveryState: isUnclean ? RECOVERING : RECOVERED };
  }
  const hasLastCrashed = leader === NO_NODE && before.isr.every((id) => id === target.unclean);
  const mustCompare = hasLastCrashed && before.isr.length > 0 && !keepsEligible && isComparable;
  const { isRecovering = before.isRecovering || mustCompare === true } = target;
  if (isRecovering !== before.isRecovering) {
    return { leaderRecoveryState: isRecovering ? RECOVERING : RECOVERED };
  }
  const begins = isUnclean && leader !== before.leader && !before.isRecovering;
  return begins ? { leaderRecoveryState: RECOVERING } : {};
}

function isSame<T>(one: readonly T[], other: readonly T[]): boolean {
  return one.length === other.length && one.every((each, i) => each === other[i]);
}

function isSameSet(one: Ids, other: Ids): boolean {
  return one.length === other.length && one.every((id) => other.includes(id));
}

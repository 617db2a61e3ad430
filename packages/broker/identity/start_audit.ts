// Judges each replica that a reactor has at a start with `directories/recovery_table.ts`, and
// records the verdict. A replica is judged before any log is opened, and again after the recovery
// of its log. If that takes retries, the broker is unfenced meanwhile, and the replica is *late*.

import { idKeyOf, type PartitionRef } from "@odradek/base";
import { partitionDirectoryName } from "@odradek/log/directories/mod";
import { type ClusterImage, LOST_DIRECTORY } from "@odradek/metadata";
import {
  type FoundLog,
  type Judgement,
  judgeReplica,
  NO_HISTORY,
} from "../directories/recovery_table.ts";
import { collectEvidence, type EvidenceOptions, type FoundReplica } from "./evidence.ts";
import type { IncompleteReplicas, IncompleteReplicasOptions } from "./incomplete_replicas.ts";

export interface StartAuditOptions extends IncompleteReplicasOptions {
  readonly directories: EvidenceOptions["directories"];
  readonly owns: EvidenceOptions["owns"];
}

interface Unopened extends FoundReplica {
  /** The row of its last recorded verdict. */
  row?: string;
}

export class StartAudit {
  readonly #options: StartAuditOptions;
  readonly #incomplete: IncompleteReplicas;
  /** The replicas whose directories were found, by `idKeyOf`, until they are opened. */
  readonly #unopened = new Map<string, Unopened>();
  readonly #found = new Set<string>();
  #isLate = false;
  /** The number of replicas that started empty or shortened. */
  losses = 0;

  constructor(options: StartAuditOptions, incomplete: IncompleteReplicas) {
    this.#options = options;
    this.#incomplete = incomplete;
  }

  /** The verdicts take effect with the next `IncompleteReplicas.follow`. */
  async beforeOpening(cluster: ClusterImage): Promise<void> {
    const { replicas, obsoleteMarks } = await collectEvidence(cluster, this.#options);
    for (const replica of replicas) {
      const { log } = replica.evidence;
      const judgement = judgeReplica(replica.evidence);
      if (log === "unread") this.#unopened.set(idKeyOf(replica), replica);
      // The record of a loss waits for the end offset of the log.
      if (judgement.verdict === "withheld" || log === "absent") this.#record(replica, judgement);
    }
    // A mark that cannot be removed is evaluated again at the next start.
    await Promise.allSettled(obsoleteMarks.map((path) => this.#options.files.remove(path)));
  }

  /** As `ReplicaDisk.judge`. */
  async judge(ref: PartitionRef, log: FoundLog): Promise<Judgement> {
    const replica = this.#unopened.get(idKeyOf(ref));
    const judgement = judgeReplica({ ...(replica?.evidence ?? NO_HISTORY), log });
    if (replica === undefined) return judgement;
    if (this.#record(replica, judgement)) await this.#incomplete.persist(replica);
    // The new log that replaces the directory has no history.
    if (judgement.keepOffset === undefined) this.forget(replica);
    return judgement;
  }

  /** The start then destroys some evidence, such as that of a copy, also for unopened replicas. */
  afterOpening(): void {
    for (const replica of this.#unopened.values()) {
      if (replica.row === undefined) this.#record(replica, judgeReplica(replica.evidence));
    }
    this.#isLate = true;
  }

  isUnopened(replica: PartitionRef): boolean {
    return this.#unopened.size > 0 && this.#unopened.has(idKeyOf(replica));
  }

  /** Whether a replica was not complete, even if it may be elected by now. */
  foundIncomplete(replica: PartitionRef): boolean {
    return this.#found.has(idKeyOf(replica));
  }

  forget(replica: PartitionRef): void {
    if (this.#unopened.size > 0) this.#unopened.delete(idKeyOf(replica));
  }

  /** Forgets the unopened replicas that were deleted or reassigned. */
  follow({ topics }: ClusterImage): void {
    for (const [key, { topicId, partition }] of this.#unopened) {
      const replicas = topics.get(topicId)?.partitions[partition]?.replicas;
      if (!replicas?.includes(this.#options.nodeId)) this.#unopened.delete(key);
    }
  }

  /** Returns whether the verdict must be on disk before the evidence changes. */
  #record(replica: Unopened, { row, verdict, keepOffset = 0, cause, starts }: Judgement): boolean {
    if (verdict === "complete" || verdict === "stray") return false;
    const { topic, topicId, partition, evidence } = replica;
    const { committedOffset } = evidence;
    if (replica.row === row) return verdict === "lost" || keepOffset < committedOffset;
    replica.row = row;
    this.#found.add(idKeyOf(replica));
    if (starts !== undefined) {
      this.losses++;
      const isKnown = starts === "empty" && committedOffset > 0;
      const had = isKnown ? `; its high watermark was ${committedOffset}` : "";
      const name = partitionDirectoryName(replica);
      this.#options.logger.warn(`Replica ${name} starts ${starts}: ${cause}${had}`);
    }
    const named = { topic, topicId, partition, committedOffset, keepOffset };
    if (verdict === "lost") this.#incomplete.addLoss(named, evidence.mark !== undefined);
    else {
      const missingDirectory = awaitedDirectory(replica);
      const isCurrent = missingDirectory === replica.awaited;
      const isMarked = evidence.mark === undefined ? false : isCurrent || undefined;
      this.#incomplete.add({ ...named, cause, missingDirectory, isMarked }, this.#isLate);
    }
    return true;
  }
}

/** The log directory whose return makes a withheld replica complete: see `WithheldReplica`. */
function awaitedDirectory({ evidence, awaited }: FoundReplica) {
  const { log, missingDirectory, wasOffline, mayLeadUnverified, isOnlyReplica, mark } = evidence;
  const isAwaited = log === "absent" || (log === "unread" && mayLeadUnverified);
  const missing = isAwaited ? missingDirectory : undefined;
  if (awaited !== undefined) return awaited;
  // The return of the directory must not cancel the earlier loss that a mark records.
  if (missing !== undefined) return mark === undefined ? missing : LOST_DIRECTORY;
  return isOnlyReplica || (log === "absent" && wasOffline) ? LOST_DIRECTORY : undefined;
}

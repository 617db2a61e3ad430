// Audits the replicas whose log could be opened only by a retry. The broker is unfenced by then, so
// the controller may have elected them: they do not lead until it is known that they are complete,
// or until the controller has withdrawn them.

import { type Clock, Fault, idKeyOf, type PartitionRef, sleep, type Uuid } from "@odradek/base";
import { type ClusterImage, hasDirectories } from "@odradek/metadata";
import type { Logger } from "@odradek/network";
import type { Replica } from "../replica/replica.ts";
import type { IncompleteReplicas } from "./incomplete_replicas.ts";
import type { AuditedLog, StartAudit } from "./start_audit.ts";

export interface LateAuditParts {
  readonly audit: StartAudit;
  readonly incomplete: IncompleteReplicas;
  /** Returns the newest metadata. */
  readonly image: () => ClusterImage;
  /** Reports the log directory of a replica to the controller, unless it is withheld. */
  readonly placed: (replica: PartitionRef, directoryId: Uuid) => void;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "error">;
}

const RETRY_MS = 1000;
/** Checkpoints soon overwrite the evidence of a shortened log, and its partition is unavailable. */
const ATTEMPTS_MAX = 5;

export class LateAudits {
  readonly #parts: LateAuditParts;
  /** The replicas that must not lead yet, by `idKeyOf`. */
  readonly #held = new Map<string, Replica>();
  readonly #unaudited = new Set<string>();
  readonly #queued: AuditedLog[] = [];
  readonly #stopping = new AbortController();
  #settled: Promise<void> = Promise.resolve();

  constructor(parts: LateAuditParts) {
    this.#parts = parts;
  }

  /** Resolves when each audit that has begun has had its last attempt. */
  stop(): Promise<void> {
    this.#stopping.abort();
    return this.#settled;
  }

  holds(replica: PartitionRef): boolean {
    return this.#held.size > 0 && this.#held.has(idKeyOf(replica));
  }

  opened(replica: Replica): void {
    const opened = this.#parts.audit.opened(replica, replica.log.endOffset);
    if (opened === undefined && !this.holds(replica)) return;
    this.#held.set(idKeyOf(replica), replica);
    if (opened === undefined) return;
    this.#unaudited.add(idKeyOf(replica));
    // An audit lists the log directories, so the replicas that open meanwhile share the next one.
    if (this.#queued.push(opened) === 1) this.#settled = this.#settled.then(() => this.#audit());
  }

  /** Call after `IncompleteReplicas.follow`. */
  release(): void {
    const { incomplete, image, placed } = this.#parts;
    for (const [key, replica] of this.#held) {
      if (this.#unaudited.has(key) || incomplete.isLate(replica)) continue;
      // The metadata that has withdrawn the replica may not have reached it yet.
      const newest = image().topics.get(replica.topicId)?.partitions[replica.partition];
      if (!replica.isGone && replica.leaderEpoch !== newest?.leaderEpoch) continue;
      this.#held.delete(key);
      if (replica.isGone) continue;
      if (hasDirectories(image())) placed(replica, replica.directory.id);
      replica.tryToLead();
    }
  }

  async #audit(): Promise<void> {
    const { incomplete, image } = this.#parts;
    const replicas = this.#queued.splice(0);
    await this.#auditWithRetries(replicas);
    await incomplete.follow(image());
    for (const replica of replicas) this.#unaudited.delete(idKeyOf(replica));
    this.release();
  }

  async #auditWithRetries(replicas: readonly AuditedLog[]): Promise<void> {
    const { audit, clock, logger } = this.#parts;
    const { signal } = this.#stopping;
    for (let attempt = 1; attempt < ATTEMPTS_MAX && !signal.aborted; attempt++) {
      try {
        return await audit.afterRetry(replicas, false);
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
        const what = `Cannot check ${replicas.length} reopened replicas, which do not lead`;
        if (attempt === 1) logger.error({ err: error }, `${what} meanwhile: ${error.message}`);
        await sleep(clock, RETRY_MS, signal).catch(() => undefined);
      }
    }
    await audit.afterRetry(replicas, true);
  }
}

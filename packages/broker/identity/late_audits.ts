// Audits the replicas whose log could be opened only by a retry. The broker is unfenced by then, so
// the controller may have elected them: they do not lead until it is known that they are complete,
// or until the controller has withdrawn them.

import { idKeyOf, type PartitionRef, type Uuid } from "@odradek/base";
import { type ClusterImage, hasDirectories } from "@odradek/metadata";
import type { Replica } from "../replica/replica.ts";
import type { IncompleteReplicas } from "./incomplete_replicas.ts";
import type { OpenedReplica, StartAudit } from "./start_audit.ts";

export interface LateAuditParts {
  readonly audit: StartAudit;
  readonly incomplete: IncompleteReplicas;
  /** Returns the newest metadata. */
  readonly image: () => ClusterImage;
  /** Reports the log directory of a replica to the controller, unless it is withheld. */
  readonly placed: (replica: PartitionRef, directoryId: Uuid) => void;
}

export class LateAudits {
  readonly #parts: LateAuditParts;
  /** The replicas that must not lead yet, by `idKeyOf`. */
  readonly #held = new Map<string, Replica>();
  readonly #unaudited = new Set<string>();
  readonly #queued: OpenedReplica[] = [];
  #settled: Promise<void> = Promise.resolve();

  constructor(parts: LateAuditParts) {
    this.#parts = parts;
  }

  /** Resolves when the audits that have begun are complete. */
  get settled(): Promise<void> {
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
      this.#held.delete(key);
      if (replica.isGone) continue;
      if (hasDirectories(image())) placed(replica, replica.directory.id);
      replica.tryToLead();
    }
  }

  async #audit(): Promise<void> {
    const { audit, incomplete, image } = this.#parts;
    const replicas = this.#queued.splice(0);
    await audit.afterRetry(replicas);
    await incomplete.follow(image());
    for (const replica of replicas) this.#unaudited.delete(idKeyOf(replica));
    this.release();
  }
}

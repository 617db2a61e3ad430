// How a feature, such as tiering or mirroring, attaches to the replicas of a reactor.
//
// Hooks run in the turn of the change, in the order in which the features were attached. They must
// not throw or wait. None runs for a request: what a request may do follows from `states.ts`.

import { assert } from "@odradek/base";
import type { ClusterImage, PartitionImage } from "@odradek/metadata";
import type { Replica } from "./replica.ts";

/** `Handover` is the feature's state of one replica, in a form that can be cloned. */
export interface ReplicaFeature<Handover = unknown> {
  /** New metadata, before any replica follows it. The node's config is already up to date. */
  metadataChanged?(image: ClusterImage): void;
  /** A replica was opened from its disk, and is about to follow its first metadata. */
  opened?(replica: Replica, image: PartitionImage): void;
  /** False keeps a replica in the role "elected", until the feature calls `Replica.tryToLead`. */
  mayLead?(replica: Replica): boolean;
  /**
   * A replica has a new role, or has followed new metadata. It is called for each new replica, and
   * for the last time with the role "gone".
   */
  roleChanged?(replica: Replica): void;
  /** A replica's topic config, and with it the origin, may have changed. */
  configured?(replica: Replica): void;
  /** False while a move to another reactor would lose state. */
  isMovable?(replica: Replica): boolean;
  /** A replica moves to another reactor. It is gone here right afterwards. */
  handOver?(replica: Replica): Handover;
  /** A replica has arrived from another reactor, where `handOver` returned a value. */
  adopt?(replica: Replica, handover: Handover): void;
  /** The reactor stops serving requests. Those that wait for the feature must end. */
  close?(): void;
  /** The logs are about to be closed. It follows `close`, and precedes the role "gone". */
  stop?(): Promise<void> | void;
}

/** The results of `handOver`, by the name of the feature. */
export type FeatureHandovers = Readonly<Record<string, unknown>>;

/** The features of one reactor. */
export class ReplicaFeatures {
  readonly #features = new Map<string, ReplicaFeature>();
  #image: ClusterImage | undefined;
  #isClosed = false;

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** A feature that is loaded late catches up with the metadata, and with the `open` replicas. */
  attach(name: string, feature: ReplicaFeature, open: Iterable<Replica> = []): void {
    assert(!this.#features.has(name), "A feature is attached once", { name });
    this.#features.set(name, feature);
    if (this.#isClosed) return feature.close?.();
    if (this.#image !== undefined) feature.metadataChanged?.(this.#image);
    for (const replica of open) feature.roleChanged?.(replica);
  }

  metadataChanged(image: ClusterImage): void {
    this.#image = image;
    for (const feature of this.#features.values()) feature.metadataChanged?.(image);
  }

  opened(replica: Replica, image: PartitionImage): void {
    for (const feature of this.#features.values()) feature.opened?.(replica, image);
  }

  mayLead(replica: Replica): boolean {
    return this.#features.values().every((feature) => feature.mayLead?.(replica) ?? true);
  }

  roleChanged(replica: Replica): void {
    for (const feature of this.#features.values()) feature.roleChanged?.(replica);
  }

  configured(replica: Replica): void {
    for (const feature of this.#features.values()) feature.configured?.(replica);
  }

  isMovable(replica: Replica): boolean {
    return this.#features.values().every((feature) => feature.isMovable?.(replica) ?? true);
  }

  handOver(replica: Replica): FeatureHandovers {
    const handovers: Record<string, unknown> = {};
    for (const [name, feature] of this.#features) {
      const handover = feature.handOver?.(replica);
      if (handover !== undefined) handovers[name] = handover;
    }
    return handovers;
  }

  adopt(replica: Replica, handovers: FeatureHandovers): void {
    for (const [name, handover] of Object.entries(handovers)) {
      const feature = this.#features.get(name);
      assert(feature?.adopt !== undefined, "Every reactor can adopt a feature's state", { name });
      feature.adopt(replica, handover);
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const feature of this.#features.values()) feature.close?.();
  }

  /** Stops all features at once, since the work of one may be waiting for that of another. */
  async stop(): Promise<void> {
    this.close();
    await Promise.all(this.#features.values().map((feature) => feature.stop?.()));
  }
}

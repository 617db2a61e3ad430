// What a partition needs of the other brokers. `replication/replication.ts` provides it.

import type { NodeId, PartitionRef } from "@odradek/base";
import type { PartitionImage } from "@odradek/metadata";

/** Where a consumer is that prefers to read from a near replica (KIP-392). */
export interface ReaderPlace {
  readonly rack: string;
  /** The name of the listener that the consumer is connected to. */
  readonly listener: string;
}

export interface ReplicaCluster {
  /** Returns the epoch of this broker's registration. */
  readonly brokerEpoch: () => number;
  /** Returns how long a replica may be behind and still be in sync. */
  readonly lagMsMax: () => number;
  /**
   * Tells whether a replica may be in sync: its broker is active, its disk works, and the broker
   * still has the given registration epoch. -1 stands for any epoch.
   */
  readonly isEligible: (partition: PartitionImage, id: NodeId, brokerEpoch: number) => boolean;
  /** Tells whether a broker has registered anew since the given epoch. */
  readonly isPast: (id: NodeId, brokerEpoch: number) => boolean;
  /** Tells whether a broker is in a consumer's rack and has the listener that the consumer uses. */
  readonly isNear: (id: NodeId, reader: ReaderPlace) => boolean;
  /** Asks the controller for the change that `Replica.wantedInSync` returns. */
  readonly inSyncDiffers: (partition: PartitionRef) => void;
  /** Called when consumers begin to read from a follower: see `Replica.hasReaders`. */
  readonly readersCame: (partition: PartitionRef) => void;
}

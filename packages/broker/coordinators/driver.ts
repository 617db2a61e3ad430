// A driver carries out the effects of a fold: requests to other brokers, work on another thread.
// All coordinators of a kind in one reactor share it.

import type { Clock, NodeId, PartitionRef } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { AuditTrail } from "@odradek/network/audit/event";
import type { RareLines } from "@odradek/network/bounds/rare_lines";
import type { BrokerLinks } from "../cluster/broker_links.ts";
import type { PartitionService } from "../partitions/service.ts";
import type { Replica } from "../replica/replica.ts";
import type { TransactionMarker } from "../replica/writing/transaction_marker.ts";
import type { ShareStateClient } from "./share_state.ts";
import type { FoldTypes } from "./fold.ts";
import type { TransactionCounts } from "./transaction_counts.ts";

/** The partitions and group coordinators of all reactors of a broker, as targets of markers. */
export interface MarkerLeaders {
  readonly partitions: Pick<PartitionService, "endTransactions">;
  readonly groups: {
    /** As `Coordinators.endTransaction`. */
    endTransaction(partition: PartitionRef, marker: TransactionMarker): Promise<void>;
  };
}

export interface OwnBroker {
  readonly nodeId: NodeId;
  readonly leaders: () => MarkerLeaders;
}

/** What the drivers of a reactor use to carry out effects. */
export interface DriverServices {
  readonly config: () => ResolvedConfig;
  /** The newest metadata of the reactor. */
  readonly image: () => ClusterImage;
  readonly clock: Clock;
  readonly links: BrokerLinks;
  /** Absent: only other brokers lead partitions. */
  readonly ownBroker?: OwnBroker | undefined;
  readonly shareState: ShareStateClient;
  readonly counts: TransactionCounts;
  readonly warn: (message: string, error: unknown) => void;
  readonly audit?: AuditTrail | undefined;
  /** The rate-limited log for events that clients cause. */
  readonly lines?: RareLines | undefined;
}

/** The term of one coordinator: the time from loading its state until it drops the state. */
export interface CoordinatorTerm {
  /** The coordinator epoch, by which other brokers refuse requests of an earlier coordinator. */
  readonly leaderEpoch: number;
  /** Aborts at the end of the term. The next coordinator asks for the effect again. */
  readonly signal: AbortSignal;
}

export interface Driver<T extends FoldTypes> {
  /**
   * Carries out an effect, and resolves with a command that tells the coordinator the result. It
   * may be called again for the same effect: after a rejection, after a restart of the coordinator,
   * or on another broker. `partition` has the coordinator's log. Undefined: it has no result.
   */
  carryOut(
    effect: T["effect"],
    term: CoordinatorTerm,
    partition: Replica,
  ): Promise<T["command"] | undefined>;
}

/** The driver of a fold without effects. */
export function noEffects<T extends FoldTypes>(): Driver<T> {
  return { carryOut: () => Promise.reject(new Error("This type of coordinator has no effects")) };
}

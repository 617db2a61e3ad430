// Decides what a leader does with a transaction that is open in its partition, given what the
// coordinator reports. Pure. The coordinator keeps only the latest transaction of a producer, so
// the outcome is known only if that is the one in the partition:
//
// | coordinator's state and epoch               | verdict                                        |
// |---------------------------------------------|------------------------------------------------|
// | Ongoing with the partition, same or higher  | live: the coordinator will write a marker      |
// | PrepareCommit, PrepareAbort                 | pending: check again                           |
// | CompleteCommit, one higher (KIP-890)        | commit                                         |
// | CompleteAbort, one higher (KIP-890)         | abort                                          |
// | any other, higher                           | outcome unknown: abort                         |
// | any other, the same                         | outcome unknown: abort after the timeout       |
// | any other, lower; or an unknown producer id | outcome unknown: abort after a second check    |
//
// An unknown outcome is never a commit: an abort hides records that a power loss could have removed
// anyway, whereas a wrong commit exposes records that the application has withdrawn.

import type { TopicPartition } from "@odradek/base";
import type { ProducerState } from "@odradek/log";

/** A coordinator's latest transaction of a producer id. */
export interface CoordinatorView {
  readonly transactionalId: string;
  readonly state: string;
  readonly epoch: number;
  readonly timeoutMs: number;
  readonly partitions: readonly TopicPartition[];
  /** False if ACLs may have filtered `partitions`. */
  readonly hasAllPartitions: boolean;
  /** False if each transaction of the producer is known not to raise its epoch. */
  readonly mayRaiseEpoch: boolean;
}

export interface PartitionTransaction extends TopicPartition {
  /** As it was before the coordinator was queried. */
  readonly producer: ProducerState;
}

export type HangingOutcome = "committed" | "aborted" | "unknown";

export interface HangingEnd {
  readonly kind: "hanging";
  readonly outcome: HangingOutcome;
  readonly markerEpoch: number;
  /** How long the transaction must have been found hanging before the marker is written. */
  readonly delayMs: number;
}

export type HangingVerdict = HangingEnd | { readonly kind: "live" | "pending" };

/** A broker that has not yet seen its own replacement as coordinator reports an old state. */
export const CONFIRMATION_MS = 10_000;

/** `view` is undefined if no coordinator knows the producer id. */
export function decideHanging(
  open: PartitionTransaction,
  view: CoordinatorView | undefined,
): HangingVerdict {
  const { epoch } = open.producer;
  const unknown = { kind: "hanging", outcome: "unknown", markerEpoch: epoch } as const;
  if (view === undefined) return { ...unknown, delayMs: CONFIRMATION_MS };
  if (!SETTLED.has(view.state)) return { kind: "pending" };
  // The partition would reject a marker of this coordinator as too old.
  if (view.epoch < epoch) return { ...unknown, delayMs: CONFIRMATION_MS };
  if (view.state === "Ongoing" && mayInclude(view, open)) return { kind: "live" };
  // The producer can still continue the transaction, and commit it, until its timeout.
  if (view.epoch === epoch) {
    return { ...unknown, delayMs: Math.max(CONFIRMATION_MS, view.timeoutMs) };
  }
  return { kind: "hanging", outcome: outcomeOf(open, view), markerEpoch: epoch + 1, delayMs: 0 };
}

/** The states in which a coordinator is not writing markers. */
const SETTLED = new Set(["Empty", "Ongoing", "CompleteCommit", "CompleteAbort"]);

function mayInclude(view: CoordinatorView, { topic, partition }: TopicPartition): boolean {
  if (!view.hasAllPartitions) return true;
  return view.partitions.some((one) => one.topic === topic && one.partition === partition);
}

function outcomeOf({ producer }: PartitionTransaction, view: CoordinatorView): HangingOutcome {
  // Under the old protocol the next epoch belongs to a restarted producer and its transactions.
  const raisesEpoch = view.mayRaiseEpoch && !reusesEpoch(producer);
  if (!raisesEpoch || view.epoch !== producer.epoch + 1) return "unknown";
  if (view.state === "CompleteCommit") return "committed";
  return view.state === "CompleteAbort" ? "aborted" : "unknown";
}

/** Whether the partition shows an earlier transaction in the same epoch. */
function reusesEpoch({ batches, transactionFirstOffset: start }: ProducerState): boolean {
  return batches.some(
    ({ firstOffset, firstSequence }) =>
      firstOffset < start || (firstOffset === start && firstSequence > 0),
  );
}

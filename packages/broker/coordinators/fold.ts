// A coordinator is a fold over the log of one partition (ARCHITECTURE.md, idea 1). The runtime
// appends records, waits for the replicas, replies and sets timers. It knows nothing of groups or
// transactions.
//
//   command → decide(next) → records ─append─▶ log ─commit─▶ committed := the state decided then
//                    └──────▶ state  → next                  ├─▶ the replies leave
//                                                            └─▶ the effects begin ─▶ command
//
// A state may hold more than its log, such as the members that wait for a rebalance. That part is
// lost when the state is loaded again, so that it must contain nothing that clients rely on after a
// restart.

import type { WallTime } from "@odradek/base";
import type { ClusterImage, Delta, Edit } from "@odradek/metadata";
import type { KeyValue } from "@odradek/protocol/schemas/key_value";
import type { TransactionOutcome } from "../replica/writing/transaction_marker.ts";

/** The types of one kind of coordinator. Replies must be objects that can be cloned. */
export interface FoldTypes {
  /** The part of the configuration that decisions use. */
  settings: unknown;
  state: unknown;
  record: unknown;
  command: unknown;
  query: unknown;
  reply: object;
  /** Work outside of the coordinator, such as a request to a broker; never: there is none. */
  effect: unknown;
}

/** The place of a record in the log. */
export interface Place {
  readonly offset: number;
  /** The producer whose transaction the record is part of; -1: it is in no transaction. */
  readonly producerId: number;
  /** Allows `apply` to change the state in place while the log is loaded: see `Edit`. */
  readonly edit?: Edit;
}

/** The transaction that records belong to. They take effect when it is committed. */
export interface ProducerTransaction {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** The input of a decision, apart from the state and the command. */
export interface DecisionContext<Settings> extends WallTime {
  /**
   * The number of the caller, who waits until this or a later decision replies to it; 0: nobody
   * waits.
   */
  readonly call: number;
  /** The offset of this decision's first record. */
  readonly nextOffset: number;
  /** The newest metadata that this broker has applied. */
  readonly image: ClusterImage;
  /** The current settings, which may differ from those of the last decision. */
  readonly settings: Settings;
}

/** Sets or cancels a timer, at whose end the coordinator decides a command. */
export interface TimerChange<Command> {
  /** Identifies the timer. Setting it again replaces its time and command. */
  readonly key: string;
  /** Undefined: the timer is cancelled. */
  readonly due: { readonly afterMs: number; readonly command: Command } | undefined;
}

/** Postpones a call until a decision resumes `key`, or `timeoutMs` have passed. */
export interface Deferral<Command> {
  readonly key: string;
  readonly timeoutMs: number;
  /** Decided then, for the same caller. */
  readonly command: Command;
}

export interface Reply<Body> {
  readonly call: number;
  readonly body: Body;
}

/** Nothing of it has happened until the runtime takes it: what cannot be appended is dropped. */
export interface Decision<T extends FoldTypes> {
  /** The state after the records. */
  readonly state: T["state"];
  readonly records: readonly T["record"][];
  /**
   * The transaction that all the records belong to. Default: none. `apply` gets its producer id,
   * and `applyEnd` its outcome, which another coordinator decides.
   */
  readonly transaction?: ProducerTransaction | undefined;
  /** Replies to callers, which are sent when this decision and all before it are committed. */
  readonly replies: readonly Reply<T["reply"]>[];
  /**
   * Work that begins when this decision and all before it are committed. Effects are not in the
   * log: after a restart, `resume` asks again for those that the state shows to be incomplete.
   */
  readonly effects: readonly T["effect"][];
  readonly timers: readonly TimerChange<T["command"]>[];
  /** Whether the records may be written in several batches, of which a crash may leave a part. */
  readonly mayBeSplit: boolean;
  /** Present if the command cannot be decided yet. The rest of the decision is then ignored. */
  readonly deferral?: Deferral<T["command"]> | undefined;
  /** The key of the deferred calls to decide right after this decision, before it is committed. */
  readonly resumes?: string | undefined;
}

/** One kind of coordinator. All of its functions are pure. */
export interface Fold<T extends FoldTypes> {
  /** The state of an empty log. */
  readonly empty: T["state"];
  /** Decides a command. Throws Refusal to refuse it; then nothing has changed. */
  decide(
    state: T["state"],
    command: T["command"],
    context: DecisionContext<T["settings"]>,
  ): Decision<T>;
  /** Whether an answer must include everything that an earlier coordinator has confirmed. */
  mustBeCurrent(query: T["query"]): boolean;
  /** Answers a query from the committed state. Throws Refusal. */
  answer(committed: T["state"], query: T["query"]): T["reply"];
  /** The key and value of a record in the log. */
  encode(record: T["record"]): KeyValue;
  /** Reads a record; undefined: its type is unknown and it is skipped. Throws Malformed. */
  decode(stored: KeyValue): T["record"] | undefined;
  /** The state after a record. */
  apply(state: T["state"], record: T["record"], place: Place): T["state"];
  /** The state after the end of a transaction. */
  applyEnd(state: T["state"], outcome: TransactionOutcome): T["state"];
  /** The commands to decide when a state is loaded, before the coordinator serves. */
  resume(state: T["state"]): Iterable<T["command"]>;
  /** The commands to decide at regular intervals. */
  chores(state: T["state"]): Iterable<T["command"]>;
  /**
   * The commands to decide after a change of the metadata; `delta.topics` has only the new and the
   * deleted topics. If an append fails, it is called again for the same change, so deciding a
   * command twice must do no harm.
   */
  changed(state: T["state"], delta: Delta): Iterable<T["command"]>;
}

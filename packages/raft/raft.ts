// The consensus core of one node: a state machine that takes an event and returns what is to be
// done. No clock, no I/O, no record's content: a driver carries the effects out (effects.ts says
// in which order and why) and reports what became of them (events.ts).

import type { NodeId, Random, Uuid } from "@odradek/base";
import type { RaftConfig } from "./config.ts";
import type { Effect, RaftEffects } from "./effects.ts";
import type { Event } from "./events.ts";
import { checkInvariants } from "./invariants.ts";
import type { LogPrefix, LogView } from "./log_view.ts";
import { mustPersist, type ElectionState } from "./quorum_state.ts";
import { resignIfStalled } from "./roles/disk_stall.ts";
import { releaseWaiting } from "./roles/fetches.ts";
import { initialState, type State } from "./state.ts";
import { enter } from "./steps/enter.ts";
import { handle } from "./steps/handle.ts";
import { wakeAtMs } from "./steps/wake.ts";
import { type Surroundings, Turn } from "./turn.ts";
import type { VoterHistory } from "./voter_history.ts";
import type { VoterSet } from "./voters.ts";

export interface RaftOptions {
  readonly nodeId: NodeId;
  /** The id of the directory that holds the log (KIP-853). */
  readonly directoryId: Uuid;
  /** The voters from the configuration, or from snapshot and log. Empty if not known yet. */
  readonly voters: VoterSet | VoterHistory;
  /** The content of `quorum-state`, or `NEW_QUORUM_STATE`. */
  readonly persisted: ElectionState;
  /** The offsets and epochs of the log on disk. */
  readonly log: LogView;
  /** The newest snapshot; undefined if no snapshot contains records. */
  readonly snapshot?: LogPrefix | undefined;
  readonly random: Random;
  readonly config: RaftConfig;
}

/**
 * The Raft state machine for one run of a node. After a failed write it is ahead of the disk, so
 * construct a new one from the state on disk.
 */
export class Raft {
  readonly #surroundings: Surroundings;
  #state: State;
  #persisted: ElectionState;
  #wakeAtMs = Infinity;

  constructor(options: RaftOptions) {
    const { nodeId, directoryId, voters, persisted, log, snapshot, random, config } = options;
    const self = { id: nodeId, directoryId };
    this.#surroundings = { self, random, config };
    this.#state = initialState({ self, voters, persisted, log, snapshot });
    // A former leader's file implies its vote, and must keep naming it: Kafka would take a file
    // with only that vote for an unfinished candidacy, and exit when the voters reject it.
    const hasLed = persisted.leaderId === nodeId;
    this.#persisted = hasLed ? { ...persisted, votedFor: persisted.votedFor ?? self } : persisted;
  }

  /** The immutable state after the last step. */
  get state(): State {
    return this.#state;
  }

  /**
   * Handles an event and returns the effects to perform, in order. `now` is in monotonic ms. Throws
   * Bug if the core or the driver violates an invariant; then no effect may be performed, and this
   * object must be discarded.
   */
  step(event: Event, now: number): RaftEffects {
    const turn = new Turn(this.#surroundings, this.#state, now);
    enter(turn, handle(turn, event));
    enter(turn, resignIfStalled(turn));
    const { role } = turn.state;
    if (role.name === "leader") releaseWaiting(turn, role);
    const effects = this.#close(turn);
    checkInvariants(this.#state, turn.state, effects);
    this.#state = turn.state;
    return effects;
  }

  /** Puts what follows from the new state around the effects of the step. */
  #close(turn: Turn): RaftEffects {
    const { state, effects } = turn;
    const closed: Effect[] = [];
    if (mustPersist(this.#persisted, state)) {
      const { epoch, votedFor, leaderId } = state;
      this.#persisted = { epoch, votedFor, leaderId };
      closed.push({ type: "persist", ...this.#persisted });
    }
    closed.push(...effects);
    const ms = wakeAtMs(turn);
    if (ms !== this.#wakeAtMs && ms !== Infinity) closed.push({ type: "wakeAt", ms });
    this.#wakeAtMs = ms;
    return closed;
  }
}

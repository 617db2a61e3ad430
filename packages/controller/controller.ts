// The active controller decides on `next`, appends the records, and replies when they are
// committed. Standbys and restarted nodes build the same state from the committed batches.
//
// This thread also runs Raft and receives heartbeats. So decisions and batches are processed in
// slices. Each batch takes effect in one turn.

import {
  assert,
  type Clock,
  type Epoch,
  Fault,
  METADATA_TOPIC,
  type NodeId,
  type Random,
  sleep,
  wallTime,
} from "@odradek/base";
import { runInSlices } from "@odradek/base/async/slices";
import type { Steps } from "@odradek/base/steps";
import {
  applyBatchInSteps,
  type ClusterImage,
  EMPTY_STATE,
  type MetadataSnapshot,
  type MetadataState,
} from "@odradek/metadata";
import { LiveConfig, type ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { GuardViolation } from "@odradek/metadata/guards/check";
import { readBatches } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import {
  BATCH_RECORDS_MAX,
  type Circumstances,
  type Decide,
  inSteps,
  type MetadataDecision,
} from "./decide/decision.ts";
import type { Committed } from "./committed.ts";
import { CommitTimes } from "./gauges/commit_times.ts";
import type { ExtensionMonitor } from "./gauges/extension_monitor.ts";
import { type Proposal, proposal } from "./proposals.ts";
import type { Quorum } from "./quorum/quorum.ts";
import type { LoadedSnapshot } from "./snapshots/load.ts";
import { type UncleanElection, uncleanElectionsIn } from "./unclean_elections.ts";

/** Who follows the metadata: the reactors of this node, its main thread. */
export interface MetadataFollower {
  /** Committed batches, in order, each once. */
  follow(bytes: Uint8Array, endOffset: number): void;
  /** Takes the place of everything before; the batches behind it follow. */
  restore(snapshot: MetadataSnapshot): void;
}

export interface ControllerOptions {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** As it was at start. */
  readonly config: ResolvedConfig;
  readonly clock: Clock;
  readonly random: Random;
  readonly followers: readonly MetadataFollower[];
  /** Carried out by each new active controller before it serves anybody. */
  readonly claims: readonly Decide<unknown>[];
  /** Called if the first records of a new active controller cannot be written. */
  readonly fatal: (error: unknown) => void;
  /** Told when this node becomes the active controller, and when it is it no more. */
  readonly activity: (isActive: boolean) => void;
  /** Called for each change that a guard rejects. */
  readonly onViolation?: (violation: GuardViolation) => void;
  /** Called when a batch with unclean elections is appended. */
  readonly onUncleanElections?: (elections: readonly UncleanElection[]) => void;
  readonly extensions?: ExtensionMonitor;
}

/** What `next` was when so much had been appended. */
interface Version {
  readonly endOffset: number;
  /** Monotonic ms. */
  readonly appendedAtMs: number;
  readonly state: MetadataState;
}

/** A decision whose records are in the log. */
interface Appended<Reply> {
  readonly reply: Reply;
  readonly committed: Promise<unknown>;
}

type Preparation = (image: ClusterImage) => Steps<unknown>;

const CLAIM_BACKOFF_MS = 20;

/** What an active controller that ended in the middle of a transaction has left (KIP-868). */
const decideAbort = (): MetadataDecision<undefined> => ({
  records: [{ type: "AbortTransactionRecord", reason: "The controller has changed" }],
  reply: undefined,
});

export class Controller implements Committed {
  readonly #options: ControllerOptions;
  readonly #config: LiveConfig;
  readonly commitTimes = new CommitTimes();
  /** Since this process began. */
  uncleanElections = 0;
  #quorum: Quorum | undefined;
  #next: MetadataState = EMPTY_STATE;
  #committed: MetadataState = EMPTY_STATE;
  #versions: Version[] = [];
  /** That this node leads the quorum in; it is active when its claims are committed. */
  #epoch: Epoch | undefined;
  #isActive = false;
  /** Aborts when the leadership changes, which cancels the decisions that are not appended yet. */
  #leadership = new AbortController();
  /** The claims of successive epochs run one after another. */
  #turn: Promise<void> = Promise.resolve();
  readonly #preparations: Preparation[] = [];
  readonly #active = Promise.withResolvers<void>();
  readonly #isVoter = (id: NodeId): boolean => this.#quorum?.state.voters.get(id) !== undefined;

  constructor(options: ControllerOptions) {
    this.#options = options;
    this.#config = new LiveConfig(options.config, options.nodeId);
  }

  /** The quorum whose listener this is. */
  attach(quorum: Quorum): void {
    this.#quorum = quorum;
  }

  /** Adds work, such as indexing, that is done before an image becomes current. */
  prepareWith(prepare: Preparation): void {
    this.#preparations.push(prepare);
  }

  /** What is committed: what everybody else sees. */
  get image(): ClusterImage {
    return this.#committed.image;
  }

  /** With the records of a transaction that has not ended. */
  get committedState(): MetadataState {
    return this.#committed;
  }

  /** That this node leads the quorum in. */
  get epoch(): Epoch | undefined {
    return this.#epoch;
  }

  get unreadableStates(): number {
    return this.#options.extensions?.unreadableCount ?? 0;
  }

  get isActive(): boolean {
    return this.#isActive;
  }

  /** Resolves when this node serves as the active controller for the first time. */
  get whenActive(): Promise<void> {
    return this.#active.promise;
  }

  /**
   * Decides, and resolves with the reply when the decision and everything before it is committed.
   * Rejects with Refusal: what the decision refuses, or NOT_CONTROLLER.
   */
  decide<Reply>(decision: Decide<Reply>): Promise<Reply> {
    if (!this.isActive) return Promise.reject(new Refusal("NOT_CONTROLLER"));
    return this.#decideInTurn(decision);
  }

  /**
   * Like a decision without records, but it does not wait for the decisions that are queued or in
   * progress. Returns undefined if `read` does.
   */
  replyAtOnce<Reply>(read: (next: ClusterImage) => Reply | undefined): Promise<Reply> | undefined {
    const quorum = this.#quorum;
    const reply = this.isActive ? read(this.#next.image) : undefined;
    if (reply === undefined || quorum === undefined) return undefined;
    return quorum.whenCurrent(quorum.endOffset).then(() => reply);
  }

  async #decideInTurn<Reply>(decision: Decide<Reply>): Promise<Reply> {
    const quorum = this.#quorum;
    assert(quorum !== undefined, "A controller has a quorum");
    const { signal } = this.#leadership;
    const append = () => this.#decideAndAppend(quorum, decision, signal);
    const { reply, committed } = await quorum.exclusively(append);
    await committed;
    return reply;
  }

  async #decideAndAppend<Reply>(
    quorum: Quorum,
    decision: Decide<Reply>,
    signal: AbortSignal,
  ): Promise<Appended<Reply>> {
    while (quorum.rolling !== undefined) await quorum.rolling;
    signal.throwIfAborted();
    const { clusterId, clock, random } = this.#options;
    const time = wallTime(clock);
    const nextOffset = quorum.endOffset;
    this.#config.follow(this.#next.image);
    const config = this.#config.current;
    const isVoter = this.#isVoter;
    const given: Circumstances = { ...time, random, config, clusterId, isVoter, nextOffset };
    const steps = inSteps(decision(this.#next.image, given));
    const { reply, records, violations = [] } = await runInSlices(steps, clock, signal);
    for (const violation of violations) this.#options.onViolation?.(violation);
    let committed: Promise<void> | undefined;
    // Each batch is appended when it is ready, so that its partitions do not wait for the others.
    for (let at = 0; at < records.length; at += BATCH_RECORDS_MAX) {
      // The last batch is committed only if those before it are.
      committed?.catch(() => undefined);
      checkLeadership(quorum, nextOffset + at, signal);
      const drafts = records.slice(at, at + BATCH_RECORDS_MAX);
      const batch = await runInSlices(proposal(this.#next, drafts), clock, signal);
      while (quorum.rolling !== undefined) await quorum.rolling;
      checkLeadership(quorum, nextOffset + at, signal);
      const unclean = uncleanElectionsIn(drafts, this.#next.image);
      committed = this.#append(quorum, batch, time.now);
      this.uncleanElections += unclean.length;
      if (unclean.length > 0) this.#options.onUncleanElections?.(unclean);
    }
    if (committed !== undefined) return { reply, committed };
    checkLeadership(quorum, nextOffset, signal);
    return { reply, committed: quorum.whenCurrent(nextOffset) };
  }

  /** Appends a batch in this turn, or throws NOT_CONTROLLER. Resolves when it is committed. */
  #append(quorum: Quorum, { records, state }: Proposal, now: number): Promise<void> {
    const committed = quorum.propose(records, now);
    if (committed === undefined) throw new Refusal("NOT_CONTROLLER");
    const { endOffset, epoch } = quorum;
    const { kraftVersion } = this.image;
    this.#next = { ...state, image: { ...state.image, endOffset, epoch, kraftVersion } };
    const appendedAtMs = this.#options.clock.monotonic();
    this.#versions.push({ endOffset, appendedAtMs, state: this.#next });
    return committed;
  }

  /** Nothing changes for readers before the last step. Throws Fault "corrupt". */
  *committed(bytes: Uint8Array, endOffset: number): Steps {
    const state = yield* this.#stateAfter(bytes);
    for (const prepare of this.#preparations) yield* prepare(state.image);
    this.#committed = state;
    this.#dropVersions(endOffset);
    if (this.#versions.length === 0) this.#next = state;
    this.#next = withKraftVersion(this.#next, state);
    this.#options.extensions?.follow(this.image, this.#isActive);
    if (this.#isActive) this.#options.extensions?.checkVoters(this.image, this.#isVoter);
    for (const follower of this.#options.followers) follower.follow(bytes, endOffset);
  }

  *#stateAfter(bytes: Uint8Array): Steps<MetadataState> {
    let state = this.#committed;
    let own = 0;
    try {
      for (const batch of readBatches(bytes)) {
        const version = this.#versions[own];
        if (version?.endOffset === batch.nextOffset) {
          state = withKraftVersion(version.state, state);
          own++;
        } else state = yield* applyBatchInSteps(state, batch);
      }
    } catch (error) {
      throw withRemedy(error);
    }
    return state;
  }

  /** Forgets the versions that are committed now, and records how long that took. */
  #dropVersions(endOffset: number): void {
    const nowMs = this.#options.clock.monotonic();
    const open = this.#versions.findIndex((version) => version.endOffset > endOffset);
    for (const { appendedAtMs } of this.#versions.splice(0, open < 0 ? Infinity : open)) {
      this.commitTimes.add(nowMs - appendedAtMs, nowMs);
    }
  }

  /** Takes the place of everything that was committed before. */
  restore({ bytes, endOffset, epoch }: MetadataSnapshot, state: MetadataState): void {
    this.#versions = [];
    this.#committed = state;
    this.#next = state;
    this.#options.extensions?.follow(this.image, this.#isActive);
    for (const follower of this.#options.followers) follower.restore({ bytes, endOffset, epoch });
  }

  restored(snapshot: LoadedSnapshot): void {
    this.restore(snapshot, snapshot.state);
  }

  leads(epoch: Epoch | undefined): void {
    this.#versions = [];
    this.#next = this.#committed;
    this.#epoch = epoch;
    this.#leadership.abort(new Refusal("NOT_CONTROLLER"));
    this.#leadership = new AbortController();
    if (this.#isActive) this.#options.activity(false);
    this.#isActive = false;
    if (epoch !== undefined) this.#turn = this.#turn.then(() => this.#claim(epoch));
  }

  /** A new active controller first writes what must be there, then serves. */
  async #claim(epoch: Epoch): Promise<void> {
    try {
      while (this.#epoch === epoch && !(await this.#attemptClaims())) {
        if (this.#epoch === epoch) await sleep(this.#options.clock, CLAIM_BACKOFF_MS);
      }
    } catch (error) {
      const isConfig = error instanceof Refusal && error.error === "INVALID_CONFIG";
      return this.#options.fatal(isConfig ? new Fault("configuration", error.message) : error);
    }
    if (this.#epoch !== epoch) return;
    this.#isActive = true;
    this.#options.activity(true);
    this.#active.resolve();
  }

  /**
   * False if the quorum rejects a claim. That also happens to a leader that keeps its epoch, while
   * no majority has confirmed it yet. Claims are idempotent, so all of them can be retried.
   */
  async #attemptClaims(): Promise<boolean> {
    const abort = this.#next.unfinished === undefined ? [] : [decideAbort];
    try {
      for (const claim of [...abort, ...this.#options.claims]) await this.#decideInTurn(claim);
      return true;
    } catch (error) {
      if (error instanceof Refusal && error.error === "NOT_CONTROLLER") return false;
      throw error;
    }
  }
}

/** Throws NOT_CONTROLLER unless the log still ends where a decision expects it to. */
function checkLeadership(quorum: Quorum, endOffset: number, leadership: AbortSignal): void {
  leadership.throwIfAborted();
  // The log has the records of a new leader, and `leads` has not been called yet.
  if (quorum.endOffset !== endOffset) throw new Refusal("NOT_CONTROLLER");
}

/** A control record sets kraft.version, so a state proposed before its commit has the old one. */
function withKraftVersion(state: MetadataState, committed: MetadataState): MetadataState {
  const { kraftVersion } = committed.image;
  if (state.image.kraftVersion === kraftVersion) return state;
  return { ...state, image: { ...state.image, kraftVersion } };
}

function withRemedy(error: unknown): unknown {
  if (!(error instanceof Fault) || error.kind !== "corrupt") return error;
  const remedy =
    "This node's metadata log is damaged, or mixes two histories after a controller was " +
    "restored or emptied. If the other controllers are healthy, delete this node's " +
    `${METADATA_TOPIC}-0 directory and restart it`;
  return new Fault("corrupt", `${error.message}. ${remedy}`, { cause: error });
}

// The active controller: decides on `next`, appends, and answers when what it decided is committed.
// Standbys and the time after a restart are the same fold, fed by what the quorum has committed.

import {
  assert,
  type Clock,
  type Epoch,
  Fault,
  METADATA_TOPIC,
  type NodeId,
  type Random,
  sleep,
} from "@odradek/base";
import {
  applyBatch,
  applyInTransaction,
  checkRecordType,
  type ClusterImage,
  EMPTY_STATE,
  metadataBatch,
  type MetadataSnapshot,
  type MetadataState,
  recordVersion,
} from "@odradek/metadata";
import { LiveConfig, type ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { GuardViolation } from "@odradek/metadata/guards/check";
import { readBatches } from "@odradek/protocol/records/batch";
import type { RecordDraft } from "@odradek/protocol/records/builder";
import { Refusal } from "@odradek/protocol/refusal";
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecordDraft,
} from "@odradek/protocol/schemas/metadata/mod";
import { BATCH_RECORDS_MAX, type Circumstances, type MetadataDecision } from "./decide/decision.ts";
import type { Committed } from "./committed.ts";
import { CommitTimes } from "./gauges/commit_times.ts";
import type { Quorum } from "./quorum/quorum.ts";
import type { LoadedSnapshot } from "./snapshots/load.ts";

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
  readonly claims: readonly ((
    next: ClusterImage,
    given: Circumstances,
  ) => MetadataDecision<unknown>)[];
  /**
   * Committed records contradict each other, and going on would fork the image; or the first
   * records of a new active controller cannot be made.
   */
  readonly fatal: (error: unknown) => void;
  /** Told when this node becomes the active controller, and when it is it no more. */
  readonly activity: (isActive: boolean) => void;
  /** Called for each change that a guard rejects. */
  readonly onViolation?: (violation: GuardViolation) => void;
}

/** What `next` was when so much had been appended. */
interface Version {
  readonly endOffset: number;
  /** Monotonic ms. */
  readonly appendedAtMs: number;
  readonly state: MetadataState;
}

/** Records of one batch, as they are written, and what `next` is after them. */
interface Proposal {
  readonly records: readonly RecordDraft[];
  readonly state: MetadataState;
}

const RECOVERING = 1;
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
  /** Decisions wait here while the log rolls. */
  #turn: Promise<void> = Promise.resolve();
  readonly #active = Promise.withResolvers<void>();

  constructor(options: ControllerOptions) {
    this.#options = options;
    this.#config = new LiveConfig(options.config, options.nodeId);
  }

  /** The quorum whose listener this is. */
  attach(quorum: Quorum): void {
    this.#quorum = quorum;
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
  decide<Reply>(
    decision: (next: ClusterImage, given: Circumstances) => MetadataDecision<Reply>,
  ): Promise<Reply> {
    if (!this.isActive) return Promise.reject(new Refusal("NOT_CONTROLLER"));
    return this.#decideInTurn(decision);
  }

  async #decideInTurn<Reply>(
    decision: (next: ClusterImage, given: Circumstances) => MetadataDecision<Reply>,
  ): Promise<Reply> {
    const quorum = this.#quorum;
    assert(quorum !== undefined, "A controller has a quorum");
    while (quorum.rolling !== undefined) await quorum.rolling;
    const { clusterId, clock, random } = this.#options;
    const now = clock.now();
    const nextOffset = quorum.endOffset;
    this.#config.follow(this.#next.image);
    const config = this.#config.current;
    const isVoter = (id: NodeId): boolean => quorum.state.voters.get(id) !== undefined;
    const given: Circumstances = { now, random, config, clusterId, isVoter, nextOffset };
    const { records, reply, violations = [] } = decision(this.#next.image, given);
    for (const violation of violations) this.#options.onViolation?.(violation);
    if (records.length === 0) await quorum.whenCurrent(nextOffset);
    else await this.#append(quorum, records, now);
    return reply;
  }

  async #append(
    quorum: Quorum,
    drafts: readonly MetadataRecordDraft[],
    now: number,
  ): Promise<void> {
    const committed: Promise<void>[] = [];
    this.uncleanElections += drafts.filter(isUncleanElection).length;
    for (const { records, state } of proposals(this.#next, drafts)) {
      const isCommitted = quorum.propose(records, now);
      if (isCommitted === undefined) {
        committed.push(Promise.reject(new Refusal("NOT_CONTROLLER")));
        break;
      }
      committed.push(isCommitted);
      const { endOffset, epoch } = quorum;
      this.#next = { ...state, image: { ...state.image, endOffset, epoch } };
      const appendedAtMs = this.#options.clock.monotonic();
      this.#versions.push({ endOffset, appendedAtMs, state: this.#next });
    }
    await Promise.all(committed);
  }

  committed(bytes: Uint8Array, endOffset: number): void {
    try {
      for (const batch of readBatches(bytes)) {
        const [version] = this.#versions;
        if (version?.endOffset === batch.nextOffset) {
          this.#committed = withKraftVersion(version.state, this.#committed);
          this.#versions.shift();
          const nowMs = this.#options.clock.monotonic();
          this.commitTimes.add(nowMs - version.appendedAtMs, nowMs);
        } else this.#committed = applyBatch(this.#committed, metadataBatch(batch));
      }
    } catch (error) {
      return this.#options.fatal(withRemedy(error));
    }
    if (this.#versions.length === 0) this.#next = this.#committed;
    this.#next = withKraftVersion(this.#next, this.#committed);
    for (const follower of this.#options.followers) follower.follow(bytes, endOffset);
  }

  /** Takes the place of everything that was committed before. */
  restore({ bytes, endOffset, epoch }: MetadataSnapshot, state: MetadataState): void {
    this.#versions = [];
    this.#committed = state;
    this.#next = state;
    for (const follower of this.#options.followers) follower.restore({ bytes, endOffset, epoch });
  }

  restored(snapshot: LoadedSnapshot): void {
    this.restore(snapshot, snapshot.state);
  }

  leads(epoch: Epoch | undefined): void {
    this.#versions = [];
    this.#next = this.#committed;
    this.#epoch = epoch;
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
      return this.#options.fatal(error);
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

/** Its new leader has to recover what it was not in sync with (KIP-704). */
function isUncleanElection(draft: MetadataRecordDraft): boolean {
  return draft.type === "PartitionChangeRecord" && draft.leaderRecoveryState === RECOVERING;
}

/**
 * Applies each record as its readers will, since it may change how the next one is written. Throws
 * Refusal, before anything is appended, if the metadata.version lacks one of the record types.
 */
function proposals(before: MetadataState, drafts: readonly MetadataRecordDraft[]): Proposal[] {
  const made: Proposal[] = [];
  let state = before;
  for (let at = 0; at < drafts.length; at += BATCH_RECORDS_MAX) {
    const records = drafts.slice(at, at + BATCH_RECORDS_MAX).map((draft) => {
      const image = state.unfinished ?? state.image;
      checkRecordType(image, draft.type);
      const value = encodeMetadataRecord(draft, recordVersion(draft.type, image));
      state = applyInTransaction(state, decodeMetadataRecord(value));
      return { key: null, value };
    });
    made.push({ records, state });
  }
  return made;
}

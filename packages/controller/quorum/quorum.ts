// Drives the raft core. The core decides and returns effects. They are carried out here, on the
// metadata log, the file `quorum-state` and the other replicas, and the core is told the results.
// The controller proposes its records here, and other replicas are answered.

import {
  assert,
  type Clock,
  type Epoch,
  Fault,
  type Files,
  type NodeId,
  type Offset,
  offset,
  type Random,
  unreachable,
  type Uuid,
} from "@odradek/base";
import { atMost, type Gate } from "@odradek/base/async/at_most";
import type { PartitionLog } from "@odradek/log";
import type { Logger } from "@odradek/network";
import { buildBatch, type RecordDraft } from "@odradek/protocol/records/builder";
import { Refusal } from "@odradek/protocol/refusal";
import {
  type Append,
  type Effect,
  type Event,
  type LogPrefix,
  type ElectionState,
  Raft,
  type RaftConfig,
  type RaftRequest,
  type State,
  type VoterChangeEvent,
  type VoterHistory,
} from "@odradek/raft";
import type { Committed } from "../committed.ts";
import type { LoadedSnapshot } from "../snapshots/load.ts";
import { Alarm } from "./alarm.ts";
import { leaderChangeBatch, votersAmong, votersBatch } from "./control_batches.ts";
import { type AnswerPayload, Conversations, type RaftAnswer } from "./conversations.ts";
import { Download } from "./download.ts";
import { HistoryGuard, type HistoryGuardOptions } from "./history/history_guard.ts";
import { MajorityContact, resignationReason } from "./majority_contact.ts";
import { CommitFeed } from "./log/commit_feed.ts";
import { viewOf } from "./log/log_view.ts";
import { LogWriter } from "./log/log_writer.ts";
import { StallWatch } from "./log/stall_watch.ts";
import { Outsider } from "./outsider.ts";
import { hasCommittedVoters } from "./own_vote.ts";
import { writeQuorumState } from "./quorum_state_file.ts";
import type { ReplicaLinks } from "./replicas.ts";

export interface QuorumOptions
  extends Pick<HistoryGuardOptions, "mark" | "waitsForVoters" | "orphan" | "image"> {
  readonly nodeId: NodeId;
  readonly directoryId: Uuid;
  readonly voters: VoterHistory;
  readonly persisted: ElectionState;
  readonly timing: RaftConfig;
  readonly log: PartitionLog;
  /** The newest snapshot that holds a record; undefined: there is none. */
  readonly snapshot: LogPrefix | undefined;
  readonly replicas: ReplicaLinks;
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The end of the snapshot that the listener has already. */
  readonly appliedEndOffset: number;
  readonly listener: Committed;
  /** Called when the log or `quorum-state` cannot be written: this node must stop. */
  readonly fatal: (error: unknown) => void;
}

export class Quorum {
  readonly #options: QuorumOptions;
  readonly #log: PartitionLog;
  readonly #raft: Raft;
  readonly #conversations: Conversations;
  readonly #download: Download;
  readonly #writer: LogWriter;
  readonly #feed: CommitFeed;
  readonly #alarm: Alarm;
  readonly disk: StallWatch;
  readonly history: HistoryGuard;
  /** Tells whether a majority still follows this node as its leader. */
  readonly contact: MajorityContact;
  /** Runs decisions and voter changes one at a time, so that none appends while another decides. */
  readonly exclusively: Gate = atMost(1);
  /** The leader that this node followed last, and when it last responded, in monotonic ms. */
  lastFollowed: { readonly id: NodeId; readonly heardMs: number } | undefined;
  /** Ends when the effects of all steps are carried out, one step after the other. */
  #work: Promise<void> = Promise.resolve();
  /** Set until the record of new voters is in the log, whose end the core has moved already. */
  #changing: Promise<void> | undefined;
  /** A snapshot of the leader that is on disk, until the log begins after it. */
  #installed: LoadedSnapshot | undefined;
  /** Whether this process has seen itself in the current, committed voter set. */
  hasBeenVoter = false;
  #isStopped = false;

  constructor(options: QuorumOptions) {
    const { log, nodeId, directoryId, timing, logger, files, clock } = options;
    this.#options = options;
    this.#log = log;
    this.#download = new Download({ files, clock }, log.directory);
    this.#alarm = new Alarm(clock, () => this.#step({ type: "elapsed" }));
    this.#feed = new CommitFeed({
      ...options,
      ledEpoch: (highWatermark) => this.#ledEpoch(highWatermark),
      failed: (error) => this.#fail(error),
      disk: { watch: (name, operation) => this.disk.watch(name, operation) },
    });
    this.disk = new StallWatch({
      directory: log.directory,
      timeoutMs: timing.fetchTimeoutMs,
      clock,
      logger,
      changed: (isStalled) => this.#step({ type: "diskStall", isStalled }),
    });
    this.#writer = new LogWriter({
      log,
      disk: this.disk,
      isLeading: () => this.#feed.isLeading,
      synced: (endOffset) => this.#stepWritten(endOffset),
      failed: (error) => this.#fail(error),
    });
    this.contact = new MajorityContact({ id: nodeId, directoryId }, timing, clock);
    const step = (event: Event, payload?: AnswerPayload): void => void this.#step(event, payload);
    const outsider = new Outsider({ ...options, voters: () => this.state.voters.size });
    this.history = new HistoryGuard({
      ...options,
      state: () => this.state,
      conflict: (error, trusted) => this.#stopInConflict(error, trusted),
    });
    const replicas = this.history;
    this.#conversations = new Conversations({ step, replicas, log, outsider, logger });
    this.#raft = new Raft({ ...options, config: timing, log: viewOf(log) });
  }

  /** The state of the core. */
  get state(): State {
    return this.#raft.state;
  }

  /**
   * The state after the timeouts that are due. A process that was paused can read a request before
   * its timers fire, and `state` then still shows it as the leader.
   */
  currentState(): State {
    this.#step({ type: "elapsed" });
    return this.state;
  }

  /** The offset of the next record. */
  get endOffset(): number {
    return this.#log.endOffset;
  }

  get epoch(): Epoch {
    return this.#raft.state.epoch;
  }

  get highWatermark(): Offset {
    return this.#raft.state.highWatermark;
  }

  /** Whether the listener has got what was committed since this node runs. */
  get hasDelivered(): boolean {
    return this.#feed.hasDelivered;
  }

  /** The leader of this epoch; `NO_NODE` if there is none. */
  get leaderId(): NodeId {
    return this.#raft.state.leaderId;
  }

  /** Why the other replicas refuse this node. Undefined if they do not. See `Outsider`. */
  get refusal(): Refusal | undefined {
    return this.#conversations.refusal;
  }

  /** Set while a segment or a change of voters begins. Proposals have to wait for it. */
  get rolling(): Promise<void> | undefined {
    return this.#writer.rolling ?? this.#changing;
  }

  /** Joins the quorum. Syncs the log first, because only synced records count. */
  async start(): Promise<void> {
    await this.#log.flush();
    this.#stepWritten(this.#log.recoveryPoint);
    this.#step({ type: "elapsed" });
    await this.#work;
  }

  /**
   * Answers a request of another replica. A Fetch waits for records, and gets `bytesMax` of them at
   * most, but at least one batch.
   */
  serve(request: RaftRequest, bytesMax?: number): Promise<RaftAnswer> {
    if (this.#isStopped) return Promise.reject(new Refusal("BROKER_NOT_AVAILABLE"));
    const response = this.history.intercept(request);
    if (response !== undefined) return Promise.resolve({ response, lease: undefined });
    return this.#conversations.serve(request, bytesMax);
  }

  /** Adds, removes or changes a voter. Resolves with the end offset of its record. */
  async changeVoters(change: VoterChangeEvent["change"]): Promise<number> {
    const { changed } = await this.exclusively(async () => {
      while (this.rolling !== undefined) await this.rolling;
      if (this.#isStopped) throw new Refusal("BROKER_NOT_AVAILABLE");
      const changed = this.#conversations.changeVoters(change);
      this.#changing = this.#work.then(() => void (this.#changing = undefined));
      return { changed };
    });
    return await changed;
  }

  /** Called when this node has written a snapshot. */
  snapshotTaken(snapshot: LogPrefix): void {
    const logStartOffset = offset(this.#log.logStartOffset);
    this.#step({ type: "snapshotTaken", snapshot, logStartOffset });
  }

  /**
   * Appends records as one batch before it returns, and resolves when they are committed. Returns
   * undefined if this node does not lead or the disk fails. Then nothing was appended. Rejects with
   * NOT_CONTROLLER if this node stops leading first. Then the records may be committed or not.
   */
  propose(records: readonly RecordDraft[], now: number): Promise<void> | undefined {
    assert(this.rolling === undefined, "Nothing is proposed while the log rolls");
    const { epoch } = this.#raft.state;
    const baseOffset = this.#log.endOffset;
    const endOffset = baseOffset + records.length;
    const refused = this.#step({ type: "proposed", endOffset: offset(endOffset), epoch }).some(
      (effect) => effect.type === "refuse",
    );
    if (refused || this.#isStopped) return undefined;
    this.#writer.append(buildBatch(records, { baseOffset, leaderEpoch: epoch, timestamp: now }));
    return this.#isStopped ? undefined : this.whenCommitted(endOffset);
  }

  /**
   * Resolves when everything below an offset is committed and applied. Rejects with NOT_CONTROLLER
   * if this node stops leading first.
   */
  whenCommitted(endOffset: number): Promise<void> {
    if (this.#feed.appliedEndOffset >= endOffset) return Promise.resolve();
    if (this.#isStopped) return Promise.reject(new Refusal("NOT_CONTROLLER"));
    return this.#feed.until(endOffset);
  }

  /**
   * Resolves like `whenCommitted`, for requests that only read. Also rejects if another node may
   * lead by now, so that no stale state is returned.
   */
  whenCurrent(endOffset: number): Promise<void> {
    if (this.contact.isFollowed(this.currentState())) return this.whenCommitted(endOffset);
    return Promise.reject(new Refusal("NOT_CONTROLLER"));
  }

  /** Stops leading, tells the other replicas, and closes the log. */
  async stop(): Promise<void> {
    this.#step({ type: "resign" });
    await this.#work;
    await this.#conversations.told();
    this.#end();
    this.#alarm.cancel();
    await this.#work;
    await this.#feed.idle();
    await this.#options.mark.close();
    await this.#log.close();
  }

  #step(event: Event, payload?: AnswerPayload): readonly Effect[] {
    if (this.#isStopped) return [];
    const before = this.state;
    const effects = this.contact.step(this.#raft, event);
    if (before.role.name === "leader" && this.state.role.name !== "leader") {
      const why = resignationReason(before, this.state, { event, pauseMs: this.contact.pauseMs });
      if (why !== undefined) this.#options.logger.info(`No longer the quorum leader: ${why}`);
    }
    const { nodeId: id, directoryId } = this.#options;
    const { state } = this;
    this.hasBeenVoter ||= state.voters.has({ id, directoryId }) && hasCommittedVoters(state);
    if (event.type === "answered" && event.from === this.leaderId) {
      this.lastFollowed = { id: event.from, heardMs: this.#options.clock.monotonic() };
    }
    // The `became` effect may be queued behind the stalled operation, such as storing a new epoch.
    if (state.isDiskStalled && state.role.name !== "leader") this.#feed.resign();
    // A proposal has no effects that must wait: `propose` appends its records at once.
    if (effects.length > 0) this.#work = this.#work.then(() => this.#carryOut(effects, payload));
    return effects;
  }

  async #carryOut(effects: readonly Effect[], payload: AnswerPayload | undefined): Promise<void> {
    try {
      for (const effect of effects) await this.#carryOutOne(effect, payload);
    } catch (error) {
      this.#fail(error);
    }
  }

  async #carryOutOne(effect: Effect, payload: AnswerPayload | undefined): Promise<void> {
    const { files, nodeId } = this.#options;
    switch (effect.type) {
      case "persist": {
        const writing = writeQuorumState(files, this.#log.directory, { ...effect, nodeId });
        return await this.disk.watch("quorum-state update", writing);
      }
      case "append":
        return await this.#carryOutAppend(effect, payload);
      case "truncateTo":
        return await this.disk.watch("truncation", this.#log.truncateTo(effect.endOffset));
      case "storeSlice":
        assert(payload?.slice !== undefined, "The response has a snapshot chunk");
        return this.#download.store(payload.slice, effect.position);
      case "installSnapshot":
        return void (await this.#install(effect.snapshot));
      case "resetTo":
        return await this.#resetTo(effect.snapshot);
      case "send":
        return this.#conversations.send(effect);
      case "reply":
        return await this.#conversations.reply(effect);
      case "votersChanged":
        return this.#conversations.votersChanged(effect);
      case "commitTo":
        this.history.committed();
        return this.#feed.commitTo(effect.offset);
      case "became":
        return effect.role === "leader" ? undefined : this.#feed.resign();
      case "wakeAt":
        return this.#alarm.setTo(effect.ms);
      case "refuse":
        return;
      default:
        return unreachable(effect);
    }
  }

  async #carryOutAppend(effect: Append, payload: AnswerPayload | undefined): Promise<void> {
    const now = this.#options.clock.now();
    // A batch that is appended while a segment begins would end up in the one before.
    while (this.#writer.rolling !== undefined) await this.#writer.rolling;
    switch (effect.kind) {
      case "leader change":
        return this.#writer.append(leaderChangeBatch(effect, now));
      case "voters":
        return this.#writer.append(votersBatch(effect, now));
      case "fetched":
        assert(payload?.records !== undefined, "The response has records");
        // A leader rolls in the log writer, a follower here.
        if (this.#log.mustRoll([])) await this.#writer.roll();
        return this.#writer.append(payload.records);
    }
  }

  #stepWritten(endOffset: number): void {
    // An empty log still knows its last epoch, at its start offset.
    const last = Math.max(endOffset - 1, this.#log.logStartOffset);
    const epoch = this.#log.epochs.epochAt(last) as Epoch;
    if (endOffset > 0) this.#step({ type: "written", endOffset: offset(endOffset), epoch });
  }

  async #install(snapshot: LogPrefix): Promise<void> {
    const installing = this.#download.install(snapshot, (one) => this.history.checkSnapshot(one));
    this.#installed = await installing.catch((error: unknown) => {
      // A directory that cannot be written ends the node. Going on would only fetch the snapshot
      // again and again.
      if (error instanceof Fault && error.kind !== "corrupt") throw error;
      this.#options.logger.warn({ err: error }, "The leader's snapshot cannot be used");
      return undefined;
    });
    const voters = votersAmong(this.#installed?.control ?? []);
    const installed = this.#installed === undefined ? undefined : snapshot;
    this.#step({ type: "snapshotInstalled", snapshot: installed, voters });
  }

  async #resetTo({ endOffset, epoch }: LogPrefix): Promise<void> {
    const installed = this.#installed;
    assert(installed?.endOffset === endOffset, "The log is reset to the installed snapshot");
    this.#installed = undefined;
    await this.#feed.idle();
    await this.#log.truncateFully(endOffset);
    this.#log.assignEpoch(epoch, endOffset);
    this.#feed.restore(installed);
  }

  #ledEpoch(highWatermark: number): Epoch | undefined {
    const { role, epoch } = this.#raft.state;
    return role.name === "leader" && highWatermark > role.epochStartOffset ? epoch : undefined;
  }

  #fail(error: unknown): void {
    if (this.#isStopped) return;
    this.#end();
    this.#options.fatal(error);
  }

  /** An observer forgets the other history's epoch, with which no leader of its own serves it. */
  #stopInConflict(error: Fault, trusted: ElectionState): void {
    if (this.#isStopped) return;
    this.#end();
    const { files, nodeId, fatal } = this.#options;
    const { voters, votedFor } = this.state;
    const isObserver = voters.get(nodeId) === undefined && votedFor === undefined;
    const restore = () => writeQuorumState(files, this.#log.directory, { ...trusted, nodeId });
    const exit = (): void => fatal(error);
    this.#work = this.#work.then(() => (isObserver ? restore() : undefined)).then(exit, exit);
  }

  #end(): void {
    this.#isStopped = true;
    this.#writer.stop();
    this.#conversations.stop();
    this.#feed.stop();
  }
}

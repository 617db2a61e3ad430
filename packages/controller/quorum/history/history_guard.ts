// Sits between the raft core and the other replicas, and keeps two histories of the metadata apart.
// The core trusts epochs and offsets. That is not enough when controllers were emptied or restored,
// or when a directory is left from a former cluster with the same id.
//
// | what the node meets                                      | what it does                       |
// |----------------------------------------------------------|------------------------------------|
// | a leader that has other records or lacks committed ones  | stops (log_comparison.ts)          |
// | a snapshot with nothing in common with its metadata      | stops (snapshot_lineage.ts)        |
// | a leader whose epoch is older than its log               | does not depose it; stops if it    |
// |                                                          | keeps leading                      |
// | an election, while its own log is a copy or empty        | waits (election_hold.ts)           |
// | an empty candidate, while this node has partitions       | rejects it (lost_metadata.ts)      |

import { type Clock, Fault, NO_NODE, type NodeId } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import type { ClusterImage } from "@odradek/metadata";
import { type Logger, RareLines } from "@odradek/network";
import type {
  ElectionState,
  RaftConfig,
  RaftFetchRequest,
  RaftRequest,
  RaftResponse,
  RaftVoteRequest,
  State,
} from "@odradek/raft";
import { firstBatch } from "../log/stored_batches.ts";
import { NoAnswer, type RemoteAnswer, type ReplicaLinks } from "../replicas.ts";
import type { CommitMark } from "./commit_mark.ts";
import { ElectionHold, lacksMetadata } from "./election_hold.ts";
import { commonEndOffset, compareLogs, lacking } from "./log_comparison.ts";
import { LOST_METADATA_REMEDY } from "./lost_metadata.ts";
import { isUnrelated } from "./snapshot_lineage.ts";

export interface HistoryGuardOptions {
  readonly nodeId: NodeId;
  readonly log: PartitionLog;
  readonly mark: CommitMark;
  readonly persisted: ElectionState;
  readonly timing: RaftConfig;
  /** `odradek.quorum.wait.for.voters`. */
  readonly waitsForVoters: boolean;
  /** A partition that this node holds although its metadata log was empty at startup. */
  readonly orphan?: string | undefined;
  readonly replicas: Pick<ReplicaLinks, "ask" | "probe">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly state: () => State;
  readonly image: () => ClusterImage;
  /** Must stop the node. `trusted` is its election state before it met the other history. */
  readonly conflict: (error: Fault, trusted: ElectionState) => void;
}

interface Leadership {
  readonly leaderId: NodeId;
  readonly epoch: number;
}

interface Contact extends Leadership {
  /** Monotonic ms. */
  readonly atMs: number;
}

/** How long a request or response shows that its sender is alive, in fetch timeouts. */
const SIGN_FACTOR = 1.5;

export class HistoryGuard {
  readonly #options: HistoryGuardOptions;
  readonly #lines: RareLines;
  #hold: ElectionHold | undefined;
  #trusted: ElectionState;
  /** The last response of a leader whose log has been compared. */
  #compared: Contact | undefined;
  /** A leader that cannot have this node's log, and for how long it has been seen to lead. */
  #rival: (Contact & { readonly seenMs: number }) | undefined;
  /** Whether a leader has confirmed the local log since the start. A broker registers only then. */
  isConfirmed: boolean;
  withheldVotes = 0;

  constructor(options: HistoryGuardOptions) {
    const { nodeId, log, mark, timing, waitsForVoters, orphan, clock, logger } = options;
    this.#options = options;
    this.#lines = new RareLines(clock, logger);
    this.#trusted = options.persisted;
    this.isConfirmed = log.endOffset === 0;
    const isIncomplete = (mark.isStale && log.endOffset > 0) || orphan !== undefined;
    if (waitsForVoters && (isIncomplete || log.endOffset === 0)) {
      const origin = isIncomplete ? "incomplete" : "empty";
      const evidenceMs = 2 * (timing.fetchTimeoutMs + timing.electionTimeoutMs);
      const witnessed = orphan === undefined ? [] : mark.witnessed;
      this.#hold = new ElectionHold({ nodeId, origin, witnessed, evidenceMs });
    }
  }

  /** Called when the high watermark has advanced. */
  committed(): void {
    const state = this.#options.state();
    const { role, log, epoch, highWatermark } = state;
    this.#confirm(state);
    const isLevel = role.name === "follower" && highWatermark >= role.leaderHighWatermark;
    if (role.name !== "leader" && !(isLevel && log.lastEpoch === epoch)) return;
    this.#hold = undefined;
    this.#options.mark.caughtUp();
  }

  /** Returns the response to a request that the core must not see; otherwise undefined. */
  intercept(request: RaftRequest): RaftResponse | undefined {
    const state = this.#options.state();
    this.#hold?.observe(request, state, this.#now);
    if (request.type === "vote" && this.#objects(request)) {
      return { type: "vote", epoch: state.epoch, leaderId: state.leaderId, granted: false };
    }
    if (request.type !== "beginQuorumEpoch" || !this.#noteRival(request)) return undefined;
    // This node's higher epoch would depose it. If it is merely outdated, it resigns by itself.
    return { type: request.type, epoch: request.epoch, leaderId: request.leaderId };
  }

  /** As `ReplicaLinks.ask`. */
  async ask(to: NodeId, request: RaftRequest): Promise<RemoteAnswer> {
    if (request.type === "vote" && this.#isRecent(this.#rival)) {
      throw new NoAnswer("A leader of an earlier epoch is still active", { isGone: false });
    }
    const { replicas, state } = this.#options;
    const isToLeader = request.type === "fetch" && to !== NO_NODE && to === state().leaderId;
    const answer = await (isToLeader ? this.#fetch(to, request) : replicas.ask(to, request));
    const { response } = answer;
    if (to !== NO_NODE && response.leaderId === to) this.#noteRival(response);
    // The request itself is sent, because voters that hold back learn this node's log end from it.
    if (request.type !== "vote" || response.type !== "vote") return answer;
    if (!response.granted || !this.#objects(request)) return answer;
    return { ...answer, response: { ...response, granted: false } };
  }

  /** Throws if a downloaded snapshot must not replace the local metadata. */
  async checkSnapshot(snapshot: ClusterImage): Promise<void> {
    const { nodeId, log, image, state } = this.#options;
    const leadership = state();
    if (!(await isUnrelated({ nodeId, log, image: image() }, snapshot))) return;
    throw this.#stop(leadership, "its snapshot has no topic or node in common with this log");
  }

  get #now(): number {
    return this.#options.clock.monotonic();
  }

  get #committedEndOffset(): number {
    const { mark, state } = this.#options;
    const { highWatermark, snapshot } = state();
    return Math.max(mark.endOffset, highWatermark, snapshot?.endOffset ?? 0);
  }

  #isRecent(contact: Contact | undefined): contact is Contact {
    const { fetchTimeoutMs } = this.#options.timing;
    return contact !== undefined && this.#now - contact.atMs < SIGN_FACTOR * fetchTimeoutMs;
  }

  /** Compares the logs again after any gap: another process may lead the same epoch by then. */
  async #fetch(leaderId: NodeId, request: RaftFetchRequest): Promise<RemoteAnswer> {
    const { log, replicas, state } = this.#options;
    const leadership = { leaderId, epoch: request.epoch };
    const isCurrent = (): boolean =>
      state().epoch === request.epoch && state().log.endOffset === request.fetchOffset;
    const last = this.#compared;
    this.#compared = undefined;
    if (!this.#isRecent(last) || !isSame(last, leadership)) {
      const comparison = await compareLogs({
        log,
        leaderEpoch: request.epoch,
        committedEndOffset: this.#committedEndOffset,
        probe: (probe) => replicas.probe(leaderId, probe),
      });
      if (comparison.is === "rejected") return comparison.answer;
      if (!isCurrent()) throw new NoAnswer("The Fetch is outdated", { isGone: false });
      if (comparison.is === "conflict") throw this.#stop(leadership, comparison.reason);
      if (comparison.isProven) this.#confirm(state());
    }
    const answer = await replicas.ask(leaderId, request);
    const { response } = answer;
    if (response.type !== "fetch" || response.refused !== undefined || !isCurrent()) return answer;
    if (response.result?.is === "diverging") {
      const endOffset = commonEndOffset(log, response.result.prefix);
      const committed = this.#committedEndOffset;
      if (endOffset < committed) throw this.#stop(leadership, lacking(endOffset, committed));
    }
    // The comparison cannot probe offset 0, but equal logs have equal batch boundaries.
    const first = answer.bytes && firstBatch(answer.bytes);
    if (first !== undefined && first.baseOffset < request.fetchOffset) {
      throw this.#stop(leadership, `it has different records at offset ${first.baseOffset}`);
    }
    if (answer.bytes !== undefined) this.#confirm(state());
    this.#compared = { ...leadership, atMs: this.#now };
    return answer;
  }

  #confirm({ epoch, votedFor, leaderId }: ElectionState): void {
    this.isConfirmed = true;
    this.#trusted = { epoch, votedFor, leaderId };
    this.#rival = undefined;
  }

  /**
   * Whether a leader contradicts what this node knows. A deposed leader of the same history resigns
   * within a few timeouts, so one that keeps leading has a majority of another history.
   */
  #noteRival(seen: Leadership): boolean {
    const { timing, state } = this.#options;
    const { role, log, epoch, leaderId } = state();
    if (role.name === "leader" || (role.name === "follower" && role.isHeard)) return false;
    const isSecond = seen.epoch === epoch && ![NO_NODE, seen.leaderId].includes(leaderId);
    if (!(seen.epoch < log.lastEpoch || isSecond) || this.#committedEndOffset === 0) return false;
    const before = this.#rival !== undefined && isSame(this.#rival, seen) ? this.#rival : undefined;
    const atMs = this.#now;
    // A long gap counts little: either process may have been paused.
    const gapMs = Math.min(atMs - (before?.atMs ?? atMs), timing.fetchTimeoutMs / 2);
    const seenMs = (before?.seenMs ?? 0) + gapMs;
    this.#rival = { leaderId: seen.leaderId, epoch: seen.epoch, atMs, seenMs };
    if (seenMs > 3 * timing.fetchTimeoutMs + 4 * timing.electionTimeoutMs) {
      const known = isSecond ? `node ${leaderId} led` : "this log has records of";
      this.#stop(seen, `${known} epoch ${isSecond ? epoch : log.lastEpoch}`);
    }
    return true;
  }

  #objects(request: RaftVoteRequest): boolean {
    const text = this.#objection(request);
    if (text === undefined) return false;
    this.withheldVotes++;
    this.#lines.write("hold", { level: "warn", fields: {}, text });
    return true;
  }

  #objection(request: RaftVoteRequest): string | undefined {
    const { log, mark, orphan, state } = this.#options;
    const condition = mark.isStale ? "is a copy or has lost records" : "was empty at startup";
    const subject = `The metadata log in "${log.directory}"`;
    const held = `${subject} ${condition}, so this node does not vote yet`;
    const advice = "Start all voters that still have their data";
    if (orphan !== undefined && lacksMetadata(request.log)) {
      const cause = `it has partitions such as "${orphan}", and the candidate has no metadata`;
      return `${held}: ${cause}. ${advice}. ${LOST_METADATA_REMEDY}`;
    }
    const objection = this.#hold?.objection(request, state(), this.#now);
    if (objection === undefined) return undefined;
    return (
      `${held}: ${objection}. ${advice}. For a new cluster, stop the nodes of the former one. If ` +
      "a voter is lost permanently, set odradek.quorum.wait.for.voters=false and accept the loss " +
      "of what only that voter had"
    );
  }

  /** Returns the error with which the interrupted operation ends. */
  #stop({ leaderId, epoch }: Leadership, reason: string): Fault {
    const { log, conflict } = this.#options;
    const message =
      `Controller ${leaderId}, the leader in epoch ${epoch}, has another metadata history than ` +
      `this node: ${reason}. The controllers were emptied or restored from a backup, or this ` +
      "directory is from another cluster with the same id. No partition has been changed. " +
      "To keep this node's data, stop the controllers and bring back their original directories. " +
      `To join them instead, delete "${log.directory}" and restart this node: it then discards ` +
      "the partitions that they do not know";
    conflict(new Fault("configuration", message), this.#trusted);
    return new NoAnswer(message, { isGone: false });
  }
}

function isSame(one: Leadership, other: Leadership): boolean {
  return one.leaderId === other.leaderId && one.epoch === other.epoch;
}

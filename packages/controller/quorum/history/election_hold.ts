// Keeps a voter that may have lost its log and its vote from deciding an election.
//
// A restored or emptied voter has forgotten what it acknowledged and whom it voted for. With its
// vote a lagging voter could win and drop committed records, two leaders could share an epoch, or
// two empty voters could start a second cluster. Until it has caught up with a leader, it therefore
// first learns the log end and epoch of every other voter from their requests. Then it supports
// only the most up-to-date log, and only in a later epoch.

import { NO_NODE, type NodeId } from "@odradek/base";
import {
  isUpToDate,
  type LogPrefix,
  type RaftRequest,
  type RaftVoteRequest,
  type State,
  EMPTY_LOG,
} from "@odradek/raft";

/** A longer log has more than a leader's first batch, so its cluster has committed something. */
const FIRST_BATCH_RECORDS_MAX = 3;
const NO_LOG: LogPrefix = { endOffset: EMPTY_LOG.endOffset, epoch: EMPTY_LOG.lastEpoch };

/** Whether a metadata log with this end offset is that of a cluster that has not started yet. */
export function lacksMetadata({ endOffset }: { readonly endOffset: number }): boolean {
  return endOffset <= FIRST_BATCH_RECORDS_MAX;
}

export interface ElectionHoldOptions {
  readonly nodeId: NodeId;
  /** "empty": only other nodes' logs can show that this is a lost disk, not a new cluster. */
  readonly origin: "incomplete" | "empty";
  /** Committed prefixes that this node has lost. A candidate must have them. */
  readonly witnessed: readonly LogPrefix[];
  /** How long a request from a node with metadata shows that the cluster exists. */
  readonly evidenceMs: number;
}

interface Peer {
  readonly log: LogPrefix;
  /** Its epoch when first heard. No vote that this node forgot was for it in a later one. */
  readonly firstEpoch: number;
}

export class ElectionHold {
  readonly #options: ElectionHoldOptions;
  readonly #peers = new Map<NodeId, Peer>();
  #evidence: { readonly id: NodeId; readonly atMs: number } | undefined;

  constructor(options: ElectionHoldOptions) {
    this.#options = options;
  }

  /** Notes what a request of another replica shows of its log. */
  observe(request: RaftRequest, { voters }: State, nowMs: number): void {
    if (request.type !== "vote" && request.type !== "fetch") return;
    const [replica, log] =
      request.type === "vote"
        ? [request.candidate, request.log]
        : [request.replica, { endOffset: request.fetchOffset, epoch: request.lastFetchedEpoch }];
    const { id } = replica;
    if (!lacksMetadata(log)) this.#evidence = { id, atMs: nowMs };
    if (voters.get(id) === undefined) return;
    const firstEpoch = this.#peers.get(id)?.firstEpoch ?? request.epoch;
    // A node with a voter's id and another directory cannot be elected, whatever it has.
    this.#peers.set(id, { log: voters.has(replica) ? log : NO_LOG, firstEpoch });
  }

  /** Why this node must not support a candidacy, its own included; undefined if it may. */
  objection(request: RaftVoteRequest, { voters }: State, nowMs: number): string | undefined {
    const { nodeId, origin, witnessed, evidenceMs } = this.#options;
    const lost = witnessed.find((prefix) => !isUpToDate(request.log, prefix));
    if (lost !== undefined) {
      const what = `the candidate lacks committed records below offset ${lost.endOffset}`;
      return `${what}, which this node had; mount its metadata volume`;
    }
    const evidence = this.#evidence;
    if (origin === "empty") {
      if (evidence === undefined || nowMs - evidence.atMs > evidenceMs) return undefined;
      if (lacksMetadata(request.log)) {
        const node = evidence.id === NO_NODE ? "another node" : `node ${evidence.id}`;
        return `${node} has metadata of this cluster id, and the candidate has none`;
      }
    }
    const others = [...voters].map(({ id }) => id).filter((id) => id !== nodeId);
    const silent = others.filter((id) => !this.#peers.has(id));
    if (silent.length > 0) return `it has not heard from voter ${silent.join(", ")} yet`;
    const electionEpoch = request.epoch + (request.isPreVote ? 1 : 0);
    const ahead = others.find((id) => {
      const { log, firstEpoch } = this.#peers.get(id) as Peer;
      return !isUpToDate(request.log, log) || electionEpoch <= firstEpoch;
    });
    return ahead === undefined ? undefined : `voter ${ahead} is ahead of the candidate`;
  }
}

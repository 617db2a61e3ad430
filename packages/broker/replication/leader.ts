// The requests of a follower to its leader: Fetch for the records of many partitions at once, and
// ListOffsets or OffsetForLeaderEpoch for the start and the end of a log. `fetcher.ts` sends them.

import { type Address, type Clock, Fault, int64Of, type NodeId, safeInteger } from "@odradek/base";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { dial, type Peer, type NodeRoute } from "@odradek/network";
import { SpareBuffers } from "@odradek/network/incoming/spare_buffers";
import { errorName } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { Refusal } from "@odradek/protocol/refusal";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Replica } from "../replica/replica.ts";
import type { FetchSession, Wish } from "./fetch_session.ts";
import { reportedStartOffset } from "./leader_offsets.ts";

export interface LeaderOptions extends NodeRoute {
  /** This broker. */
  readonly nodeId: NodeId;
  /** Returns the epoch of this broker's registration. */
  readonly brokerEpoch: () => number;
  readonly config: () => ResolvedConfig;
  readonly clock: Clock;
  /** The memory of responses. Default: each connection allocates its own. */
  readonly spares?: SpareBuffers | undefined;
  /** Lowers the default of `replica.fetch.response.max.bytes` to what the memory allows. */
  readonly responseBytesMax?: (() => number) | undefined;
}

/** A partition that this broker follows. */
export interface FollowedPartition {
  readonly partition: Replica;
  readonly leaderEpoch: number;
}

interface FetchOptions {
  readonly session: FetchSession;
  readonly waitMsMax: number;
  /** Lowers `replica.fetch.response.max.bytes`. */
  readonly bytesMax: number;
  /** One partition may fill the response, unless `replica.fetch.max.bytes` is set. */
  readonly isBulk?: boolean;
}

export type LeaderFetchResponse = Response<typeof Fetch>;
export type PartitionAnswer = LeaderFetchResponse["responses"][number]["partitions"][number];

const FETCH_VERSION = 18;
const LIST_OFFSETS_VERSION = 9;
const EPOCH_END_VERSION = 4;
/** A high watermark that stands for no need to hear of a higher one at once (KIP-1166). */
const NOT_TOLD = 0x7fff_ffff_ffff_ffffn;
/** The timestamps by which ListOffsets finds the end and the start of a log. */
export const LATEST = -1;
export const EARLIEST = -2;
export const EARLIEST_LOCAL = -4;

/** A connection to the leader. */
export class LeaderLink {
  readonly #options: LeaderOptions;
  readonly #peer: Peer;

  private constructor(options: LeaderOptions, peer: Peer) {
    this.#options = options;
    this.#peer = peer;
  }

  /** Connects to the leader. Fault "network" if that fails. */
  static async reach(
    options: LeaderOptions,
    { id, ...address }: Address & { readonly id: number },
    signal: AbortSignal,
  ): Promise<LeaderLink> {
    const { clock, nodeId, expectedNode, spares = new SpareBuffers(clock) } = options;
    const own = { clientId: `replica-${nodeId}`, expected: expectedNode?.(id), signal, spares };
    return new LeaderLink(options, await dial(address, { ...options, ...own }));
  }

  #responseBytesMax(config: ResolvedConfig): number {
    const key = "replica.fetch.response.max.bytes";
    const affordable = config.isSet(key) ? undefined : this.#options.responseBytesMax?.();
    return Math.min(config.value(key), affordable ?? Number.POSITIVE_INFINITY);
  }

  get isOpen(): boolean {
    return this.#peer.isOpen;
  }

  /** Called when the fetched records are not needed any more, so that their memory is reused. */
  letGo(): void {
    this.#peer.letGo();
  }

  /** Closes the connection, which ends requests under way. */
  destroy(): void {
    this.#peer.destroy(new Fault("network", "This broker closed the connection"));
  }

  /**
   * Sends a Fetch that names these partitions. The leader answers when there is something to fetch,
   * or after `waitMsMax`. The answer leaves out partitions without news. Returns undefined if the
   * session is lost. Fault "network".
   */
  async fetch(
    named: readonly FollowedPartition[],
    { session, waitMsMax, bytesMax, isBulk }: FetchOptions,
  ): Promise<LeaderFetchResponse | undefined> {
    const { nodeId, brokerEpoch, config } = this.#options;
    const node = config();
    const mayFill = isBulk === true && !node.isSet("replica.fetch.max.bytes");
    const partitionBytesMax = node.value(`replica.fetch.${mayFill ? "response." : ""}max.bytes`);
    const maxWaitMs = Math.min(node.value("replica.fetch.wait.max.ms"), Math.ceil(waitMsMax));
    const next = session.next(named.map((one) => wishOf(one, partitionBytesMax)));
    const body = {
      replicaState: { replicaId: nodeId, replicaEpoch: int64Of(brokerEpoch()) },
      maxWaitMs,
      minBytes: node.value("replica.fetch.min.bytes"),
      maxBytes: Math.min(this.#responseBytesMax(node), bytesMax),
      sessionId: next.sessionId,
      sessionEpoch: next.sessionEpoch,
      topics: next.topics,
      forgottenTopicsData: next.forgottenTopicsData,
    };
    const timeoutMs = maxWaitMs + node.value("replica.socket.timeout.ms");
    let answer: LeaderFetchResponse;
    try {
      answer = await this.#peer.ask(Fetch, { version: FETCH_VERSION, body }, { timeoutMs });
    } catch (error) {
      session.failed();
      throw error;
    }
    const error = errorName(answer.errorCode);
    if (!session.answered(error, answer.sessionId)) return undefined;
    if (error !== "NONE") throw new Fault("network", `The leader rejected a fetch: ${error}`);
    return answer;
  }

  /**
   * Returns the leader's batches from an offset on, without a session and without waiting. The last
   * batch may be incomplete. The bytes are valid until the next call. Refuses like the leader.
   */
  async readAt({ partition, leaderEpoch }: FollowedPartition, offset: number): Promise<Uint8Array> {
    const { nodeId, brokerEpoch, config } = this.#options;
    const maxBytes = config().value("replica.fetch.response.max.bytes");
    const wanted = {
      partition: partition.partition,
      currentLeaderEpoch: leaderEpoch,
      fetchOffset: BigInt(offset),
      logStartOffset: BigInt(Math.min(offset, partition.log.logStartOffset)),
      partitionMaxBytes: config().value("replica.fetch.max.bytes"),
    };
    const body = {
      replicaState: { replicaId: nodeId, replicaEpoch: BigInt(brokerEpoch()) },
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes,
      topics: [{ topicId: partition.topicId, partitions: [wanted] }],
    };
    this.letGo();
    const timeoutMs = config().value("replica.socket.timeout.ms");
    const response = await this.#peer.ask(Fetch, { version: FETCH_VERSION, body }, { timeoutMs });
    const found = response.responses[0]?.partitions[0];
    const errorCode = response.errorCode || (found?.errorCode ?? 0);
    if (errorCode !== 0) throw new Refusal(errorName(errorCode));
    return found?.records ?? new Uint8Array(0);
  }

  /** Returns the start or the end of the leader's log. Rejects with the leader's error. */
  async endOf(followed: FollowedPartition, timestamp: number): Promise<number> {
    const { partition, leaderEpoch } = followed;
    const { nodeId, config } = this.#options;
    const { topic: name, partition: partitionIndex } = partition;
    const asked = {
      partitionIndex,
      currentLeaderEpoch: leaderEpoch,
      timestamp: BigInt(timestamp),
    };
    const topics = [{ name, partitions: [asked] }];
    const body = { replicaId: nodeId, isolationLevel: 0, topics };
    const timeoutMs = config().value("replica.socket.timeout.ms");
    const request = { version: LIST_OFFSETS_VERSION, body };
    const answer = await this.#peer.ask(ListOffsets, request, { timeoutMs });
    const found = answer.topics[0]?.partitions[0];
    if (found === undefined) throw new Refusal("UNKNOWN_SERVER_ERROR", "The response is empty");
    const error = errorName(found.errorCode);
    // A Kafka leader requires Describe on the topic, which a broker does not need to replicate.
    const isDenied = error === "TOPIC_AUTHORIZATION_FAILED";
    if (isDenied && timestamp === LATEST) return await this.#endOfCurrentEpoch(followed);
    if (error !== "NONE") throw new Refusal(error);
    return safeInteger(found.offset);
  }

  /** The leader's current epoch ends at its log end offset. ClusterAction authorizes this. */
  async #endOfCurrentEpoch({ partition, leaderEpoch }: FollowedPartition): Promise<number> {
    const { nodeId, config } = this.#options;
    const { topic, partition: index } = partition;
    const partitions = [{ partition: index, currentLeaderEpoch: leaderEpoch, leaderEpoch }];
    const body = { replicaId: nodeId, topics: [{ topic, partitions }] };
    const timeoutMs = config().value("replica.socket.timeout.ms");
    const request = { version: EPOCH_END_VERSION, body };
    const response = await this.#peer.ask(OffsetForLeaderEpoch, request, { timeoutMs });
    const found = response.topics[0]?.partitions[0];
    if (found === undefined) throw new Refusal("UNKNOWN_SERVER_ERROR", "The response is empty");
    if (found.errorCode !== 0) throw new Refusal(errorName(found.errorCode));
    if (found.endOffset < 0n) throw new Refusal("OFFSET_NOT_AVAILABLE");
    return safeInteger(found.endOffset);
  }
}

function wishOf({ partition, leaderEpoch }: FollowedPartition, partitionMaxBytes: number): Wish {
  const { topicId, log } = partition;
  const fetchOffset = log.endOffset;
  // An empty log cannot differ from the leader's.
  const isEmpty = fetchOffset <= log.logStartOffset;
  const lastFetchedEpoch = isEmpty ? -1 : log.epochs.epochAt(fetchOffset - 1);
  // The leader reconciles copied batches by the high watermark.
  const sendsWatermark = partition.hasReaders || partition.isSourceEpoch(lastFetchedEpoch);
  const wish = {
    partition: partition.partition,
    currentLeaderEpoch: leaderEpoch,
    fetchOffset: int64Of(fetchOffset),
    lastFetchedEpoch,
    logStartOffset: int64Of(reportedStartOffset(log)),
    partitionMaxBytes,
    // Without consumers here, the high watermark can wait for the next records. Answers for it
    // alone would double the number of fetches.
    highWatermark: sendsWatermark ? int64Of(partition.highWatermark) : NOT_TOLD,
  };
  return { topicId, partition: wish };
}

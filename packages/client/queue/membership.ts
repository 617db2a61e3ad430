// Membership in a share group: ShareGroupHeartbeat is the only request, and nothing is revoked.
//
// Partition leaders do not check membership. So a member that is fenced, or cannot reach its
// coordinator, keeps its locks and its last assignment while it joins again.

import { sleep, type Uuid } from "@odradek/base";
import { ShareGroupHeartbeat } from "@odradek/protocol/messages/share_group_heartbeat";
import { type Backoff, backoffMs } from "../cluster/backoff.ts";
import type { Connections } from "../cluster/connections.ts";
import { Coordinator } from "../cluster/coordinator.ts";
import type { Lane } from "../cluster/links.ts";
import { SubscribedTopics, type TopicSelection } from "../consumer/subscribed_topics.ts";
import { MissingTopics } from "../groups/missing_topics.ts";
import { BrokerRefused, mayRetry, throwIfRefused } from "../refused.ts";
import { requireShareApis } from "./unsupported.ts";

export interface ShareAssignment {
  /** The subscribed topics. */
  readonly topics: readonly string[];
  readonly partitions: readonly {
    readonly topicId: Uuid;
    readonly partitions: readonly number[];
  }[];
}

export interface ShareMembershipOptions {
  readonly cluster: Connections;
  readonly groupId: string;
  readonly memberId: string;
  readonly rack: string | undefined;
  readonly selection: TopicSelection;
  /** Called after each heartbeat that returns the assignment. */
  readonly assigned: (assignment: ShareAssignment) => void;
}

const JOIN_EPOCH = 0;
const LEAVE_EPOCH = -1;
/** A new group gets its partitions only after their state is initialized, a heartbeat later. */
const UNASSIGNED: Backoff = { initialMs: 10, maxMs: 5000 };
/** After these errors the member joins with epoch 0. */
const FENCING_ERRORS: ReadonlySet<string> = new Set([
  "FENCED_MEMBER_EPOCH",
  "UNKNOWN_MEMBER_ID",
  "GROUP_ID_NOT_FOUND",
]);

export class ShareMembership {
  readonly #options: ShareMembershipOptions;
  readonly #lane: Lane;
  readonly #coordinator: Coordinator;
  readonly #subscribed: SubscribedTopics;
  readonly #missing: MissingTopics;
  #topics: readonly string[] = [];
  #epoch = JOIN_EPOCH;
  /** Whether the coordinator may know the member. */
  #hasSent = false;
  #isCutOff = false;
  #isClosed = false;
  /** Consecutive heartbeats that have returned no partitions. */
  #unassignedCount = 0;

  constructor(options: ShareMembershipOptions) {
    const { cluster, groupId, selection } = options;
    this.#options = options;
    this.#lane = cluster.newLane("member");
    this.#coordinator = new Coordinator(cluster, groupId, { lane: this.#lane });
    this.#subscribed = new SubscribedTopics(cluster, selection);
    this.#missing = new MissingTopics({ cluster, groupId });
  }

  /** Whether the last heartbeat has had no response. */
  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  /** Sends heartbeats until the signal aborts. Throws its reason, or an error that is permanent. */
  async run(signal: AbortSignal): Promise<never> {
    const { cluster } = this.#options;
    const options = { signal, timeoutMs: Number.POSITIVE_INFINITY };
    for (;;) {
      const waitMs = await this.#coordinator.persist(() => this.#attempt(signal), options);
      await sleep(cluster.clock, waitMs, signal);
    }
  }

  /** Uses the connection of the heartbeats, so that a join in flight cannot arrive later. */
  async leave(timeoutMs: number): Promise<void> {
    const { groupId, memberId } = this.#options;
    const coordinator = this.#coordinator;
    const draft = { groupId, memberId, memberEpoch: LEAVE_EPOCH };
    const attempt = async (leftMs: number): Promise<void> => {
      const response = await coordinator.ask(ShareGroupHeartbeat, draft, { timeoutMs: leftMs });
      throwIfRefused(response.errorCode, response.errorMessage);
    };
    if (this.#hasSent) await coordinator.persist(attempt, { timeoutMs });
  }

  close(): void {
    this.#isClosed = true;
    this.#options.cluster.closeLane(this.#lane);
  }

  /** Returns the ms until the next heartbeat. */
  async #attempt(signal: AbortSignal): Promise<number> {
    const { settings } = this.#options.cluster;
    try {
      await this.#resolveTopics(signal);
      // A join needs a topic, and a pattern may match none yet.
      if (this.#topics.length === 0 && this.#epoch === JOIN_EPOCH) {
        this.#isCutOff = false;
        return Math.min(settings.metadataAgeMsMax, UNASSIGNED.maxMs);
      }
      return await this.#heartbeat(signal);
    } catch (error) {
      this.#isCutOff = mayRetry(error) && !(error instanceof BrokerRefused);
      if (!(error instanceof BrokerRefused && FENCING_ERRORS.has(error.error))) throw error;
      if (error.error === "GROUP_ID_NOT_FOUND" && this.#epoch === JOIN_EPOCH) throw error;
      this.#epoch = JOIN_EPOCH;
      return settings.retryBackoff.initialMs;
    }
  }

  async #resolveTopics(signal: AbortSignal): Promise<void> {
    const { cluster } = this.#options;
    if (this.#topics.length === 0 || cluster.clock.monotonic() >= this.#subscribed.dueMs) {
      this.#topics = await this.#subscribed.names(signal);
      await this.#missing.tell(this.#topics);
    }
    for (const topic of this.#topics) cluster.use(topic);
  }

  /** Always sends the topics, because the response then repeats the assignment. */
  async #heartbeat(signal: AbortSignal): Promise<number> {
    const { cluster, groupId, memberId, rack, assigned } = this.#options;
    const topics = this.#topics;
    const link = await this.#coordinator.link();
    if (this.#isClosed) link.close();
    signal.throwIfAborted();
    requireShareApis(link);
    this.#hasSent = true;
    const response = await link.ask(ShareGroupHeartbeat, {
      ...{ groupId, memberId, memberEpoch: this.#epoch },
      ...{ rackId: rack || null, subscribedTopicNames: topics },
    });
    throwIfRefused(response.errorCode, response.errorMessage);
    this.#isCutOff = false;
    this.#epoch = response.memberEpoch;
    const { assignment, heartbeatIntervalMs } = response;
    if (assignment === null) return heartbeatIntervalMs;
    const partitions = assignment.topicPartitions;
    assigned({ topics, partitions });
    const isEmpty = partitions.every((topic) => topic.partitions.length === 0);
    this.#unassignedCount = isEmpty ? this.#unassignedCount + 1 : 0;
    if (!isEmpty) return heartbeatIntervalMs;
    const earlyMs = backoffMs(this.#unassignedCount, UNASSIGNED, cluster.random);
    return Math.min(heartbeatIntervalMs, earlyMs);
  }
}

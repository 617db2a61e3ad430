// The consumer group protocol (KIP-848): the coordinator assigns the partitions, and
// ConsumerGroupHeartbeat is the only request.
//
// `beat` only notices that the assignment has changed. `join` reports what the reader still holds
// and returns the assignment, so a partition is released by the `join` after its revocation.
//
// Invariant: heartbeats report every partition that `join` has returned, until a later `join`
// omits it. They are sent one at a time, because each needs the epoch of the previous response.

import { sleep, type TopicPartition, uuidFromBytes } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import type { RequestDraft } from "@odradek/protocol/schema/mod";
import type { Connections } from "../../../cluster/connections.ts";
import type { Coordinator } from "../../../cluster/coordinator.ts";
import { BrokerRefused, throwIfRefused } from "../../../refused.ts";
import { type Committer, NOBODY } from "../../offsets.ts";
import type { SessionTiming } from "../heartbeats.ts";
import type { MemberProtocol, MemberStanding, MemberSubscription } from "../member_protocol.ts";
import { MemberAssignment } from "./assignment.ts";
import { InstanceRelease } from "./instance_release.ts";
import { fetchSessionTimeoutMs } from "./session_timeout.ts";

export interface ConsumerGroupProtocolOptions {
  readonly cluster: Connections;
  readonly groupId: string;
  /** The `group.instance.id` of a static member; null for a dynamic one. */
  readonly instanceId: string | null;
  readonly rack?: string | undefined;
  readonly serverAssignor?: string | undefined;
  readonly rebalanceTimeoutMs: number;
  /** The member's own connection. */
  readonly coordinator: Coordinator;
  /** For requests that must not wait behind a heartbeat. */
  readonly aside: Coordinator;
}

type HeartbeatDraft = RequestDraft<typeof ConsumerGroupHeartbeat>;

interface HeartbeatOptions {
  /** Whether to send all fields, even those that the coordinator has. */
  readonly isFull: boolean;
  /** False cancels a heartbeat that is not sent yet. */
  readonly isCurrent: () => boolean;
}

const JOIN_EPOCH = 0;
const LEAVE_EPOCH = -1;
const STATIC_LEAVE_EPOCH = -2;
/** The default of both `group.consumer.session.timeout.ms` and its minimum. */
const DEFAULT_SESSION_TIMEOUT_MS = 45_000;
/** The heartbeat interval after a failure, and while the name of an assigned topic is unknown. */
const RETRY_INTERVAL_MS = 1000;
/** The longest that leaving waits for a heartbeat in flight. */
const IN_FLIGHT_MS_MAX = 1000;

/** After these errors the member must release its partitions and join with epoch 0. */
const FENCING_ERRORS: ReadonlySet<string> = new Set([
  "FENCED_MEMBER_EPOCH",
  "UNKNOWN_MEMBER_ID",
  "GROUP_ID_NOT_FOUND",
]);

export class ConsumerGroupProtocol implements MemberProtocol {
  readonly isCooperative = true;
  readonly #options: ConsumerGroupProtocolOptions;
  /** Stays the same after fencing, so that the coordinator recognizes the member (KIP-1082). */
  readonly #memberId: string;
  readonly #release: InstanceRelease;
  #epoch = JOIN_EPOCH;
  #assignment = new MemberAssignment();
  #topics: readonly string[] = [];
  /** Increases when the member is dropped or leaves, which cancels earlier heartbeats. */
  #incarnation = 0;
  #joinCount = 0;
  #lastHeartbeat: Promise<unknown> = Promise.resolve();
  /** Whether the coordinator may know the member. */
  #hasSent = false;
  #hasFailed = false;
  #isUnresolved = false;
  /** Monotonic ms from which a heartbeat has all fields. */
  #fullDueMs = 0;
  #intervalMs = RETRY_INTERVAL_MS;
  #sessionTimeoutMs: number | undefined;

  constructor(options: ConsumerGroupProtocolOptions) {
    this.#options = options;
    this.#memberId = uuidFromBytes(options.cluster.random.bytes(16));
    this.#release = new InstanceRelease(options);
  }

  get committer(): Committer {
    if (this.#epoch === JOIN_EPOCH) return NOBODY;
    const { instanceId } = this.#options;
    const { topicIds } = this.#assignment;
    return { memberId: this.#memberId, instanceId, generation: this.#epoch, topicIds };
  }

  get timing(): SessionTiming {
    const intervalMs = this.#intervalMs;
    const isRetrying = this.#hasFailed || this.#isUnresolved;
    return {
      heartbeatMs: isRetrying ? Math.min(intervalMs, RETRY_INTERVAL_MS) : intervalMs,
      sessionTimeoutMs: this.#sessionTimeoutMs ?? DEFAULT_SESSION_TIMEOUT_MS,
    };
  }

  async join(
    subscription: MemberSubscription,
    signal?: AbortSignal,
  ): Promise<TopicPartition[] | undefined> {
    try {
      return await this.#join(subscription);
    } catch (error) {
      if (!(error instanceof BrokerRefused)) throw error;
      // Before KAFKA-19233, Kafka rejects a rejoin until the member's old session expires.
      if (error.error === "FENCED_MEMBER_EPOCH" && this.#epoch === JOIN_EPOCH) {
        await sleep(this.#options.cluster.clock, RETRY_INTERVAL_MS, signal);
        return undefined;
      }
      if (error.error !== "UNRELEASED_INSTANCE_ID") throw this.#explained(error);
      const isReleased = !this.#release.isWaiting && (await this.#releaseOwnId());
      if (!isReleased) await this.#release.backOff(this.timing.sessionTimeoutMs, signal);
      return undefined;
    }
  }

  /**
   * Kafka also rejects the join of a static member that holds the instance id itself, as after
   * fencing or a lost response. Returns false if another member holds it.
   */
  async #releaseOwnId(): Promise<boolean> {
    const response = await this.#options.coordinator.ask(ConsumerGroupHeartbeat, this.#leaveDraft);
    return response.errorCode === 0;
  }

  async #join(subscription: MemberSubscription): Promise<TopicPartition[] | undefined> {
    const { cluster, coordinator } = this.#options;
    const [incarnation, number] = [this.#incarnation, ++this.#joinCount];
    const isCurrent = (): boolean =>
      incarnation === this.#incarnation && number === this.#joinCount;
    const assignment = this.#assignment;
    if (this.#epoch === JOIN_EPOCH && !this.#release.isWaiting) {
      this.#sessionTimeoutMs = await fetchSessionTimeoutMs(coordinator);
    }
    if (!isCurrent()) return undefined;
    this.#topics = subscription.topics;
    assignment.retain(subscription.owned);
    await this.#heartbeat({ isFull: true, isCurrent });
    if (isCurrent() && assignment.hasUnknownTopics(cluster.view, subscription)) {
      for (const topic of subscription.topics) cluster.use(topic);
      cluster.invalidate();
      await cluster.refresh();
      // The member has not reported the new partitions, so they may have moved meanwhile.
      await this.#heartbeat({ isFull: true, isCurrent });
    }
    if (!isCurrent()) return undefined;
    const assigned = assignment.claim(cluster.view, subscription);
    this.#isUnresolved = assignment.isPending;
    this.#fullDueMs = 0;
    return assigned;
  }

  async beat(): Promise<boolean> {
    const incarnation = this.#incarnation;
    const isCurrent = (): boolean => incarnation === this.#incarnation;
    await this.#heartbeat({ isFull: false, isCurrent });
    return this.#assignment.isPending;
  }

  /** A static member keeps its partitions until its session expires, but releases its id. */
  async leave(timeoutMs: number): Promise<void> {
    const { aside } = this.#options;
    this.#incarnation++;
    if (!this.#hasSent) return;
    // A join that arrives after this request would add the member again.
    await within(aside.clock, IN_FLIGHT_MS_MAX, this.#lastHeartbeat);
    const draft = this.#leaveDraft;
    const attempt = async (leftMs: number): Promise<void> => {
      const response = await aside.ask(ConsumerGroupHeartbeat, draft, { timeoutMs: leftMs });
      throwIfRefused(response.errorCode, response.errorMessage);
    };
    await aside.persist(attempt, { timeoutMs });
    this.#hasSent = false;
  }

  standingAfter({ error }: BrokerRefused): MemberStanding {
    // At epoch 0 an immediate rejoin would get the same error.
    return this.#epoch !== JOIN_EPOCH && FENCING_ERRORS.has(error) ? "dropped" : "member";
  }

  isStaleEpoch({ error }: BrokerRefused): boolean {
    // TxnOffsetCommit has STALE_MEMBER_EPOCH only from version 6.
    return error === "STALE_MEMBER_EPOCH" || error === "ILLEGAL_GENERATION";
  }

  dropped(): void {
    this.#incarnation++;
    this.#epoch = JOIN_EPOCH;
    this.#assignment = new MemberAssignment();
  }

  /** Sends a heartbeat after all earlier ones have completed. */
  #heartbeat(options: HeartbeatOptions): Promise<void> {
    const sending = this.#lastHeartbeat.then(() => this.#send(options));
    this.#lastHeartbeat = sending.catch(() => undefined);
    return sending;
  }

  async #send({ isFull, isCurrent }: HeartbeatOptions): Promise<void> {
    const { coordinator } = this.#options;
    const incarnation = this.#incarnation;
    try {
      const link = await coordinator.link();
      if (!isCurrent()) return;
      this.#hasSent = true;
      const response = await link.ask(ConsumerGroupHeartbeat, this.#draft(isFull));
      if (incarnation !== this.#incarnation) return;
      throwIfRefused(response.errorCode, response.errorMessage);
      this.#hasFailed = false;
      this.#release.reset();
      this.#epoch = response.memberEpoch;
      if (response.heartbeatIntervalMs > 0) this.#intervalMs = response.heartbeatIntervalMs;
      if (response.assignment) this.#assignment.receive(response.assignment.topicPartitions);
    } catch (error) {
      this.#hasFailed = true;
      const name = error instanceof BrokerRefused ? error.error : undefined;
      if (name !== "UNRELEASED_INSTANCE_ID") this.#release.reset();
      throw error;
    }
  }

  /**
   * The coordinator repeats the assignment only in response to all fields. They are sent after a
   * failure, and once per session timeout: a request that timed out may still arrive late, and
   * consume the one response that has a new assignment.
   */
  #draft(isFull: boolean): HeartbeatDraft {
    const { cluster, groupId, instanceId, rack, serverAssignor, rebalanceTimeoutMs } =
      this.#options;
    const ids = { groupId, memberId: this.#memberId, memberEpoch: this.#epoch, instanceId };
    const nowMs = cluster.clock.monotonic();
    if (!isFull && !this.#hasFailed && nowMs < this.#fullDueMs) return ids;
    this.#fullDueMs = nowMs + this.timing.sessionTimeoutMs;
    return {
      ...ids,
      rackId: rack || null,
      rebalanceTimeoutMs,
      subscribedTopicNames: this.#topics,
      serverAssignor: serverAssignor ?? null,
      topicPartitions: this.#assignment.owned,
    };
  }

  get #leaveDraft(): HeartbeatDraft {
    const { groupId, instanceId } = this.#options;
    const memberEpoch = instanceId === null ? LEAVE_EPOCH : STATIC_LEAVE_EPOCH;
    return { groupId, memberId: this.#memberId, memberEpoch, instanceId };
  }

  /** Adds the group and the remedy to an error that ends the membership. */
  #explained(error: BrokerRefused): BrokerRefused {
    if (error.isRetriable || this.standingAfter(error) === "dropped") return error;
    const what = `Cannot join group "${this.#options.groupId}" with the consumer protocol`;
    const remedy =
      error.error === "UNSUPPORTED_VERSION"
        ? ". It needs Kafka 4.0 or later, or Odradek, with the feature group.version=1. " +
          "Enable that, or use the classic protocol"
        : "";
    return new BrokerRefused(error.error, `${what}: ${error.message.replace(/\.$/, "")}${remedy}`);
  }
}

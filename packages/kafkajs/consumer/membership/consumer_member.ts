// A consumer as a member of its group: it joins, shows that it is alive, commits and leaves. What
// it throws are errors of kafkajs.

import { type TopicPartition, unlessAborted } from "@odradek/base";
import {
  BrokerRefused,
  ClassicProtocol,
  commitOffsets,
  type Committer,
  Coordinator,
  type GroupOffset,
  type Lane,
} from "@odradek/client/internal";
import { AssignerAgreement } from "../../assigners/assigner_agreement.ts";
import type { KafkaSession } from "../../connection/session.ts";
import { type KafkaJSError, KafkaJSNonRetriableError } from "../../errors/errors.ts";
import { isForeign, kafkajsErrorOf } from "../../errors/kafkajs_error_of.ts";
import { CONSUMER_EVENTS } from "../../events/names.ts";
import type { Assigner } from "../../types/assigners.ts";
import type { Logger } from "../../types/logging.ts";
import type { ConsumerTerms } from "../consumer_terms.ts";
import { topicOffsets } from "../offsets/partition_progress.ts";
import { errorOf } from "../tries.ts";
import { Heartbeats } from "./heartbeats.ts";
import { mustJoinAfter } from "./rejoining.ts";

export interface ConsumerMemberOptions {
  readonly session: KafkaSession;
  readonly terms: ConsumerTerms;
  readonly assigners: readonly Assigner[];
  /** Those that the program has subscribed to. */
  readonly topics: readonly string[];
  readonly logger: Logger;
}

const LEAVE_MS_MAX = 5000;

export class ConsumerMember {
  readonly coordinator: Coordinator;
  readonly #options: ConsumerMemberOptions;
  readonly #lane: Lane;
  readonly #agreement: AssignerAgreement;
  readonly #protocol: ClassicProtocol;
  readonly #heartbeats: Heartbeats;
  /** Why it has to join again. */
  #summons: KafkaJSError | undefined;
  /** It has no partitions yet, or topics have got more of them. */
  #isOutdated = true;
  /** How long the last join took. */
  #joinMs = 0;

  constructor(options: ConsumerMemberOptions) {
    const { session, terms, assigners, topics } = options;
    const { cluster } = session;
    this.#options = options;
    this.#lane = cluster.newLane("member");
    this.coordinator = new Coordinator(cluster, terms.groupId, { lane: this.#lane });
    this.#agreement = new AssignerAgreement({ cluster, assigners, topics });
    this.#protocol = new ClassicProtocol({
      instanceId: null,
      embedded: this.#agreement,
      sessionTimeoutMs: terms.sessionTimeout,
      rebalanceTimeoutMs: terms.rebalanceTimeout,
      coordinator: this.coordinator,
      aside: new Coordinator(cluster, terms.groupId),
    });
    this.#heartbeats = new Heartbeats({
      ...terms,
      clock: session.ports.clock,
      send: () => this.#beat(),
      late: (silentMs) => {
        const ms = Math.round(silentMs);
        const what = `A handler ran for ${ms} ms without calling heartbeat()`;
        options.logger.warn(`${what}: its partitions will be reassigned`, this.place);
      },
    });
  }

  /** As events and logs name it. */
  get place(): { readonly groupId: string; readonly memberId: string } {
    return { groupId: this.coordinator.key, memberId: this.#protocol.committer.memberId };
  }

  /** Whether it has to join again before it reads on. */
  get mustJoin(): boolean {
    return this.#isOutdated || this.#summons !== undefined;
  }

  /** Has it join again. */
  rejoin(): void {
    this.#isOutdated = true;
  }

  /** Why it has to, if others have begun the rebalance. */
  get summons(): KafkaJSError | undefined {
    return this.#summons;
  }

  /**
   * Joins, and returns its partitions of the topics that the program has subscribed to. Until
   * `begun` follows, the member must join again.
   */
  async join(signal: AbortSignal): Promise<TopicPartition[]> {
    const { session, topics } = this.#options;
    const { clock } = session.ports;
    const beganMs = clock.monotonic();
    this.#heartbeats.end();
    const joining = session.retrying(async () => {
      for (;;) {
        if (signal.aborted) throw new KafkaJSNonRetriableError("The consumer has stopped");
        const assigned = await this.#tryJoin();
        if (assigned !== undefined) return assigned;
      }
    });
    const assigned = await unlessAborted(joining, signal);
    this.#summons = undefined;
    this.#isOutdated = true;
    this.#heartbeats.begin();
    this.#joinMs = Math.round(clock.monotonic() - beganMs);
    return assigned.filter(({ topic }) => topics.includes(topic));
  }

  /** The program goes on. */
  active(nowMs: number): void {
    this.#heartbeats.active(nowMs);
  }

  /** Whether `heartbeat` has something to do. Asked for each message. */
  isHeartbeatDue(nowMs: number): boolean {
    return this.#summons !== undefined || this.#heartbeats.isDue(nowMs);
  }

  /** Monotonic ms of the last answer to a heartbeat or join. */
  get seenMs(): number {
    return this.#heartbeats.seenMs;
  }

  /** Monotonic ms of the next heartbeat while it waits for messages. */
  get idleDueMs(): number {
    return this.#heartbeats.idleDueMs;
  }

  /** Sends a heartbeat, unless the last was just now. Rejects if the member has to join again. */
  heartbeat(): Promise<void> {
    if (this.#summons !== undefined) return Promise.reject(this.#summons);
    this.active(this.#options.session.ports.clock.monotonic());
    return this.#heartbeats.beat();
  }

  /** As `heartbeat`, for handlers: an outage that may pass before the session ends is ignored. */
  async heartbeatInPassing(): Promise<void> {
    try {
      await this.heartbeat();
    } catch (error) {
      const nowMs = this.#options.session.ports.clock.monotonic();
      if (mustJoinAfter(error) || !this.#heartbeats.mayBeAlive(nowMs)) throw error;
    }
  }

  /**
   * Rejects if the partitions are other members' now. `timeoutMs`: for all tries; by default as
   * long as kafkajs tries.
   */
  async commit(offsets: readonly GroupOffset[], timeoutMs?: number): Promise<void> {
    const { committer } = this.#protocol;
    const { memberId, generation: groupGenerationId } = committer;
    // Without an id it would not come from a member, and could set the group back.
    if (memberId === "" && this.#summons !== undefined) throw this.#summons;
    const { coordinator } = this;
    const attempt = async (): Promise<void> => {
      const outcomes = await commitOffsets(coordinator, offsets, committer);
      for (const outcome of outcomes.values()) if (outcome !== true) throw outcome;
    };
    try {
      const options = timeoutMs === undefined ? {} : { timeoutMs };
      const committing = coordinator.persist(attempt, options);
      this.#options.session.groupCommits.begin(coordinator.key, committing);
      await committing;
    } catch (error) {
      throw this.#noted(error, committer);
    }
    const { events } = this.#options.session;
    if (!events.hasListeners(CONSUMER_EVENTS.COMMIT_OFFSETS)) return;
    const topics = topicOffsets(offsets);
    const payload = { groupId: coordinator.key, memberId, groupGenerationId, topics };
    events.emit(CONSUMER_EVENTS.COMMIT_OFFSETS, payload);
  }

  /** Leaves the group, so that others get its partitions at once, and closes the connection. */
  async leave(): Promise<void> {
    this.#heartbeats.end();
    const { place } = this;
    try {
      await this.#protocol.leave(LEAVE_MS_MAX);
    } catch (error) {
      // The group will notice that it is gone.
      this.#options.logger.debug(`Cannot leave the group: ${kafkajsErrorOf(error).message}`, place);
    }
    this.#options.session.cluster.closeLane(this.#lane);
  }

  /** Undefined: it must try again, with a new id or in a new generation. */
  async #tryJoin(): Promise<TopicPartition[] | undefined> {
    try {
      return await this.#protocol.join({ topics: this.#options.topics, owned: [] });
    } catch (thrown) {
      // It comes from a partition assigner of the program.
      if (isForeign(thrown)) throw new KafkaJSNonRetriableError(errorOf(thrown), { cause: thrown });
      const error = this.#noted(thrown);
      if (mustJoinAfter(error)) return undefined;
      throw error;
    }
  }

  async #beat(): Promise<void> {
    const { committer } = this.#protocol;
    const { memberId, generation: groupGenerationId } = committer;
    try {
      this.#isOutdated = (await this.#protocol.beat()) || this.#isOutdated;
    } catch (error) {
      throw this.#noted(error, committer);
    }
    const payload = { groupId: this.coordinator.key, memberId, groupGenerationId };
    this.#options.session.events.emit(CONSUMER_EVENTS.HEARTBEAT, payload);
  }

  /**
   * Takes note of what an error says of the member, and returns it as kafkajs has it. `of`: as whom
   * the member has asked.
   */
  #noted(thrown: unknown, of: Committer = this.#protocol.committer): KafkaJSError {
    const error = kafkajsErrorOf(thrown);
    this.coordinator.note(thrown);
    const { memberId, generation } = this.#protocol.committer;
    // It may have joined since.
    if (of.memberId !== memberId || of.generation !== generation) return error;
    if (mustJoinAfter(error)) this.#summons = error;
    if (thrown instanceof BrokerRefused && this.#protocol.standingAfter(thrown) === "dropped") {
      this.#protocol.dropped();
    }
    return error;
  }

  /** It reads its partitions from now on: tells the program that it has joined. */
  begun(): void {
    this.#isOutdated = false;
    const { session, topics, logger } = this.#options;
    const { groupId, memberId } = this.place;
    const { assignment, group } = this.#agreement;
    const leaderId = group?.leader ?? "";
    const others = Object.keys(assignment).filter((topic) => !topics.includes(topic));
    if (others.length > 0) {
      const payload = {
        groupId,
        generationId: this.#protocol.committer.generation,
        memberId,
        assignedTopics: Object.keys(assignment),
        topicsSubscribed: [...topics],
        topicsNotSubscribed: others,
      };
      session.events.emit(CONSUMER_EVENTS.RECEIVED_UNSUBSCRIBED_TOPICS, payload);
      const what = "The group has assigned topics that this consumer has not subscribed to";
      logger.warn(`${what}. All members should subscribe to the same topics`, payload);
    }
    const own = Object.entries(assignment).filter(([topic]) => topics.includes(topic));
    const payload = {
      groupId,
      memberId,
      leaderId,
      isLeader: memberId === leaderId,
      memberAssignment: Object.fromEntries(own),
      groupProtocol: group?.protocolName ?? "",
      duration: this.#joinMs,
    };
    session.events.emit(CONSUMER_EVENTS.GROUP_JOIN, payload);
    logger.info("Consumer has joined the group", payload);
  }
}

// The lifecycle of a group member: it joins, sends heartbeats, and leaves. The requests themselves
// are behind `MemberProtocol`.
//
//  join ─▶ assigned, heartbeats ─▶ leave
//   ▲                │
//   └────────────────┘ rebalance, or the member is dropped
//
// The reader decides when to join, because it knows when partitions can be given up. Only a
// response to a request of the current generation changes the membership.

import { reason, type TopicPartition, unlessAborted } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import { Coordinator } from "../cluster/coordinator.ts";
import type { Lane } from "../cluster/links.ts";
import { warnLimited } from "../consumer/records/record_events.ts";
import { BrokerRefused, ClusterClosed, mayRetry } from "../refused.ts";
import type { Assignor } from "./assignors/assignor.ts";
import type { Committer } from "./offsets.ts";
import { AssignorProtocol } from "./protocols/assignor_protocol.ts";
import { ClassicProtocol, type ClassicProtocolOptions } from "./protocols/classic_protocol.ts";
import { ConsumerGroupProtocol } from "./protocols/consumer/consumer_group_protocol.ts";
import { HeartbeatTimer } from "./protocols/heartbeats.ts";
import type {
  GroupProtocol,
  MemberProtocol,
  MemberSubscription,
} from "./protocols/member_protocol.ts";

type OwnOptions = "coordinator" | "aside" | "embedded";

export interface MembershipOptions extends Omit<ClassicProtocolOptions, OwnOptions> {
  readonly groupId: string;
  readonly groupProtocol: GroupProtocol;
  readonly serverAssignor?: string | undefined;
  readonly rack?: string | undefined;
  /** By preference. */
  readonly assignors: readonly Assignor[];
  /** Replaces `assignors` in the classic protocol. */
  readonly embedded?: ClassicProtocolOptions["embedded"];
  readonly heartbeatMs: number;
}

/** The reader of a member's partitions, which is told of changes. */
export interface AssignmentReader {
  /** The member must join, or has failed. */
  changed(): void;
  /** A rebalance has begun: others may get the partitions before the next record is asked for. */
  sharing(): void;
  /** Other members may own the partitions already. */
  lost(why: string): void;
  /** Monotonic ms at which the program is late; infinite: it waits for records. */
  lateMs(): number;
  /** The program is late. No heartbeat follows. */
  late(): void;
}

/** The client's own rejection of a commit. Unlike a broker's, it says nothing about the member. */
export class NotOwner extends BrokerRefused {}

export class Membership {
  readonly coordinator: Coordinator;
  /** For requests that cannot wait behind a join on the member's own connection. */
  readonly aside: Coordinator;
  readonly #cluster: Connections;
  readonly #protocol: MemberProtocol;
  readonly #heartbeats: HeartbeatTimer;
  readonly #reader: AssignmentReader;
  readonly #lane: Lane;
  #mustJoin = true;
  #isLost = false;
  #failure: Error | undefined;
  /** Whether the last request has got no answer. */
  #isCutOff = false;
  /** The number of joins in progress, including any that the reader has stopped waiting for. */
  #joinCount = 0;
  #hasLeft = false;

  constructor(cluster: Connections, options: MembershipOptions, reader: AssignmentReader) {
    this.#cluster = cluster;
    this.#reader = reader;
    this.#lane = cluster.newLane("member");
    const coordinator = new Coordinator(cluster, options.groupId, { lane: this.#lane });
    const aside = new Coordinator(cluster, options.groupId);
    this.coordinator = coordinator;
    this.aside = aside;
    this.#protocol = this.#newProtocol(options);
    this.#heartbeats = new HeartbeatTimer({
      clock: cluster.clock,
      timing: () => this.#protocol.timing ?? options,
      send: (signal) => this.#heartbeat(signal),
      lateMs: () => reader.lateMs(),
      late: () => reader.late(),
      expired: () => {
        if (this.#isLost) return;
        this.#isCutOff = true;
        const { timing } = this.#protocol;
        const { sessionTimeoutMs } = timing ?? options;
        const limit = timing === undefined ? "sessionTimeoutMs" : "the session timeout";
        this.lose(`no heartbeat succeeded within ${limit} (${sessionTimeoutMs} ms)`);
      },
    });
  }

  /** Whether it must join before it reads on. Throws an error that ends the membership. */
  get mustJoin(): boolean {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#mustJoin;
  }

  /** Whether the group has dropped the member, whose offsets can no longer be committed. */
  get isLost(): boolean {
    return this.#isLost;
  }

  /** Whether no coordinator answers at the moment. */
  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  /** Whether an error has ended the membership. */
  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Whether it keeps its partitions while the group rebalances. */
  get isCooperative(): boolean {
    return this.#protocol.isCooperative;
  }

  get committer(): Committer {
    return this.#protocol.committer;
  }

  /** Asks for a rebalance, since topics or their partitions have changed. */
  rejoin(): void {
    this.#mustJoin = true;
    this.#reader.changed();
  }

  /**
   * Joins, and returns the assigned partitions. Undefined: the member must give up its partitions
   * and join again, because it was dropped or the group needs an eager assignor. Throws
   * BrokerRefused if the group rejects the member.
   */
  async join(
    subscription: MemberSubscription,
    signal: AbortSignal,
  ): Promise<TopicPartition[] | undefined> {
    signal.throwIfAborted();
    this.#hasLeft = false;
    // A member that keeps partitions during the join needs heartbeats to notice that it lost them.
    if (subscription.owned.length === 0) this.#heartbeats.stop();
    const attempt = () => this.#tryJoin(subscription, signal);
    for (;;) {
      this.#joinCount++;
      const joining = this.coordinator
        .persist(attempt, { signal, timeoutMs: Number.POSITIVE_INFINITY })
        .finally(() => this.#joinCount--);
      const assigned = await unlessAborted(joining, signal);
      if (this.#mustGiveUp(subscription)) return undefined;
      if (assigned === undefined) continue;
      this.#mustJoin = false;
      this.#isLost = false;
      return assigned;
    }
  }

  /** Applies the error of a request that was sent as `sentAs`, unless that is outdated. */
  note(error: unknown, sentAs: Committer): void {
    if (!(error instanceof BrokerRefused) || error instanceof NotOwner) return;
    if (this.#isCurrent(sentAs)) this.#apply(error);
  }

  /** Whether a request failed only because it crossed a join, so that a retry can succeed. */
  hasCrossedJoin(error: unknown, sentAs: Committer): boolean {
    const isOfGeneration = error instanceof BrokerRefused && GENERATION_ERRORS.has(error.error);
    return isOfGeneration && !this.#isLost && !this.#isCurrent(sentAs);
  }

  /** Whether a commit has crossed a heartbeat, so that a retry with the new epoch can succeed. */
  hasStaleEpoch(error: unknown): boolean {
    if (!(error instanceof BrokerRefused) || this.#isLost || this.#hasLeft) return false;
    return this.#protocol.isStaleEpoch?.(error) === true;
  }

  /** Marks the member as dropped. `why` is reported, unless the member has left by itself. */
  lose(why?: string): void {
    const isNew = !this.#isLost;
    this.#isLost = true;
    this.#protocol.dropped();
    if (isNew && why !== undefined && !this.#hasLeft) this.#reader.lost(why);
    this.rejoin();
  }

  /** Leaves the group, so that others get its partitions at once. A static member keeps them. */
  async leave(timeoutMs: number): Promise<void> {
    this.#hasLeft = true;
    this.#heartbeats.stop();
    await this.#protocol.leave(timeoutMs);
  }

  /** Stops the heartbeats, and closes the member's connection. */
  close(): void {
    this.#hasLeft = true;
    this.#heartbeats.stop();
    this.#cluster.closeLane(this.#lane);
  }

  #newProtocol(options: MembershipOptions): MemberProtocol {
    const { coordinator, aside } = this;
    const cluster = this.#cluster;
    if (options.groupProtocol === "consumer") {
      return new ConsumerGroupProtocol({ ...options, cluster, coordinator, aside });
    }
    const ofStatic = options.instanceId === null ? undefined : aside;
    const embedded = options.embedded ?? new AssignorProtocol(cluster, options.assignors, ofStatic);
    return new ClassicProtocol({ ...options, coordinator, aside, embedded });
  }

  /** During a join, the coordinator may be in a generation that the member has not learned yet. */
  #isCurrent({ memberId, generation }: Committer): boolean {
    const now = this.committer;
    return this.#joinCount === 0 && memberId === now.memberId && generation === now.generation;
  }

  /** Returns false if the error says nothing about the membership. */
  #apply(error: BrokerRefused): boolean {
    const standing = this.#protocol.standingAfter(error);
    if (standing === "dropped") this.lose(`the coordinator responded with ${error.error}`);
    else if (standing === "rebalancing") this.rejoin();
    return standing !== "member";
  }

  #mustGiveUp({ owned }: MemberSubscription): boolean {
    return owned.length > 0 && (this.#isLost || !this.isCooperative);
  }

  /** Undefined: the member must try again, with a new id or in a new generation. */
  async #tryJoin(
    subscription: MemberSubscription,
    signal: AbortSignal,
  ): Promise<TopicPartition[] | undefined> {
    if (this.#mustGiveUp(subscription)) return undefined;
    try {
      const assigned = await this.#protocol.join(subscription, signal);
      this.#isCutOff = false;
      if (assigned !== undefined && !this.#hasLeft) this.#heartbeats.start();
      return assigned;
    } catch (error) {
      this.#isCutOff = !(error instanceof BrokerRefused);
      if (!(error instanceof BrokerRefused) || !this.#apply(error)) throw error;
      if (error.error === "FENCED_INSTANCE_ID") this.#warnOfFencing();
      return undefined;
    }
  }

  #warnOfFencing(): void {
    const message =
      `Rejoining group "${this.coordinator.key}" after FENCED_INSTANCE_ID. ` +
      "If this repeats, check that no other process has the same instanceId";
    warnLimited(this.#cluster, { code: "ODRADEK_FENCED", message });
  }

  /** Returns whether the coordinator has renewed the session. */
  async #heartbeat(signal: AbortSignal): Promise<boolean> {
    // A coordinator that has dropped the member has nothing new to report.
    if (this.#isLost) return false;
    const sentAs = this.committer;
    try {
      const mustRejoin = await this.#protocol.beat();
      if (signal.aborted) return false;
      this.#isCutOff = false;
      if (mustRejoin && this.#joinCount === 0) this.rejoin();
      return true;
    } catch (error) {
      if (!signal.aborted) this.#heartbeatFailed(error, sentAs);
      return error instanceof BrokerRefused && error.error === "REBALANCE_IN_PROGRESS";
    }
  }

  #heartbeatFailed(error: unknown, sentAs: Committer): void {
    const name = error instanceof BrokerRefused ? error.error : undefined;
    this.#isCutOff = name === undefined;
    this.coordinator.note(error);
    this.aside.note(error);
    const wasStable = !this.#mustJoin;
    this.note(error, sentAs);
    // An unknown member id is unknown in every generation, so this also holds during a join.
    if (name === "UNKNOWN_MEMBER_ID" && sentAs.memberId === this.committer.memberId) {
      this.lose(`the coordinator responded with ${name}`);
    }
    if (wasStable && this.#mustJoin && !this.#isLost) this.#reader.sharing();
    const isClosed = error instanceof ClusterClosed;
    if ((this.#mustJoin && !isClosed) || mayRetry(error)) return;
    // After any other error, the next heartbeat may succeed.
    if (name !== undefined && !ENDS.has(name)) return;
    this.#failure = error as Error;
    this.#heartbeats.stop();
    // No heartbeat follows, and another instance may own the partitions already.
    if (!isClosed) this.lose(reason(error));
    this.#reader.changed();
  }
}

const GENERATION_ERRORS: ReadonlySet<string> = new Set([
  "ILLEGAL_GENERATION",
  "REBALANCE_IN_PROGRESS",
]);

/** Errors that end the membership. */
const ENDS: ReadonlySet<string> = new Set([
  "FENCED_INSTANCE_ID",
  "GROUP_AUTHORIZATION_FAILED",
  "SASL_AUTHENTICATION_FAILED",
]);

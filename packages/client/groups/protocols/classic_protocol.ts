// The classic protocol of consumer groups: the members share the partitions themselves.
//
//  JoinGroup ─▶ waits for all others ─▶ the leader assigns ─▶ SyncGroup ─▶ Heartbeat … LeaveGroup

import type { TopicPartition } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { errorCode } from "@odradek/protocol/errors";
import { Heartbeat } from "@odradek/protocol/messages/heartbeat";
import { JoinGroup } from "@odradek/protocol/messages/join_group";
import { LeaveGroup } from "@odradek/protocol/messages/leave_group";
import { SyncGroup } from "@odradek/protocol/messages/sync_group";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Coordinator } from "../../cluster/coordinator.ts";
import { BrokerRefused, throwIfRefused } from "../../refused.ts";
import { DURATION_MS_MAX } from "../../settings.ts";
import { PROTOCOL_TYPE } from "../consumer_protocol.ts";
import type { Committer } from "../offsets.ts";
import type { EmbeddedProtocol, EncodedAssignment } from "./embedded_protocol.ts";
import type { MemberProtocol, MemberStanding, MemberSubscription } from "./member_protocol.ts";

export interface ClassicProtocolOptions {
  /** The `group.instance.id` of a static member (KIP-345); null: the member is dynamic. */
  readonly instanceId: string | null;
  readonly embedded: EmbeddedProtocol;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  /** The member's own connection, on which a join may wait. */
  readonly coordinator: Coordinator;
  /** For requests that cannot wait behind a join. */
  readonly aside: Coordinator;
}

type Joined = Response<typeof JoinGroup>;

const MEMBER_ID_REQUIRED = errorCode("MEMBER_ID_REQUIRED");
const INCONSISTENT_GROUP_PROTOCOL = errorCode("INCONSISTENT_GROUP_PROTOCOL");
/** Time for an answer beyond the rebalance timeout. */
const JOIN_GRACE_MS = 5000;
/** The longest that a member which leaves waits for its name. */
const NAMING_MS_MAX = 1000;
/** The first version in which several members leave at once. */
const SEVERAL_SINCE = 3;
/** Finite, so that one of two processes that start with the same instance id fails. */
const RECLAIMS_MAX = 3;

export class ClassicProtocol implements MemberProtocol {
  readonly #options: ClassicProtocolOptions;
  #memberId = "";
  #generation = -1;
  /** The first join, whose answer names the member. */
  #naming: Promise<unknown> = Promise.resolve();
  /** The number of joins that occupy the member's own connection. */
  #joinCount = 0;
  /** The member id of the last successful SyncGroup, which the coordinator has stored. */
  #syncedId: string | undefined;
  /** How often the member has been fenced since that SyncGroup. */
  #reclaimCount = 0;

  constructor(options: ClassicProtocolOptions) {
    this.#options = options;
  }

  get isCooperative(): boolean {
    return this.#options.embedded.isCooperative;
  }

  get committer(): Committer {
    const { instanceId } = this.#options;
    return { memberId: this.#memberId, instanceId, generation: this.#generation };
  }

  async join(subscription: MemberSubscription): Promise<TopicPartition[] | undefined> {
    this.#joinCount++;
    try {
      return await this.#join(subscription);
    } finally {
      this.#joinCount--;
    }
  }

  async #join(subscription: MemberSubscription): Promise<TopicPartition[] | undefined> {
    const { embedded } = this.#options;
    const joining = this.#askToJoin(subscription);
    if (this.#memberId === "") this.#naming = joining;
    const joined = await joining;
    if (joined.errorCode === MEMBER_ID_REQUIRED) return undefined;
    const isInconsistent = joined.errorCode === INCONSISTENT_GROUP_PROTOCOL;
    if (isInconsistent && embedded.fallBackToEager?.(subscription) === true) return undefined;
    if (isInconsistent) throw inconsistentProtocol(this.#options.coordinator.key);
    throwIfRefused(joined.errorCode);
    this.#generation = joined.generationId;
    embedded.joined(joined);
    const isLeader = joined.leader === joined.memberId;
    const isAssigning = isLeader && !joined.skipAssignment;
    const assignments = isAssigning ? await embedded.assign(joined) : [];
    return await this.#sync(joined, assignments);
  }

  async beat(): Promise<boolean> {
    const { instanceId } = this.#options;
    const coordinator = this.#joinCount > 0 ? this.#options.aside : this.#options.coordinator;
    const answer = await coordinator.ask(Heartbeat, {
      groupId: coordinator.key,
      generationId: this.#generation,
      memberId: this.#memberId,
      ...(instanceId === null ? {} : { groupInstanceId: instanceId }),
    });
    throwIfRefused(answer.errorCode);
    return await this.#options.embedded.mustAssignAnew();
  }

  /**
   * A static member does not leave: its partitions wait for it. Any other tries more than once: a
   * member that is only silent holds up all others for the session timeout.
   */
  async leave(timeoutMs: number): Promise<void> {
    if (this.#options.instanceId !== null) return;
    if (this.#memberId === "") await this.#named();
    if (this.#memberId === "") return;
    await this.#options.aside.persist((leftMs) => this.#askToLeave(leftMs), { timeoutMs });
    this.#memberId = "";
  }

  /**
   * Waits for the response to a join in progress, or the group would wait for the member.
   */
  async #named(): Promise<void> {
    await within(this.#options.aside.clock, NAMING_MS_MAX, this.#naming).catch(() => undefined);
  }

  async #askToLeave(timeoutMs: number): Promise<void> {
    const { aside } = this.#options;
    const memberId = this.#memberId;
    const { errorCode } = await aside.ask(
      LeaveGroup,
      (version) => ({
        groupId: aside.key,
        ...(version < SEVERAL_SINCE
          ? { memberId }
          : { members: [{ memberId, groupInstanceId: null }] }),
      }),
      { timeoutMs },
    );
    throwIfRefused(errorCode);
  }

  standingAfter({ error }: BrokerRefused): MemberStanding {
    if (error === "REBALANCE_IN_PROGRESS") return "rebalancing";
    const needsNewId =
      error === "UNKNOWN_MEMBER_ID" || (error === "FENCED_INSTANCE_ID" && this.#mayReclaim());
    if (needsNewId) this.#memberId = "";
    return needsNewId || error === "ILLEGAL_GENERATION" ? "dropped" : "member";
  }

  /**
   * Before its first SyncGroup succeeds, a static member can be fenced without a competitor: a new
   * coordinator loads the previous member id, or a JoinGroup of the previous process arrives late.
   */
  #mayReclaim(): boolean {
    return this.#memberId !== this.#syncedId && this.#reclaimCount++ < RECLAIMS_MAX;
  }

  dropped(): void {
    this.#generation = -1;
  }

  async #askToJoin(subscription: MemberSubscription): Promise<Joined> {
    const { coordinator, instanceId, sessionTimeoutMs, rebalanceTimeoutMs } = this.#options;
    const draft = {
      groupId: coordinator.key,
      sessionTimeoutMs,
      rebalanceTimeoutMs,
      memberId: this.#memberId,
      ...(instanceId === null ? {} : { groupInstanceId: instanceId }),
      protocolType: PROTOCOL_TYPE,
      protocols: this.#options.embedded.offers(subscription, this.#generation),
    };
    const joined = await coordinator.ask(JoinGroup, draft, { timeoutMs: this.#answerMs });
    // MEMBER_ID_REQUIRED comes with an id; other errors come without one.
    if (joined.memberId !== "") this.#memberId = joined.memberId;
    return joined;
  }

  /** The timeout of a join, which is answered when all members have joined. */
  get #answerMs(): number {
    return Math.min(this.#options.rebalanceTimeoutMs + JOIN_GRACE_MS, DURATION_MS_MAX);
  }

  async #sync(
    { generationId, memberId, protocolName }: Joined,
    assignments: readonly EncodedAssignment[],
  ): Promise<TopicPartition[] | undefined> {
    const { coordinator, instanceId } = this.#options;
    const draft = {
      groupId: coordinator.key,
      generationId,
      memberId,
      ...(instanceId === null ? {} : { groupInstanceId: instanceId }),
      protocolType: PROTOCOL_TYPE,
      protocolName,
      assignments: [...assignments],
    };
    const answer = await coordinator.ask(SyncGroup, draft, { timeoutMs: this.#answerMs });
    // A later join of this member has replaced the id, so the response is outdated.
    if (memberId !== this.#memberId) return undefined;
    throwIfRefused(answer.errorCode);
    this.#syncedId = memberId;
    this.#reclaimCount = 0;
    return this.#options.embedded.assigned(answer.assignment, generationId);
  }
}

/** JoinGroup responses have no error message, and this code has several causes. */
function inconsistentProtocol(groupId: string): BrokerRefused {
  return new BrokerRefused(
    "INCONSISTENT_GROUP_PROTOCOL",
    `Cannot join group "${groupId}": it has another type, such as share or streams, or its ` +
      "members have no assignor in common with this one. Use their assignor, or another group id",
  );
}

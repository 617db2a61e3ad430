// A member of the classic protocol, eager or cooperative, in a classic or a consumer group.

import { Heartbeat } from "@odradek/protocol/messages/heartbeat";
import { JoinGroup } from "@odradek/protocol/messages/join_group";
import { LeaveGroup } from "@odradek/protocol/messages/leave_group";
import { SyncGroup } from "@odradek/protocol/messages/sync_group";
import type { AnyApi, Response } from "@odradek/protocol/schema/mod";
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from "@odradek/protocol/schemas/group/mod";
import { decodeVersionedOrNewer, encodeVersioned } from "@odradek/protocol/schemas/versioned";
import { between } from "../../workload/chances.ts";
import type { Reply } from "../coordinator_client.ts";
import { HEARTBEAT_MS, REBALANCE_TIMEOUTS_MS, SESSION_TIMEOUT_MS, TOPICS } from "../plan.ts";
import { assignCooperatively } from "./classic_assignor.ts";
import { Member, type MemberOptions } from "./member.ts";
import { partitionsBy, type Unit } from "./units.ts";

type Joined = Response<typeof JoinGroup>;

const PROTOCOL = { protocolType: "consumer", protocolName: "model" } as const;
const EMBEDDED_VERSION = 3;
const JOIN_TIMEOUT_MS = Math.max(...REBALANCE_TIMEOUTS_MS) + 3000;
const REVOCATION_MS_MAX = 1500;
const HANG_ONE_IN = 25;

const errorOf = ({ errorCode }: { readonly errorCode: number }): number => errorCode;

export class ClassicMember extends Member {
  override readonly protocol = "classic";
  readonly #isEager: boolean;
  #mustJoin = true;
  /** Whether it ignores a rebalance, while it keeps sending heartbeats. */
  #isHung = false;
  /** The `#view` of its last assignment. */
  #joinedView = "";
  /**
   * A static member that replaces another causes no rebalance, even if the subscription or the
   * topics have changed meanwhile. It therefore enforces one at this time.
   */
  #enforcedRebalanceMs = Number.POSITIVE_INFINITY;
  #enforcedRebalances = 0;
  /** Whether its last JoinGroup was served by a consumer group. */
  #isInConsumerGroup: boolean | undefined;

  constructor(options: MemberOptions) {
    super(options);
    this.#isEager = this.random.below(3) === 0;
    this.changeSubscription();
  }

  override changeSubscription(): void {
    this.topics = this.someTopics();
    this.log("subscribes", `${this.topics.join(" ")}${this.#isEager ? ", eager" : ""}`);
  }

  protected override async step(): Promise<void> {
    if (this.model.now >= this.#enforcedRebalanceMs) {
      this.#enforcedRebalanceMs = Number.POSITIVE_INFINITY;
      this.#enforcedRebalances++;
    }
    if (this.#mustJoin || this.#view !== this.#joinedView) await this.#rebalance();
    else await this.#heartbeat();
  }

  protected override async sendLeave(): Promise<boolean> {
    if (this.id === "" || (this.instanceId !== null && this.random.below(4) > 0)) return false;
    const members = [{ memberId: this.id, groupInstanceId: this.instanceId }];
    const body = { groupId: this.groupId, members };
    const reply = await this.send(LeaveGroup, { version: 5, body, errorOf });
    return reply?.response.members[0]?.errorCode === 0;
  }

  /** Sent as user data, so that a change causes a rebalance even if a follower rejoins. */
  get #view(): string {
    const counts = this.topics.map((topic) => `${topic}:${this.model.nodes.partitionCount(topic)}`);
    return `${counts.join()} ${this.#enforcedRebalances}`;
  }

  get #ids() {
    return { groupId: this.groupId, memberId: this.id, groupInstanceId: this.instanceId };
  }

  async #heartbeat(): Promise<void> {
    const { model, random } = this;
    const body = { ...this.#ids, generationId: this.epoch };
    const reply = await this.send(Heartbeat, { version: 4, body, errorOf });
    if (reply === undefined) return;
    const isSettled = reply.error === "NONE";
    if (!isSettled && reply.error !== "REBALANCE_IN_PROGRESS")
      return this.#onError(Heartbeat, reply);
    this.renewLease(reply, isSettled);
    // A classic group never removes a static member that sends heartbeats.
    const mayHang = !isSettled && !this.#isHung && this.instanceId === null && model.hasFaults;
    const hangs = mayHang && random.below(HANG_ONE_IN) === 0;
    if (hangs) model.note(this.name, "members hung");
    this.#isHung = !isSettled && (this.#isHung || hangs);
    this.#mustJoin = this.mustRevoke || !(isSettled || this.#isHung);
    if (!this.#mustJoin) await model.sleep(HEARTBEAT_MS);
  }

  async #rebalance(): Promise<void> {
    this.#mustJoin = true;
    this.#isHung = false;
    if (this.#isEager ? this.owned.size > 0 : this.mustRevoke) {
      await this.model.sleep(between(this.random, 0, REVOCATION_MS_MAX));
    }
    if (!this.isRunning) return;
    if (this.#isEager) this.revokeAll();
    else this.revokeUnassigned();
    const view = this.#view;
    const isReplacement = this.id === "" && this.instanceId !== null;
    if (isReplacement) this.#enforcedRebalanceMs = this.model.now + between(this.random, 0, 10_000);
    if (this.joinSteps % 2 === 0) this.joinSteps++;
    const joined = await this.#join(view);
    if (joined === undefined || !(await this.#sync(joined))) return;
    this.joinSteps++;
    this.#joinedView = view;
    this.#mustJoin = false;
  }

  async #join(view: string): Promise<Joined | undefined> {
    const subscription = {
      topics: [...this.topics],
      userData: Buffer.from(view),
      ownedPartitions: byTopic(this.owned.values()),
      generationId: this.epoch,
    };
    const metadata = encodeVersioned(ConsumerProtocolSubscription, subscription, EMBEDDED_VERSION);
    const body = {
      ...this.#ids,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      rebalanceTimeoutMs: this.rebalanceTimeoutMs,
      protocolType: PROTOCOL.protocolType,
      protocols: [{ name: PROTOCOL.protocolName, metadata }],
    };
    const call = { version: 9, body, errorOf, timeoutMs: JOIN_TIMEOUT_MS };
    const reply = await this.send(JoinGroup, call);
    if (reply === undefined) return undefined;
    const { error, response } = reply;
    if (error === "NONE" || error === "MEMBER_ID_REQUIRED") this.id = response.memberId;
    else this.#onError(JoinGroup, reply);
    if (error !== "NONE") return undefined;
    this.#noteMigration(response.leader === "");
    this.log("joined", `generation ${response.generationId}, leader "${response.leader}"`);
    return response;
  }

  /** Returns whether the member has received its assignment. */
  async #sync(joined: Joined): Promise<boolean> {
    const { generationId, leader, skipAssignment } = joined;
    const assignments = leader === this.id && !skipAssignment ? this.#lead(joined) : [];
    const body = { ...this.#ids, ...PROTOCOL, generationId, assignments };
    const call = { version: 5, body, errorOf, timeoutMs: JOIN_TIMEOUT_MS };
    const reply = await this.send(SyncGroup, call);
    if (reply !== undefined && reply.error !== "NONE") this.#onError(SyncGroup, reply);
    if (reply?.error !== "NONE") return false;
    this.epoch = generationId;
    this.assign(unitsOf(reply.response.assignment));
    return true;
  }

  #lead({ members }: Joined): { memberId: string; assignment: Uint8Array }[] {
    const subscribers = members.map(({ memberId, metadata }) => ({
      memberId,
      subscription: decodeVersionedOrNewer(ConsumerProtocolSubscription, metadata).message,
    }));
    const partitions = TOPICS.flatMap((topic) =>
      Array.from({ length: this.model.nodes.partitionCount(topic) }, (_, partition) => ({
        topic,
        partition,
      })),
    );
    return [...assignCooperatively(subscribers, partitions)].map(([{ memberId }, units]) => {
      const message = { assignedPartitions: byTopic(units) };
      const assignment = encodeVersioned(ConsumerProtocolAssignment, message, EMBEDDED_VERSION);
      return { memberId, assignment };
    });
  }

  #onError(api: AnyApi, reply: Reply<AnyApi>): void {
    this.#mustJoin = true;
    switch (reply.error) {
      case "REBALANCE_IN_PROGRESS":
        return;
      case "ILLEGAL_GENERATION":
        return this.reset(reply.error);
      case "UNKNOWN_MEMBER_ID":
        this.expectNoLease(reply);
        this.id = "";
        return this.reset(reply.error);
      case "FENCED_INSTANCE_ID":
        this.expectNoLease(reply);
        this.model.note(this.name, "instance ids rejected", reply.error);
        return this.kill();
      default:
        return this.failOn(api, reply.error);
    }
  }

  #noteMigration(isInConsumerGroup: boolean): void {
    if (this.#isInConsumerGroup === !isInConsumerGroup) {
      this.model.note(this.name, isInConsumerGroup ? "upgrades" : "downgrades");
    }
    this.#isInConsumerGroup = isInConsumerGroup;
  }
}

function byTopic(units: Iterable<Unit>): { topic: string; partitions: number[] }[] {
  return partitionsBy(units, ({ topic }) => topic).map(([topic, partitions]) => ({
    topic,
    partitions,
  }));
}

function unitsOf(assignment: Uint8Array): Unit[] {
  if (assignment.length === 0) return [];
  const { message } = decodeVersionedOrNewer(ConsumerProtocolAssignment, assignment);
  return message.assignedPartitions.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}

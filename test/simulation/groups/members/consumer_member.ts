// A member of the consumer protocol (KIP-848), subscribed by names or by a regular expression.

import type { Uuid } from "@odradek/base";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import { rackOf } from "../../cluster/properties.ts";
import { oneOf } from "../../workload/chances.ts";
import { HEARTBEAT_MS, TOPICS, TRANSIENT_TOPIC } from "../plan.ts";
import { EpochMember, type HeartbeatFields, type HeartbeatResult } from "./epoch_member.ts";
import type { MemberOptions } from "./member.ts";
import { partitionsBy, type Unit } from "./units.ts";

const PATTERNS = ["in-.*", "in-[ab]", "in-(b|transient)", "in-t.+"];
/** Topics that do not exist, but exceed the work that an assignor may do in a heartbeat. */
const MANY_TOPICS = Array.from({ length: 6500 }, (_, i) => `x${i.toString(36)}`);

export class ConsumerMember extends EpochMember {
  override readonly protocol = "consumer";
  protected override readonly toleratedLosses = 1;
  readonly #rackId: string;
  #names: readonly string[] = [];
  #pattern = "";
  #hasNewSubscription = false;

  constructor(options: MemberOptions) {
    super(options);
    this.#rackId = rackOf(oneOf(this.random, this.model.nodes.ids));
    this.changeSubscription();
  }

  override changeSubscription(): void {
    const { model, random } = this;
    this.#hasNewSubscription = true;
    this.#pattern = random.below(4) === 0 ? oneOf(random, PATTERNS) : "";
    if (this.#pattern === "") {
      this.topics = this.someTopics();
      const isLarge = model.plan.hasLargeMembers && random.below(8) === 0;
      this.#names = isLarge ? [...this.topics, ...MANY_TOPICS] : this.topics;
    } else {
      model.coverage.count("patterns");
      this.topics = TOPICS.filter((topic) => new RegExp(`^${this.#pattern}$`).test(topic));
      this.#names = [];
    }
    this.log("subscribes", this.#pattern || this.topics.join(" "));
  }

  protected override async heartbeat(
    fields: HeartbeatFields,
  ): Promise<HeartbeatResult | undefined> {
    const { groupId, instanceId, rebalanceTimeoutMs } = this;
    const subscription = {
      subscribedTopicNames: [...this.#names],
      subscribedTopicRegex: this.#pattern,
    };
    const serverAssignor = groupId === "consumer" ? this.model.plan.assignor : null;
    const owned = fields.owned && partitionsBy(fields.owned, (unit) => unit.topicId as Uuid);
    const body = {
      ...{ groupId, memberId: this.id, memberEpoch: fields.epoch, instanceId },
      ...(fields.isFull && { rebalanceTimeoutMs, serverAssignor, rackId: this.#rackId }),
      ...((fields.isFull || this.#hasNewSubscription) && subscription),
      topicPartitions: owned?.map(([topicId, partitions]) => ({ topicId, partitions })) ?? null,
    };
    this.#hasNewSubscription = false;
    const api = ConsumerGroupHeartbeat;
    const reply = await this.send(api, { version: 1, body, errorOf: (one) => one.errorCode });
    if (reply === undefined) return undefined;
    const { errorMessage, memberEpoch: epoch, heartbeatIntervalMs, assignment } = reply.response;
    // The coordinator shortens the interval while it computes targets in the background.
    if (heartbeatIntervalMs > 0 && heartbeatIntervalMs < HEARTBEAT_MS) {
      this.model.coverage.count("background targets");
    }
    const units = assignment?.topicPartitions.flatMap(({ topicId, partitions }) =>
      this.#unitsOf(topicId, partitions),
    );
    return { api, reply, errorMessage, epoch, assignment: units };
  }

  #unitsOf(topicId: Uuid, partitions: readonly number[]): Unit[] {
    const { nodes } = this.model;
    const topic = TOPICS.find((name) => nodes.topic(name)?.id === topicId) ?? TRANSIENT_TOPIC;
    return partitions.map((partition) => ({ topic, topicId, partition }));
  }
}

// The assignment of a member of the consumer protocol: what the coordinator has sent, by topic id,
// and what the member owns, by topic name.

import type { TopicPartition, Uuid } from "@odradek/base";
import type { ClusterView } from "../../../cluster/view.ts";
import type { MemberSubscription } from "../member_protocol.ts";

/** Partitions of one topic, as heartbeats list them. */
export interface AssignedTopic {
  readonly topicId: Uuid;
  readonly partitions: readonly number[];
}

export class MemberAssignment {
  #target: readonly AssignedTopic[] = [];
  /** Includes every partition that the reader holds or is about to take. */
  #owned: readonly TopicPartition[] = [];
  #topicIds: ReadonlyMap<string, Uuid> = new Map();
  #isPending = false;

  /** Whether the reader has not got all of the coordinator's last assignment. */
  get isPending(): boolean {
    return this.#isPending;
  }

  /** The ids of the owned topics. A recreated topic keeps its old id until it is revoked. */
  get topicIds(): ReadonlyMap<string, Uuid> {
    return this.#topicIds;
  }

  /** The partitions to report. The coordinator may give any other to another member. */
  get owned(): AssignedTopic[] {
    return [...Map.groupBy(this.#owned, ({ topic }) => topic)].flatMap(([topic, some]) => {
      const topicId = this.#topicIds.get(topic);
      const partitions = [...new Set(some.map(({ partition }) => partition))];
      return topicId === undefined ? [] : [{ topicId, partitions }];
    });
  }

  /** Stores the assignment of a heartbeat response. */
  receive(target: readonly AssignedTopic[]): void {
    if (textOf(target) !== textOf(this.#target)) this.#isPending = true;
    this.#target = target;
  }

  /** Releases all partitions except these. */
  retain(owned: readonly TopicPartition[]): void {
    const topics = new Set(owned.map(({ topic }) => topic));
    this.#owned = owned;
    this.#topicIds = new Map([...this.#topicIds].filter(([topic]) => topics.has(topic)));
  }

  /** Whether the name of an assigned topic is unknown. */
  hasUnknownTopics(view: ClusterView, { topics }: MemberSubscription): boolean {
    const names = this.#names(view, topics);
    return this.#target.some(({ topicId }) => !names.has(topicId));
  }

  /**
   * Returns the assigned partitions of subscribed topics, which count as owned from now on. A topic
   * whose name is unknown stays pending.
   */
  claim(view: ClusterView, subscription: MemberSubscription): TopicPartition[] {
    const names = this.#names(view, subscription.topics);
    const subscribed = new Set(subscription.topics);
    const topicIds = new Map(this.#topicIds);
    const assigned = this.#target.flatMap(({ topicId, partitions }) => {
      const topic = names.get(topicId);
      // Kafka 4.0 keeps a topic assigned after an unsubscription, until its next target assignment.
      if (topic === undefined || !subscribed.has(topic)) return [];
      topicIds.set(topic, topicId);
      return partitions.map((partition) => ({ topic, partition }));
    });
    this.#isPending = this.hasUnknownTopics(view, subscription);
    this.#owned = [...this.#owned, ...assigned];
    this.#topicIds = topicIds;
    return assigned;
  }

  /** Owned topics do not depend on metadata, so a lagging broker cannot revoke them. */
  #names(view: ClusterView, topics: readonly string[]): Map<Uuid, string> {
    const names = new Map([...this.#topicIds].map(([topic, topicId]) => [topicId, topic]));
    for (const topic of topics) {
      const topicId = view.topics.get(topic)?.topicId;
      if (topicId !== undefined && !this.#topicIds.has(topic)) names.set(topicId, topic);
    }
    return names;
  }
}

function textOf(assignment: readonly AssignedTopic[]): string {
  const topics = assignment.map(({ topicId, partitions }) => `${topicId} ${partitions.toSorted()}`);
  return topics.sort().join(" ");
}

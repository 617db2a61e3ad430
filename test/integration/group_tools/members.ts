// Members of consumer and streams groups that send only the requests that a test tells them to.

import { type StreamsFields, streamsRequest } from "@odradek/broker/testing/groups/streams_bench";
import { type Cluster, type GroupOffset, unwrap } from "@odradek/client";
import { Coordinator } from "@odradek/client/cluster/coordinator";
import { commitOffsets } from "@odradek/client/groups/offsets";
import { throwIfRefused } from "@odradek/client/refused";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import { StreamsGroupHeartbeat } from "@odradek/protocol/messages/streams_group_heartbeat";

const LEAVE_EPOCH = -1;

abstract class Member {
  protected readonly coordinator: Coordinator;
  protected readonly memberId: string;
  protected epoch = 0;

  constructor(cluster: Cluster, groupId: string, memberId: string) {
    this.coordinator = new Coordinator(cluster, groupId);
    this.memberId = memberId;
  }

  abstract heartbeat(): Promise<void>;

  async commit(offsets: readonly GroupOffset[]): Promise<void> {
    const committer = { memberId: this.memberId, instanceId: null, generation: this.epoch };
    for (const [, one] of await commitOffsets(this.coordinator, offsets, committer)) unwrap(one);
  }

  leave(): Promise<void> {
    this.epoch = LEAVE_EPOCH;
    return this.heartbeat();
  }

  protected send(
    request: (ids: { groupId: string; memberId: string; memberEpoch: number }) => Promise<{
      readonly errorCode: number;
      readonly errorMessage: string | null;
      readonly memberEpoch: number;
    }>,
  ): Promise<void> {
    const { coordinator, memberId } = this;
    return coordinator.persist(async () => {
      const ids = { groupId: coordinator.key, memberId, memberEpoch: this.epoch };
      const { errorCode, errorMessage, memberEpoch } = await request(ids);
      throwIfRefused(errorCode, errorMessage);
      this.epoch = memberEpoch;
    });
  }
}

export class ConsumerMember extends Member {
  join(topic: string): Promise<void> {
    const fields = { rebalanceTimeoutMs: 300_000, subscribedTopicNames: [topic] };
    return this.send((ids) =>
      this.coordinator.ask(ConsumerGroupHeartbeat, { ...ids, ...fields, topicPartitions: [] }),
    );
  }

  override heartbeat(): Promise<void> {
    return this.send((ids) => this.coordinator.ask(ConsumerGroupHeartbeat, ids));
  }
}

export class StreamsMember extends Member {
  /** The first heartbeat joins the group, and needs the topology. */
  override heartbeat(fields: StreamsFields = {}): Promise<void> {
    return this.send((ids) =>
      this.coordinator.ask(StreamsGroupHeartbeat, streamsRequest({ ...ids, ...fields })),
    );
  }
}

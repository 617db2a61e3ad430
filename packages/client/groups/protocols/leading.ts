// The work of the member that leads a group: it assigns the partitions, and notices when topics get
// more of them.

import type { Connections } from "../../cluster/connections.ts";
import { BrokerRefused } from "../../refused.ts";
import type { Assignor, GroupMember } from "../assignors/assignor.ts";
import { decodeSubscription, encodeAssignment } from "../consumer_protocol.ts";
import type { EncodedAssignment, JoinedGroup } from "./embedded_protocol.ts";

export class Leading {
  readonly #cluster: Connections;
  /** The member's own. The group agrees on one that all members have. */
  readonly #assignors: readonly Assignor[];
  /** Partitions by topic at the last assignment; undefined: another member leads. */
  #counts: ReadonlyMap<string, number> | undefined;

  constructor(cluster: Connections, assignors: readonly Assignor[]) {
    this.#cluster = cluster;
    this.#assignors = assignors;
  }

  /** Another member leads now. */
  end(): void {
    this.#counts = undefined;
  }

  /** Throws BrokerRefused if the group has agreed on an assignor that this client does not have. */
  async assign({ members, protocolName }: JoinedGroup): Promise<EncodedAssignment[]> {
    const assignor = this.#assignors.find(({ name }) => name === protocolName);
    if (assignor === undefined) {
      throw new BrokerRefused("INCONSISTENT_GROUP_PROTOCOL", `Unknown assignor "${protocolName}"`);
    }
    const all = members.map(
      ({ memberId, groupInstanceId, metadata }): GroupMember => ({
        memberId,
        instanceId: groupInstanceId,
        subscription: decodeSubscription(metadata),
      }),
    );
    const topics = new Set(all.flatMap(({ subscription }) => subscription.topics));
    this.#counts = await this.#partitionCounts(topics);
    const assignment = assignor.assign(all, this.#counts);
    return all.map(({ memberId }) => ({
      memberId,
      assignment: encodeAssignment(assignment.get(memberId) ?? []),
    }));
  }

  /** Whether the number of partitions has changed since the assignment. Throws Fault "network". */
  async mustAssignAnew(): Promise<boolean> {
    const before = this.#counts;
    if (before === undefined) return false;
    const now = await this.#partitionCounts(before.keys());
    return [...before].some(([topic, count]) => now.get(topic) !== count);
  }

  /** The number of partitions by topic; 0 for a topic that does not exist. */
  async #partitionCounts(topics: Iterable<string>): Promise<Map<string, number>> {
    const counts = new Map<string, number>();
    for (const topic of topics) {
      try {
        counts.set(topic, (await this.#cluster.topic(topic)).partitions.length);
      } catch (error) {
        if (!(error instanceof BrokerRefused)) throw error;
        counts.set(topic, 0);
      }
    }
    return counts;
  }
}

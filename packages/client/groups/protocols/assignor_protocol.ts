// Members that share partitions by the assignors of this client, in the format of Kafka's clients.
//
// A member that prefers a cooperative assignor but also lists eager ones follows its group: it
// rebalances cooperatively after the group has chosen a cooperative assignor. While it keeps
// partitions it offers only cooperative assignors, because an eager one would give those partitions
// to other members immediately.

import type { TopicPartition } from "@odradek/base";
import type { Connections } from "../../cluster/connections.ts";
import type { Coordinator } from "../../cluster/coordinator.ts";
import { mayRetry } from "../../refused.ts";
import type { Assignor } from "../assignors/assignor.ts";
import { type LastAssignment, NOTHING_GIVEN } from "../assignors/user_data.ts";
import { decodeAssignment, encodeSubscription } from "../consumer_protocol.ts";
import type {
  EmbeddedProtocol,
  EncodedAssignment,
  JoinedGroup,
  OfferedAssignor,
} from "./embedded_protocol.ts";
import { Leading } from "./leading.ts";
import type { MemberSubscription } from "./member_protocol.ts";
import { hasUnassignedPartitions } from "./unassigned_partitions.ts";

export class AssignorProtocol implements EmbeddedProtocol {
  readonly #cluster: Connections;
  readonly #assignors: readonly Assignor[];
  readonly #leading: Leading;
  /** The last assignment, for sticky assignors, also after the member has lost it. */
  #given: LastAssignment = NOTHING_GIVEN;
  /** The assignor of the last generation; undefined before the first, and after a fallback. */
  #chosen: Assignor | undefined;
  #topics: readonly string[] = [];
  /** Set until a static member has checked the assignment that it got at its start. */
  #toCheck: Coordinator | undefined;

  /** `assignors` are in order of preference. `ofStatic` is the coordinator of a static member. */
  constructor(cluster: Connections, assignors: readonly Assignor[], ofStatic?: Coordinator) {
    this.#cluster = cluster;
    this.#toCheck = ofStatic;
    this.#assignors = assignors;
    this.#leading = new Leading(cluster, assignors);
  }

  get isCooperative(): boolean {
    if (this.#assignors.every(({ isCooperative }) => isCooperative)) return true;
    return this.#assignors[0]?.isCooperative === true && this.#chosen?.isCooperative === true;
  }

  offers({ topics, owned }: MemberSubscription, generation: number): OfferedAssignor[] {
    this.#topics = topics;
    const safe = this.#assignors.filter(({ isCooperative }) => isCooperative || owned.length === 0);
    return safe.map((assignor) => {
      const userData = assignor.userData?.(this.#given) ?? null;
      const metadata = encodeSubscription({ topics, owned, generation, userData });
      return { name: assignor.name, metadata };
    });
  }

  fallBackToEager({ owned }: MemberSubscription): boolean {
    this.#chosen = undefined;
    return owned.length > 0 && !this.isCooperative;
  }

  joined({ protocolName }: JoinedGroup): void {
    this.#chosen = this.#assignors.find(({ name }) => name === protocolName);
    this.#leading.end();
  }

  assign(group: JoinedGroup): Promise<EncodedAssignment[]> {
    return this.#leading.assign(group);
  }

  assigned(assignment: Uint8Array, generation: number): TopicPartition[] {
    const partitions = decodeAssignment(assignment);
    this.#given = { partitions, generation };
    return partitions;
  }

  async mustAssignAnew(): Promise<boolean> {
    return (await this.#leading.mustAssignAnew()) || (await this.#isIncomplete());
  }

  async #isIncomplete(): Promise<boolean> {
    const coordinator = this.#toCheck;
    this.#toCheck = undefined;
    if (coordinator === undefined || this.#chosen?.isCooperative !== true) return false;
    try {
      return await hasUnassignedPartitions(this.#cluster, coordinator, this.#topics);
    } catch (error) {
      // The next heartbeat repeats the check. If it cannot succeed, a rebalance is the safe choice.
      if (mayRetry(error)) this.#toCheck = coordinator;
      return this.#toCheck === undefined;
    }
  }
}

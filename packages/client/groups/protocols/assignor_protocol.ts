// Members that share partitions by the assignors of this client, in the format of Kafka's clients.
//
// A member that prefers a cooperative assignor but also lists eager ones follows its group: it
// rebalances cooperatively after the group has chosen a cooperative assignor. While it keeps
// partitions it offers only cooperative assignors, because an eager one would give those partitions
// to other members immediately.

import type { TopicPartition } from "@odradek/base";
import type { Connections } from "../../cluster/connections.ts";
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

export class AssignorProtocol implements EmbeddedProtocol {
  readonly #assignors: readonly Assignor[];
  readonly #leading: Leading;
  /** The last assignment, for sticky assignors, also after the member has lost it. */
  #given: LastAssignment = NOTHING_GIVEN;
  /** The assignor of the last generation; undefined before the first, and after a fallback. */
  #chosen: Assignor | undefined;

  /** `assignors`: by preference. */
  constructor(cluster: Connections, assignors: readonly Assignor[]) {
    this.#assignors = assignors;
    this.#leading = new Leading(cluster, assignors);
  }

  get isCooperative(): boolean {
    if (this.#assignors.every(({ isCooperative }) => isCooperative)) return true;
    return this.#assignors[0]?.isCooperative === true && this.#chosen?.isCooperative === true;
  }

  offers({ topics, owned }: MemberSubscription, generation: number): OfferedAssignor[] {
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

  mustAssignAnew(): Promise<boolean> {
    return this.#leading.mustAssignAnew();
  }
}

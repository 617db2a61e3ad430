// Lets a program's partition assigners take the place of the client's own in a group.

import { reason, type TopicPartition } from "@odradek/base";
import {
  BrokerRefused,
  type Connections,
  type EmbeddedProtocol,
  type EncodedAssignment,
  type JoinedGroup,
  type MemberSubscription,
  type OfferedAssignor,
} from "@odradek/client/internal";
import { asBuffer } from "@odradek/protocol/records/libraries";
import { KafkaJSNonRetriableError } from "../errors/errors.ts";
import type { Assigner, Assignment } from "../types/assigners.ts";
import { AssignerProtocol } from "./assigner_protocol.ts";

export interface AssignerAgreementOptions {
  readonly cluster: Connections;
  /** By preference. */
  readonly assigners: readonly Assigner[];
  /** Those that the member has subscribed to. */
  readonly topics: readonly string[];
}

const PATIENCE_MS = 1000;

export class AssignerAgreement implements EmbeddedProtocol {
  readonly isCooperative = false;
  readonly #options: AssignerAgreementOptions;
  #group: JoinedGroup | undefined;
  #assignment: Assignment = {};
  /** Partitions by topic at the last assignment; undefined: another member leads. */
  #counts: ReadonlyMap<string, number> | undefined;

  constructor(options: AssignerAgreementOptions) {
    this.#options = options;
  }

  /** The last generation; undefined: the member has not joined yet. */
  get group(): JoinedGroup | undefined {
    return this.#group;
  }

  /** All that the leader has assigned to the member, also what it has not subscribed to. */
  get assignment(): Assignment {
    return this.#assignment;
  }

  offers({ topics }: MemberSubscription): OfferedAssignor[] {
    return this.#options.assigners.map((assigner) => assigner.protocol({ topics: [...topics] }));
  }

  joined(group: JoinedGroup): void {
    this.#group = group;
    this.#counts = undefined;
  }

  async assign({ members, protocolName }: JoinedGroup): Promise<EncodedAssignment[]> {
    const { cluster, assigners, topics } = this.#options;
    const assigner = assigners.find(({ name }) => name === protocolName);
    if (assigner === undefined) {
      const what = `Unsupported partition assigner "${protocolName}"`;
      const why = "the assigner wasn't found in the assigners list";
      throw new KafkaJSNonRetriableError(`${what}, ${why}`);
    }
    // Another member may have asked for the rebalance because it knows of more partitions.
    cluster.invalidate();
    this.#counts = await this.#partitionCounts(PATIENCE_MS);
    const shares = await assigner.assign({
      members: members.map(({ memberId, metadata }) => ({
        memberId,
        memberMetadata: asBuffer(metadata),
      })),
      topics: [...topics],
    });
    return shares.map(({ memberId, memberAssignment }) => ({
      memberId,
      assignment: memberAssignment,
    }));
  }

  assigned(bytes: Uint8Array): TopicPartition[] {
    this.#assignment = decoded(bytes);
    return Object.entries(this.#assignment).flatMap(([topic, partitions]) =>
      partitions.map((partition) => ({ topic, partition })),
    );
  }

  async mustAssignAnew(): Promise<boolean> {
    const before = this.#counts;
    if (before === undefined) return false;
    const now = await this.#partitionCounts();
    return [...before].some(([topic, count]) => now.get(topic) !== count);
  }

  /**
   * By topic; 0: it does not exist, or the client may not see it. `patienceMs`: for brokers that
   * have not heard of a new topic yet. Throws Fault "network".
   */
  async #partitionCounts(patienceMs = 0): Promise<Map<string, number>> {
    const { cluster, topics } = this.#options;
    const countOf = async (name: string): Promise<[string, number]> => {
      try {
        const found = await cluster.persist(() => cluster.topic(name), { timeoutMs: patienceMs });
        return [name, found.partitions.length];
      } catch (error) {
        if (!(error instanceof BrokerRefused)) throw error;
        return [name, 0];
      }
    };
    return new Map(await Promise.all(topics.map(countOf)));
  }
}

function decoded(bytes: Uint8Array): Assignment {
  try {
    return AssignerProtocol.MemberAssignment.decode(asBuffer(bytes))?.assignment ?? {};
  } catch (error) {
    const what = `Cannot read the assignment from the group leader: ${reason(error)}`;
    throw new KafkaJSNonRetriableError(what, { cause: error });
  }
}

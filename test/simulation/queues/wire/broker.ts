// One broker process, as the observers of its connections see it.

import { topicNamed } from "@odradek/metadata";
import { idOf } from "../../cluster/properties.ts";
import type { Model, Node, Step } from "../model.ts";
import { STATE_TOPIC, TOPIC } from "../plan.ts";

/** What the connections of one member to one broker have in common. */
export interface MemberSessions {
  /** The partitions that any of its sessions has listed. */
  readonly partitions: Set<number>;
  /** The number of requests received, and of those that have no response. */
  requests: number;
  pending: number;
  /** The value of `requests` at the latest request that certainly replaced all earlier sessions. */
  replacedAt: number;
}

export class Broker {
  readonly name: string;
  readonly #model: Model;
  readonly #node: Node;
  readonly #members = new Map<string, MemberSessions>();
  /** By partition. A partition that is moving between reactors keeps its last entry. */
  readonly #leaderEpochs = new Map<number, number>();

  constructor(model: Model, process: string) {
    this.name = process;
    this.#model = model;
    this.#node = model.nodes.machines.find(({ name }) => process.startsWith(`${name}.`)) as Node;
  }

  get isAlive(): boolean {
    const { name, starts, hasProcess } = this.#node;
    return hasProcess && this.name === `${name}.${starts}`;
  }

  get isStopping(): boolean {
    return this.#node.running !== undefined && this.#node.program === undefined;
  }

  /** Whether its metadata names a share coordinator that the newest metadata has replaced. */
  get hasDeposedCoordinator(): boolean {
    const image = this.#node.running?.controller.image;
    const leader = image && topicNamed(image, STATE_TOPIC)?.partitions[0]?.leader;
    return leader !== undefined && leader !== this.#model.leaderOf(STATE_TOPIC, 0);
  }

  reached(step: Step): void {
    if (this.isAlive) this.#model.onStep?.(step, this.#node);
  }

  sessionsOf(memberId: string): MemberSessions {
    const initial = { partitions: new Set<number>(), requests: 0, pending: 0, replacedAt: 0 };
    const sessions = this.#members.get(memberId) ?? initial;
    this.#members.set(memberId, sessions);
    return sessions;
  }

  /**
   * For each partition, a name for this process's leadership of it. Undefined unless both the
   * process and the newest metadata have it as the leader, in the same epoch.
   */
  leaderships(): (string | undefined)[] {
    for (const { topic, partition, leaderEpoch } of this.#node.running?.partitions() ?? []) {
      if (topic === TOPIC) this.#leaderEpochs.set(partition, leaderEpoch);
    }
    const images = this.#model.nodes.topic(TOPIC)?.partitions ?? [];
    return images.map(({ partition, leader, leaderEpoch }) =>
      leader === idOf(this.#node.name) && leaderEpoch === this.#leaderEpochs.get(partition)
        ? `${this.name}/${leaderEpoch}`
        : undefined,
    );
  }
}

// The topics of one broker that a run makes, and takes away again.

import type { Uuid } from "@odradek/base";
import { Admin, type Cluster, connect, OFFSET_TIMES, unwrap } from "@odradek/client";
import type { Subject } from "./subjects.ts";

export interface Topic {
  readonly name: string;
  readonly id: Uuid;
  readonly partitions: number;
}

/** Of this process: a broker that stays has those of older runs. */
let count = 0;

export class Topics {
  readonly #nodes: number;
  readonly #cluster: Cluster;
  readonly #admin: Admin;
  readonly #names: string[] = [];

  constructor({ addresses }: Subject) {
    const servers = addresses.map(({ host, port }) => `${host}:${port}`).join(",");
    this.#nodes = addresses.length;
    this.#cluster = connect(servers, { requestTimeoutMs: 60_000 });
    this.#admin = new Admin(this.#cluster);
  }

  /** Every partition has a leader that answers: the nodes of a cluster lead them in turn. */
  async create(partitions: number): Promise<Topic> {
    const name = `bench-${process.pid}-${count++}`;
    const draft = this.#nodes === 1
      ? { name, partitions, replicationFactor: 1 }
      : { name, replicas: Array.from({ length: partitions }, (_, i) => this.#replicas(i)) };
    const { topicId: id } = unwrap((await this.#admin.createTopics([draft])).get(draft));
    this.#names.push(name);
    const queries = Array.from(
      { length: partitions },
      (_, partition) => ({ topic: name, partition, timestamp: OFFSET_TIMES.latest }),
    );
    for (const outcome of (await this.#admin.listOffsets(queries)).values()) unwrap(outcome);
    return { name, id, partitions };
  }

  /** Ids of all nodes, which are 1 and so on, the leader first. */
  #replicas(partition: number): number[] {
    return Array.from({ length: this.#nodes }, (_, i) => (partition + i) % this.#nodes + 1);
  }

  async delete({ name }: Topic): Promise<void> {
    this.#names.splice(this.#names.indexOf(name), 1);
    unwrap((await this.#admin.deleteTopics([name])).get(name));
  }

  /** What is left. */
  async close(): Promise<void> {
    if (this.#names.length > 0) await this.#admin.deleteTopics(this.#names);
    await this.#cluster[Symbol.asyncDispose]();
  }
}

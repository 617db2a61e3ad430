// A share group of worker processes, and the deliveries that they report.
//
// A worker takes the arguments of `../groups/members.ts`. After its group and name it prints
// `received PARTITION:OFFSET DELIVERY_COUNT` for each delivery, and `failed …` for each
// acknowledgement that the broker rejects. A record's value is a `Task`.

import { Admin, type Cluster, Producer, unwrap } from "@odradek/client";
import { DescribeShareGroupOffsets } from "@odradek/protocol/messages/describe_share_group_offsets";
import { ShareGroupDescribe } from "@odradek/protocol/messages/share_group_describe";
import { pause } from "../../harness/wait.ts";
import type { Journal } from "../groups/journal.ts";
import type { Member, StartMember } from "../groups/members.ts";

/**
 * `work MS`: accept after that time, and renew the lock meanwhile. `release N`, `hang N`: release
 * or never finish the first N deliveries, and accept the next. `reject 0`: reject.
 */
export type Task = `${"work" | "release" | "hang" | "reject"} ${number}`;

export interface Delivery {
  readonly worker: string;
  readonly count: number;
}

export interface WorkersContext {
  readonly cluster: Cluster;
  readonly bootstrap: string;
  readonly journal: Journal;
  readonly startMember: StartMember;
}

export const GROUP = "workers";
export const TOPIC = "tasks";
export const PARTITIONS = 2;

const POLL_MS = 100;
const WAIT_MS_MAX = 120_000;

export class Workers implements AsyncDisposable {
  readonly #context: WorkersContext;
  readonly #producer: Producer;
  readonly #running = new Map<string, Member>();
  /** By `PARTITION:OFFSET`. */
  readonly #deliveries = new Map<string, Delivery[]>();
  readonly #failures: string[] = [];
  #written = 0;

  constructor(context: WorkersContext) {
    this.#context = context;
    this.#producer = new Producer(context.cluster);
    context.journal.listen(GROUP, (line) => {
      const [worker = "", event, id = "", count] = line.split(" ");
      if (event !== "received") this.#failures.push(line);
      else this.#deliveries.set(id, [...this.deliveriesOf(id), { worker, count: Number(count) }]);
    });
  }

  get names(): string[] {
    return [...this.#running.keys()];
  }

  start(name: string): void {
    const { bootstrap, startMember } = this.#context;
    const member = startMember({ bootstrap, group: GROUP, name, topic: TOPIC });
    this.#running.set(name, member);
    void member.exited.then((log) => {
      if (this.#running.has(name)) this.#failures.push(`${name} exited: ${log}`);
    });
  }

  /** Resolves with the worker's error output, unless it has exited cleanly. */
  async stop(name: string, how: "close" | "kill"): Promise<string | undefined> {
    const member = this.#running.get(name);
    this.#running.delete(name);
    member?.[how]();
    return await member?.exited;
  }

  /** Writes to the partitions in turn, and returns the `PARTITION:OFFSET` of each record. */
  async write(tasks: readonly Task[]): Promise<string[]> {
    const writes = tasks.map(async (value) => {
      const partition = this.#written++ % PARTITIONS;
      const { offset } = await this.#producer.send({ topic: TOPIC, partition, value });
      return `${partition}:${offset}`;
    });
    return await Promise.all(writes);
  }

  deliveriesOf(id: string): readonly Delivery[] {
    return this.#deliveries.get(id) ?? [];
  }

  async configure(set: Readonly<Record<string, string>>): Promise<void> {
    const change = { type: "group", name: GROUP, set } as const;
    unwrap((await new Admin(this.#context.cluster).alterConfigs([change])).get(change));
  }

  /** Resolves when the broker has stored that every record is acknowledged or archived. */
  async drained(): Promise<void> {
    const request = { groups: [{ groupId: GROUP, topics: null }] };
    await this.until("a lag of 0", async () => {
      const { groups } = await this.#context.cluster.ask("any", DescribeShareGroupOffsets, request);
      const partitions = groups[0]?.topics[0]?.partitions ?? [];
      return partitions.filter(({ lag }) => lag === 0n).length === PARTITIONS;
    });
  }

  /** Resolves when the group has exactly the running workers, each with partitions. */
  async stable(): Promise<void> {
    const request = { groupIds: [GROUP], includeAuthorizedOperations: false };
    await this.until(`the members [${this.names}]`, async () => {
      const { groups } = await this.#context.cluster.ask("any", ShareGroupDescribe, request);
      const members = groups[0]?.members ?? [];
      const isAssigned = members.every(({ assignment }) => assignment.topicPartitions.length > 0);
      return isAssigned && `${members.map((one) => one.clientId).sort()}` === `${this.names}`;
    });
  }

  /** Throws as soon as a worker has exited or an acknowledgement has failed. */
  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const deadline = performance.now() + WAIT_MS_MAX;
    for (;;) {
      const isMet = await holds();
      this.#context.journal.read();
      if (this.#failures.length > 0) throw new Error(this.#failures.join("\n"));
      if (isMet) return;
      if (performance.now() > deadline) throw new Error(`Timed out waiting for ${what}`);
      await pause(POLL_MS);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.names.map((name) => this.stop(name, "kill")));
    await this.#producer.close();
  }
}

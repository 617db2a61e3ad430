// A member that runs the client's share consumer. It checks that the client accepts only records
// whose handler has returned, and that `run` survives every fault.

import type { Clock, Random, Socket } from "@odradek/base";
import { type Cluster, type ConsumerRecord, Rejected, topic as rawTopic } from "@odradek/client";
import { ShareConsumer } from "@odradek/client/queue/share_consumer";
import { oneOf } from "../../workload/chances.ts";
import { clusterOf } from "../clients.ts";
import { TOPIC } from "../plan.ts";
import { type Member, type MemberOptions, processingOf, topicsOf } from "./member.ts";

const decoder = new TextDecoder();

export class ClientMember implements Member {
  readonly name: string;
  readonly #options: MemberOptions;
  readonly #random: Random;
  readonly #clock: Clock;
  readonly #kafka: Cluster;
  readonly #stopping = new AbortController();
  /** The records whose handler has returned, as "partition offset". */
  readonly #handled = new Set<string>();
  #isAlive = true;

  constructor(options: MemberOptions) {
    const { model, name } = options;
    const { clock, network } = model.world;
    const transport = network.transport(name);
    this.name = name;
    this.#options = options;
    this.#random = model.world.chance();
    this.#clock = {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      soon: (task) => void this.#clock.schedule(0, task),
      schedule: (ms, task) => clock.schedule(ms, () => this.#isAlive && task()),
    };
    this.#kafka = clusterOf(model, name, {
      clock: this.#clock,
      transport: { connect: async (...args) => await this.#own(await transport.connect(...args)) },
    });
  }

  async run(): Promise<void> {
    const { model, group } = this.#options;
    const topics = topicsOf(model).map((name) => rawTopic(name));
    await new ShareConsumer(this.#kafka, group.id).run(topics, (record) => this.#handle(record), {
      concurrency: oneOf(this.#random, [4, 16, 64]),
      signal: this.#stopping.signal,
    });
    await this.#kafka.close();
  }

  leave(): void {
    this.#stopping.abort();
  }

  kill(): void {
    this.#isAlive = false;
    this.#options.model.world.network.drop(this.name);
  }

  accepting(partition: number, offsets: readonly number[]): void {
    const unhandled = offsets.find((offset) => !this.#handled.has(`${partition} ${offset}`));
    this.#options.model.world.expect(
      unhandled === undefined,
      "handlers",
      () => `${this.name} accepted ${TOPIC}-${partition} ${unhandled} before a handler returned`,
    );
  }

  async #handle({ topic, partition, offset, value }: ConsumerRecord<string>): Promise<void> {
    const text = decoder.decode(value ?? undefined);
    const { result, durationMs } = processingOf(this.#options, this.#random, text);
    this.#options.model.coverage.count("handler calls");
    await new Promise<void>((resolve) => this.#clock.schedule(durationMs, resolve));
    if (result === "release") throw new Error("The handler has failed");
    if (result === "reject") throw new Rejected("The record is invalid");
    if (topic === TOPIC) this.#handled.add(`${partition} ${offset}`);
  }

  #own(socket: Socket): Socket | Promise<never> {
    if (this.#isAlive) return socket;
    socket.destroy();
    return new Promise<never>(() => undefined);
  }
}

// A real node in simulated time, for scripted tests of members that use the consumer protocol.

import { sleep } from "@odradek/base";
import {
  Cluster,
  type DescribedGroup,
  type GroupConsumerOptions,
  text,
  topic,
  unwrap,
  type Warning,
} from "@odradek/client";
import type { AnyApi } from "@odradek/protocol/schema/mod";
import { World } from "../../world/world.ts";
import { type BrokerOptions, Brokers } from "../brokers.ts";
import { FaultySocket, type RequestFault } from "../faulty_socket.ts";
import { GROUP } from "../plan.ts";

export const LETTERS = topic("letters", { value: text });
export const SESSION_TIMEOUT_MS = 6000;
const WAIT_MS_MAX = 120_000;

/** One application. Its host name is also its client id. */
export class Client {
  readonly kafka: Cluster;
  readonly warnings: Warning[] = [];
  /** Rebalance events, such as "assigned 0,1". */
  readonly events: string[] = [];
  readonly #faults = new Map<number, RequestFault>();

  constructor({ world, brokers }: Scenario, name: string) {
    const { clock } = world;
    const network = world.network.transport(name);
    const faultOf = (key: number): RequestFault => this.#faults.get(key) ?? 0;
    this.kafka = new Cluster({
      bootstrap: brokers.addresses,
      transport: {
        connect: async (...args) =>
          new FaultySocket(await network.connect(...args), { clock, faultOf }),
      },
      clock,
      random: world.chance(),
      clientId: name,
      metadataAgeMsMax: 10_000,
      onWarning: (warning) => void this.warnings.push(warning),
    });
  }

  /** The options of a consumer or processor that records its rebalances in `events`. */
  get options(): Pick<GroupConsumerOptions, "groupProtocol" | "onRebalance" | "maxWaitMs"> {
    return {
      groupProtocol: "consumer",
      maxWaitMs: 2000,
      onRebalance: ({ type, partitions }) =>
        void this.events.push(`${type} ${partitions.map(({ partition }) => partition).sort()}`),
    };
  }

  /** Applies a fault to all requests of an API, until the returned function is called. */
  intercept({ key }: AnyApi, fault: RequestFault): () => void {
    this.#faults.set(key, fault);
    return () => void this.#faults.delete(key);
  }
}

export class Scenario {
  readonly world = new World(1);
  readonly brokers: Brokers;
  readonly operator: Cluster;

  private constructor(config: BrokerOptions["config"], nodes: BrokerOptions["nodes"]) {
    const options = { nodes, sessionTimeoutMs: SESSION_TIMEOUT_MS, config };
    this.brokers = new Brokers(this.world, options);
    this.operator = this.client("operator").kafka;
  }

  /** Runs a script against a new node, on which `LETTERS` has two partitions. */
  static async run(
    script: (scenario: Scenario) => Promise<void>,
    config?: BrokerOptions["config"],
    nodes: BrokerOptions["nodes"] = 1,
  ): Promise<void> {
    const scenario = new Scenario(config, nodes);
    const { world, brokers } = scenario;
    const run = async (): Promise<void> => {
      for (const machine of brokers.machines) machine.powerOn();
      await scenario.until(() => brokers.areServing);
      await scenario.create(LETTERS.name);
      await script(scenario);
    };
    await world.clock.runFor(run(), 5 * WAIT_MS_MAX);
    if (world.violation !== undefined) throw world.violation;
  }

  get nowMs(): number {
    return this.world.clock.monotonic();
  }

  client(name: string): Client {
    return new Client(this, name);
  }

  /** Starts a client whose consumer appends the values of `LETTERS` to `values`. */
  member(name: string, options: Partial<GroupConsumerOptions> = {}) {
    const client = this.client(name);
    const consumer = client.kafka.consumer(GROUP, { ...client.options, ...options });
    const values: unknown[] = [];
    const running = consumer.run(LETTERS, ({ value }) => values.push(value));
    return Object.assign(client, { consumer, values, running });
  }

  async create(name: string): Promise<void> {
    const outcomes = await this.operator.admin.createTopics([{ name, partitions: 2 }]);
    for (const outcome of outcomes.values()) unwrap(outcome);
  }

  /** Writes one record per character. */
  async write(values: string, partition = 0, name: string = LETTERS.name): Promise<void> {
    await using producer = this.operator.producer();
    const records = [...values].map((value) => ({ partition, value }));
    await producer.sendAll(topic(name, { value: text }), records);
  }

  async group(): Promise<DescribedGroup> {
    return unwrap((await this.operator.admin.describeGroups([GROUP])).get(GROUP));
  }

  async committed(name: string = LETTERS.name): Promise<number | undefined> {
    const offsets = await this.operator.admin.listGroupOffsets(GROUP);
    return offsets.find(({ topic, partition }) => topic === name && partition === 0)?.offset;
  }

  /** Drops all packets of these hosts, and of no others. */
  isolate(...names: string[]): void {
    this.world.network.sever((...ends) => ends.some((end) => names.includes(end)));
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.world.clock, ms);
  }

  /** Returns the simulated ms that passed until the condition held. */
  async until(holds: () => boolean | Promise<boolean>): Promise<number> {
    const startMs = this.nowMs;
    while (!(await holds())) {
      if (this.nowMs - startMs > WAIT_MS_MAX) throw new Error(`Timed out: ${holds}`);
      await this.sleep(100);
    }
    return this.nowMs - startMs;
  }
}

/** The error with which a promise rejects; undefined if it resolves. */
export function failureOf(promise: Promise<unknown>): Promise<Error | undefined> {
  return promise.then(
    () => undefined,
    (error: Error) => error,
  );
}

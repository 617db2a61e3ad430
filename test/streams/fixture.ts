// Instances of a counting application on a real node in simulated time.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type CommittedOffset,
  type ConsumerRecord,
  json,
  type TypedRecord,
  text,
  topic,
} from "@odradek/client";
import {
  repartition,
  type StreamHandler,
  type StreamsOptions,
  type StreamsRunOptions,
  store,
  type StreamTopology,
  type TopologyOptions,
  topology,
} from "@odradek/streams";
import { LETTERS, Scenario } from "../simulation/client/consumer_protocol/scenario.ts";
import { InstanceProcess } from "../simulation/streams/instance_process.ts";
import { asCopied } from "../simulation/streams/pipeline.ts";

export const INPUT = LETTERS;
export const OUTPUT = topic("output", { value: text });
export const COUNT = store("count", { value: json<number>() });
export const CHANGELOG = "app-count-changelog";
/** Keys of partitions 0 and 1. */
export const [A, D] = ["a", "d"];

type CountHandler = StreamHandler<ConsumerRecord<string, string>, { count: typeof COUNT }>;

const count: CountHandler = ({ key, value }, { state, send }) => {
  if (value === null) return state.count.delete();
  state.count.set((state.count.get() ?? 0) + 1);
  send(OUTPUT, { key, value: `${key}${state.count.get()}` });
};

export function counting(options?: TopologyOptions): StreamTopology {
  return topology("app", options).on(INPUT, { count: COUNT }, count);
}

export const COUNTING: StreamTopology = counting();

/** Like `counting`, with a repartition before the store. */
export function rerouted(options?: TopologyOptions, handler = count): StreamTopology {
  const again = repartition("again", { value: text });
  return topology("app", options)
    .on(INPUT, {}, (record, { send }) => send(again, record))
    .on(again, { count: COUNT }, handler);
}

export interface StartOptions extends StreamsOptions {
  readonly topology?: StreamTopology;
  readonly run?: StreamsRunOptions;
}

export class StreamsFixture {
  readonly scenario: Scenario;
  readonly stateDirectory: string;
  readonly #processes: InstanceProcess[] = [];

  private constructor(scenario: Scenario, folder: string) {
    this.scenario = scenario;
    this.stateDirectory = join(folder, "state");
  }

  static run(
    script: (fixture: StreamsFixture) => Promise<void>,
    config?: Record<string, string | number>,
  ): Promise<void> {
    const folder = mkdtempSync(join(tmpdir(), "odradek-streams-"));
    const run = async (scenario: Scenario): Promise<void> => {
      const fixture = new StreamsFixture(scenario, folder);
      await scenario.create(OUTPUT.name);
      await script(fixture);
      await Promise.all(fixture.#processes.map(({ kafka }) => kafka.close()));
    };
    return Scenario.run(run, config).finally(() => rmSync(folder, { recursive: true }));
  }

  get admin(): Scenario["operator"]["admin"] {
    return this.scenario.operator.admin;
  }

  start({ topology = COUNTING, run = {}, ...given }: StartOptions = {}): InstanceProcess {
    const { world, brokers } = this.scenario;
    const name = `instance-${this.#processes.length}`;
    const options = {
      sessionTimeoutMs: 3000,
      transactionTimeoutMs: 4000,
      endpoint: name,
      ...given,
    };
    const process = new InstanceProcess({ world, brokers, name, topology, options, run });
    this.#processes.push(process);
    return process;
  }

  /** Starts an instance, and waits until it runs a task. */
  async running(options?: StartOptions): Promise<InstanceProcess> {
    const process = this.start(options);
    const { instance } = process;
    await this.scenario.until(async () => {
      if (instance.health === "ended") throw await process.ended;
      return (
        instance.health === "reading" &&
        instance.tasks.some(({ state, lag }) => state === "running" && lag === 0)
      );
    });
    return process;
  }

  /** A string stands for a record with that key. */
  async write(
    records: Iterable<string | TypedRecord<string, string>>,
    to: string = INPUT.name,
  ): Promise<void> {
    await using producer = this.scenario.operator.producer();
    const all = Array.from(records, (one) =>
      typeof one === "string" ? { key: one, value: "" } : one,
    );
    await producer.sendAll({ ...INPUT, name: to }, all);
  }

  /** The sorted, committed values, once there are at least `count`. */
  async output(count: number, from: string = OUTPUT.name): Promise<string[]> {
    const options = { until: "end", isolationLevel: "read_committed" } as const;
    let values: string[] = [];
    await this.scenario.until(async () => {
      await this.scenario.sleep(400);
      const batches = await Array.fromAsync(
        this.scenario.operator.read({ ...OUTPUT, name: from }, options),
      );
      values = batches.flatMap((batch) => Array.from(batch, ({ value }) => `${value}`));
      return values.length >= count;
    });
    return values.sort();
  }

  /** Writes offsets as a restore or mirror from another cluster does. */
  async copy(offsets: CommittedOffset[], edit = (metadata: string) => metadata): Promise<void> {
    const copies = offsets.map((one) => ({ ...one, metadata: edit(asCopied(one).metadata) }));
    await this.admin.alterGroupOffsets("app", copies);
  }

  /** Counts these keys with an instance that then shuts down. */
  async prepare(keys: Iterable<string>, options?: StartOptions): Promise<void> {
    await this.write(keys);
    await (await this.running(options)).kafka.close();
  }
}

/** The counts of an instance, after it has had the time to process its input. */
export async function countsOf(
  { scenario }: StreamsFixture,
  { instance }: InstanceProcess,
): Promise<Record<string, number>> {
  await scenario.sleep(3000);
  return Object.fromEntries(
    await Array.fromAsync(instance.scan(COUNT), ({ key, value }) => [key, value]),
  );
}

export function metricOf({ kafka }: InstanceProcess, name: string): number | undefined {
  const metric = kafka.metrics().find((one) => one.name === `odradek_streams_${name}`);
  return metric?.values.reduce((sum, { value }) => sum + value, 0);
}

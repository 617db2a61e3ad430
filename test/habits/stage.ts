// A real node in simulated time, with a topic of numbered records and its readers.

import { type Cluster, text, topic, unwrap } from "@odradek/client";
import { Scenario } from "../simulation/client/consumer_protocol/scenario.ts";
import { Application } from "./application.ts";

export const INPUT = topic("input", { value: text });
export const GROUP = "readers";

const CONFIG = {
  "share.coordinator.state.topic.num.partitions": 1,
  "share.coordinator.state.topic.replication.factor": 1,
  "share.coordinator.state.topic.min.isr": 1,
};

export async function createInput({ admin }: Cluster): Promise<void> {
  await admin.createTopics([{ name: INPUT.name }]);
  const set = { "share.auto.offset.reset": "earliest" };
  const change = { type: "group", name: GROUP, set } as const;
  unwrap((await admin.alterConfigs([change])).get(change));
}

export class Stage {
  readonly scenario: Scenario;
  /** The values that a handler has completed, with repetitions. */
  readonly done: number[] = [];
  readonly applications: Application[] = [];
  #writtenCount = 0;

  private constructor(scenario: Scenario) {
    this.scenario = scenario;
  }

  static run(
    script: (stage: Stage) => Promise<void>,
    nodes: 1 | 3 = 1,
    config: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    return Scenario.run(
      async (scenario) => {
        await createInput(scenario.operator);
        await script(new Stage(scenario));
      },
      { ...CONFIG, ...config },
      nodes,
    );
  }

  /** The values that are written but not completed. */
  get missing(): number[] {
    const done = new Set(this.done);
    return Array.from({ length: this.#writtenCount }, (_, i) => i).filter((i) => !done.has(i));
  }

  /** Each record's key and value are its offset. */
  async write(count: number): Promise<void> {
    await using producer = this.scenario.operator.producer();
    const values = Array.from({ length: count }, () => `${this.#writtenCount++}`);
    await producer.sendAll(
      INPUT,
      values.map((value) => ({ key: value, value })),
    );
  }

  async values(name: string): Promise<(string | null)[]> {
    const batches = this.scenario.operator.read(topic(name, { value: text }), { until: "end" });
    return (await Array.fromAsync(batches)).flatMap((batch) => Array.from(batch, (r) => r.value));
  }

  launch(): Application {
    const application = new Application(this.scenario, `app-${this.applications.length}`);
    this.applications.push(application);
    return application;
  }

  async untilDone(exceptCount = 0): Promise<void> {
    await this.scenario
      .until(() => this.missing.length <= exceptCount)
      .catch(() => {
        throw new Error(`These records were never completed: ${this.missing}`);
      });
  }
}

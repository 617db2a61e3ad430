// Faults of brokers alone drop no job of a queue with the default limit of five deliveries.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GROUP, INPUT, Stage } from "./stage.ts";

const test = suite("habits/queue_broker_faults");

type Machine = Stage["scenario"]["brokers"]["machines"][number];

interface BrokerFault {
  readonly nodes: 1 | 3;
  readonly minIsr?: number;
  readonly lockMs?: number;
  /** The long job must not even be interrupted. */
  readonly keepsLocks?: true;
  readonly inject: (stage: Stage, leader: Machine, other: Machine) => Promise<void>;
}

/** Longer than a lock and than a request's timeout. */
const OUTAGE_MS = 50_000;

async function kill({ scenario }: Stage, machine: Machine, downMs: number) {
  machine.crash("kill");
  await scenario.sleep(downMs);
  machine.powerOn();
}

async function restart({ scenario }: Stage, machine: Machine) {
  machine.stop();
  await scenario.until(() => !machine.hasProcess);
  machine.powerOn();
}

async function pause({ scenario }: Stage, machine: Machine) {
  machine.pause();
  await scenario.sleep(OUTAGE_MS);
  machine.goOn();
}

/** A paused machine of the simulation still responds to what reaches it. */
async function silence(stage: Stage, machine: Machine) {
  const { network } = stage.scenario.world;
  const isOwn = (owner: string) => owner.split(".")[0] === machine.name;
  network.sever((from, to) => isOwn(from) !== isOwn(to));
  await pause(stage, machine);
  network.sever(() => false);
}

const FAULTS: Record<string, BrokerFault> = {
  "kills of the leader": { nodes: 3, inject: (stage, leader) => kill(stage, leader, 5000) },
  "restarts of the leader": { nodes: 3, keepsLocks: true, inject: restart },
  "restarts of the only node": { nodes: 1, inject: restart },
  "pauses of the only node": { nodes: 1, inject: pause },
  "kills that leave the share state unavailable": {
    nodes: 3,
    minIsr: 3,
    keepsLocks: true,
    inject: (stage, _, other) => kill(stage, other, OUTAGE_MS),
  },
  "kills that delay a write for longer than a lock": {
    nodes: 3,
    minIsr: 3,
    lockMs: 15_000,
    keepsLocks: true,
    inject: (stage, _, other) => kill(stage, other, OUTAGE_MS),
  },
};

/** Job 0 runs until all faults are over, and short jobs are acknowledged beside it. */
async function run(stage: Stage, { inject, keepsLocks }: BrokerFault) {
  const { scenario } = stage;
  const { machines } = scenario.brokers;
  for (const machine of machines) machine.unsupervise();
  await stage.write(400);
  const apps = [stage.launch(), stage.launch()] as const;
  let [isOver, highestCount, starts] = [false, 0, 0];
  for (const app of apps)
    void app.kafka.queue(GROUP).run(
      INPUT,
      async ({ offset }, { signal, deliveryCount }) => {
        highestCount = Math.max(highestCount, deliveryCount);
        if (offset === 0) starts++;
        do await app.sleep(isOver ? 1 : 3000);
        while (offset === 0 && !isOver && !signal.aborted);
        signal.throwIfAborted();
        stage.done.push(offset);
      },
      { concurrency: 3, timeoutMs: 3_600_000 },
    );
  for (let round = 0; round < 6; round++) {
    await scenario.sleep(10_000);
    const id = apps[0].kafka.view.topics.get(INPUT.name)?.partitions[0]?.leader ?? 1;
    await inject(stage, machines[id - 1] as Machine, machines[id % machines.length] as Machine);
    await scenario.until(() => scenario.brokers.areServing);
  }
  isOver = true;
  await stage.untilDone();
  assert.is(highestCount, 1);
  if (keepsLocks) assert.is(starts, 1);
}

for (const [name, fault] of Object.entries(FAULTS)) {
  const { nodes, minIsr = Math.min(2, nodes), lockMs = 30_000 } = fault;
  test(`six ${name} use no delivery`, () =>
    Stage.run((stage) => run(stage, fault), nodes, {
      "share.coordinator.state.topic.replication.factor": `${nodes}`,
      "group.share.record.lock.duration.ms": `${lockMs}`,
      "share.coordinator.state.topic.min.isr": `${minIsr}`,
    }));
}

test("a long job survives a leader that fails without closing its connections", () =>
  Stage.run(
    async (stage) => {
      const { scenario } = stage;
      await stage.write(1);
      const app = stage.launch();
      const signals: AbortSignal[] = [];
      void app.kafka.queue(GROUP).run(INPUT, async ({ offset }, { signal }) => {
        signals.push(signal);
        await app.sleep(OUTAGE_MS);
        stage.done.push(offset);
      });
      await scenario.sleep(10_000);
      const leader = app.kafka.view.topics.get(INPUT.name)?.partitions[0]?.leader ?? 1;
      await silence(stage, scenario.brokers.machines[leader - 1] as Machine);
      await stage.untilDone();
      assert.equal(
        signals.map(({ aborted }) => aborted),
        [false],
      );
    },
    3,
    {
      "share.coordinator.state.topic.replication.factor": "3",
      "share.coordinator.state.topic.min.isr": "2",
    },
  ));

test("a minute after a pause, a worker's crash uses a delivery again", () =>
  Stage.run(async (stage) => {
    const { scenario } = stage;
    const counts: number[] = [];
    const start = () => {
      const app = stage.launch();
      void app.kafka.queue(GROUP).run(INPUT, (_, { deliveryCount }) => {
        counts.push(deliveryCount);
        return app.kill();
      });
    };
    start();
    await scenario.sleep(10_000);
    await pause(stage, scenario.brokers.machines[0] as Machine);
    await scenario.sleep(60_000);
    start();
    await stage.write(1);
    await scenario.until(() => counts.length === 2);
    assert.equal(counts, [1, 2]);
  }));

test.run();

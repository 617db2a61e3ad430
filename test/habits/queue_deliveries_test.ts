// A queue with default options spends a record's five deliveries only on that record's own faults.
// Runs in test:full.

import type { Queue, QueueContext, QueueRunOptions } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { LETTERS } from "../simulation/client/consumer_protocol/scenario.ts";
import type { Application } from "./application.ts";
import { GROUP, INPUT, Stage } from "./stage.ts";

const test = suite("habits/queue_deliveries");

type Work = (value: number, app: Application, context: QueueContext) => unknown;

function worker(
  stage: Stage,
  work: Work,
  options: QueueRunOptions = {},
): Application & { queue: Queue } {
  const app = stage.launch();
  const queue = app.kafka.queue(GROUP);
  void queue.run(
    INPUT,
    async ({ offset }, context) => {
      await work(offset, app, context);
      if (app.isAlive) stage.done.push(offset);
    },
    options,
  );
  return Object.assign(app, { queue });
}

function failIf(isFailing: boolean): void {
  if (isFailing) throw new Error("on purpose");
}

for (const concurrency of [1, 50]) {
  test(`concurrency ${concurrency}: a long outage with three kills loses nothing`, () =>
    Stage.run(async (stage) => {
      let isDown = true;
      const start = () => worker(stage, (value) => failIf(isDown && value > 4), { concurrency });
      await stage.write(170);
      let app = start();
      for (let kills = 0; kills < 3; kills++) {
        await stage.scenario.sleep(20_000);
        void app.kill();
        app = start();
      }
      isDown = false;
      await stage.untilDone();
      assert.equal([app.queue.health, app.warned("ODRADEK_LAST_DELIVERY")], ["reading", []]);
    }));
}

for (const crashMs of [0, 2000]) {
  test(`a record that kills its worker after ${crashMs} ms is the only dead letter`, () =>
    Stage.run(async (stage) => {
      const work: Work = (value, app) =>
        value === 4 ? app.sleep(crashMs).then(() => app.kill()) : app.sleep(1.5 * crashMs + 5);
      await stage.write(10);
      for (let crashes = 0; crashes < 5; crashes++) {
        const app = worker(stage, work, { concurrency: 50 });
        await stage.scenario.until(() => !app.isAlive);
      }
      const warnings = stage.applications.flatMap((app) => app.warned("ODRADEK_LAST_DELIVERY"));
      assert.match(warnings.at(-1) ?? "", "input-0 at offset 4");
      if (crashMs === 0) assert.is(warnings.length, 1);
      worker(stage, work);
      await stage.untilDone(1);
      assert.equal(stage.missing, [4]);
      await stage.scenario.until(async () => (await stage.values(`dlq.${GROUP}`)).join() === "4");
    }));
}

test("an idle worker that inherits records during an outage keeps them", () =>
  Stage.run(async (stage) => {
    let isDown = false;
    const held = worker(stage, () => new Promise(() => undefined), { concurrency: 3 });
    await stage.write(4);
    await stage.scenario.sleep(3000);
    worker(stage, () => failIf(isDown));
    await stage.untilDone(3);
    isDown = true;
    await stage.scenario.sleep(20_000);
    void held.kill();
    await stage.scenario.sleep(30_000);
    isDown = false;
    await stage.untilDone();
  }));

test("a worker whose handlers all fail does not block the healthy workers", () =>
  Stage.run(async (stage) => {
    const set = { "share.partition.max.record.locks": "120" };
    await stage.scenario.operator.admin.alterConfigs([{ type: "group", name: GROUP, set }]);
    await stage.write(150);
    let isFailing = true;
    worker(stage, () => failIf(isFailing), { concurrency: 10 });
    await stage.scenario.sleep(3000);
    worker(stage, () => undefined, { concurrency: 50 });
    // Each retry can go to the failing worker again, so a few jobs wait for minutes.
    await stage.scenario.sleep(120_000);
    assert.ok(stage.missing.length <= 5, `${stage.missing}`);
    isFailing = false;
    await stage.scenario.sleep(120_000);
    await stage.untilDone();
  }));

test("a long series of bad records does not block the records behind it", () =>
  Stage.run(async (stage) => {
    await stage.write(155);
    worker(stage, (value) => failIf(value < 150), { concurrency: 20 });
    await stage.untilDone(150);
  }));

test("a record that keeps crashing its worker goes to the topic of deadLetters", () =>
  Stage.run(async (stage) => {
    const options = { deadLetters: "dead" };
    const start = () => worker(stage, (value, own) => value === 0 && own.kill(), options);
    await stage.write(2);
    for (let crashes = 0; crashes < 4; crashes++) {
      const app = start();
      await stage.scenario.until(() => !app.isAlive);
    }
    const app = start();
    await stage.untilDone(1);
    assert.match(app.warned("ODRADEK_DEAD_LETTER").join(), /offset 0 .* crash/);
  }));

test("a frozen broker does not keep the only handler from the other brokers' records", () =>
  Stage.run(async (stage) => {
    const { scenario } = stage;
    const { kafka, name } = stage.launch();
    void kafka.queue(GROUP).run([INPUT, LETTERS], ({ offset }) => stage.done.push(offset));
    await stage.write(1);
    await stage.untilDone();
    await scenario.sleep(1000);
    const leader = kafka.view.topics.get(INPUT.name)?.partitions[0]?.leader;
    const frozen = kafka.view.topics.get(LETTERS.name)?.partitions.find((p) => p.leader !== leader);
    const hosts = [name, `node-${frozen?.leader}`];
    scenario.world.network.sever((...ends) => hosts.every((host) => ends.join().includes(host)));
    await scenario.sleep(1000);
    await stage.write(3);
    const tookMs = await scenario.until(() => stage.missing.length === 0);
    assert.ok(tookMs < 5000, `${tookMs} ms`);
  }, 3));

test("a stop runs the last deliveries that have arrived", () =>
  Stage.run(async (stage) => {
    const set = { "share.delivery.count.limit": "2" };
    await stage.scenario.operator.admin.alterConfigs([{ type: "group", name: GROUP, set }]);
    await stage.write(3);
    const first = worker(stage, (_, app) => app.kill(), { concurrency: 3 });
    await stage.scenario.until(() => !first.isAlive);
    const stop = new AbortController();
    worker(stage, () => stop.abort(), { concurrency: 3, signal: stop.signal });
    await stage.untilDone();
  }));

test("handlers that compute after an await get a lower concurrency", () =>
  Stage.run(async (stage) => {
    await stage.write(40);
    const work: Work = (_, app) => Promise.resolve().then(() => app.block(500));
    const app = worker(stage, work, { concurrency: 20 });
    await stage.untilDone(20);
    app.longestTurnMs = 0;
    await stage.untilDone();
    assert.ok(app.longestTurnMs <= 4000, `${app.longestTurnMs} ms`);
    assert.is(stage.done.length, 40);
  }));

test.run();

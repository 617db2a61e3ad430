// Retries and delayed jobs start at their time, in simulated time.
// Runs in test:full.

import { type QueueRunOptions, type Topic, text, topic, unwrap } from "@odradek/client";
import { Produce } from "@odradek/protocol/messages/produce";
import { queueNames } from "@odradek/protocol/queues/names";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GROUP, INPUT, Stage } from "./stage.ts";

const test = suite("habits/queue_delays");

const NAMES = queueNames(GROUP);
const DAY_MS = 86_400_000;
const LATE_MS_MAX = 500;

interface Start {
  readonly value: string | null;
  readonly atMs: number;
}

interface WorkerOptions extends QueueRunOptions {
  readonly source?: Topic<string, string>;
}

/** Its handler fails for values that begin with "bad". */
function worker(stage: Stage, starts: Start[], { source = INPUT, ...options }: WorkerOptions = {}) {
  const app = stage.launch();
  const queue = app.kafka.queue(GROUP);
  const handle = ({ value }: Pick<Start, "value">): void => {
    starts.push({ value, atMs: app.ports.clock.now() });
    if (value?.startsWith("bad")) throw new Error("on purpose");
  };
  return Object.assign(app, { queue, running: queue.run(source, handle, options) });
}

/** Returns the time of the call. */
async function send(stage: Stage, delays: readonly (readonly [string, number])[]): Promise<number> {
  await using producer = stage.scenario.operator.producer();
  const nowMs = stage.scenario.world.clock.now();
  const records = delays.map(([value, ms]) => ({
    key: "k",
    value,
    deliverAt: new Date(nowMs + ms),
  }));
  await producer.sendAll(INPUT, records);
  return nowMs;
}

async function configure({ scenario }: Stage, set: Record<string, string>): Promise<void> {
  const change = { type: "group", name: GROUP, set } as const;
  unwrap((await scenario.operator.admin.alterConfigs([change])).get(change));
}

function assertOnTime(tookMs: number, dueMs: number): void {
  assert.ok(tookMs >= dueMs && tookMs < dueMs + LATE_MS_MAX, `${tookMs} ms instead of ${dueMs}`);
}

function assertGaps(starts: readonly Start[], expected: readonly number[]): void {
  assert.is(starts.length, expected.length + 1);
  for (const [i, ms] of expected.entries()) {
    assertOnTime((starts[i + 1]?.atMs ?? 0) - (starts[i]?.atMs ?? 0), ms);
  }
}

test("jobs start at their times, in whatever order they were sent", () =>
  Stage.run(async (stage) => {
    const starts: Start[] = [];
    const { queue } = worker(stage, starts);
    await stage.scenario.until(() => queue.health === "reading");
    const delays = [200_000, 65_535, 20_000, 16_385, 7000, 4095, 1500, 1023, 700, 0];
    const sentMs = await send(stage, [
      ["never", 300 * DAY_MS],
      ...delays.map((ms) => [`${ms}`, ms] as const),
    ]);
    await stage.scenario.sleep(210_000);
    assert.equal(
      starts.map(({ value }) => Number(value)),
      delays.toReversed(),
    );
    for (const { value, atMs } of starts) assertOnTime(atMs - sentMs, Number(value));
    // The scheduler has deleted all but the job that still waits.
    await stage.scenario.sleep(30_000);
    assert.equal(await stage.values(NAMES.delayed), ["never"]);
  }));

test("a job for next year starts then, after restarts of its worker and broker", () =>
  Stage.run(async (stage) => {
    const { scenario } = stage;
    const starts: Start[] = [];
    const sentMs = await send(stage, [["next year", 365 * DAY_MS]]);
    const first = worker(stage, starts);
    await scenario.sleep(10_000);
    void first.kill();
    for (const machine of scenario.brokers.machines) {
      machine.jump(200 * DAY_MS);
      machine.crash("kill");
    }
    const app = stage.launch();
    const { clock } = app.ports;
    let offsetMs = 200 * DAY_MS;
    clock.now = () => scenario.world.clock.now() + offsetMs;
    void app.kafka
      .queue(GROUP)
      .run(INPUT, ({ value }) => starts.push({ value, atMs: clock.now() }));
    await scenario.sleep(60_000);
    assert.equal(starts, []);
    const stepMs = sentMs + 365 * DAY_MS - 20_000 - clock.now();
    for (const machine of scenario.brokers.machines) machine.jump(stepMs);
    offsetMs += stepMs;
    await scenario.until(() => starts.length > 0);
    assertOnTime((starts[0]?.atMs ?? 0) - sentMs, 365 * DAY_MS);
  }));

test("attempts and backoff are exact, across restarts of the worker", () =>
  Stage.run(async (stage) => {
    const starts: Start[] = [];
    const retry = { maxAttempts: 12, initialMs: 10, maxMs: 8000 };
    await send(stage, [["bad", 0]]);
    const first = worker(stage, starts, { retry });
    await stage.scenario.sleep(12_000);
    await first.queue.close();
    worker(stage, starts, { retry });
    await stage.scenario.sleep(30_000);
    assertGaps(starts, [10, 20, 40, 80, 160, 320, 640, 1280, 2560, 5120, 8000]);
    assert.equal(await stage.values(NAMES.deadLetters), ["bad"]);
  }));

test("a stop right after a failure keeps its count and its backoff", () =>
  Stage.run(async (stage) => {
    const starts: Start[] = [];
    const retry = { maxAttempts: 2, initialMs: 5000 };
    await send(stage, [["bad", 0]]);
    const first = worker(stage, starts, { retry });
    await stage.scenario.until(() => starts.length > 0);
    await first.queue.close();
    worker(stage, starts, { retry });
    await stage.scenario.sleep(30_000);
    assertGaps(starts, [5000]);
  }));

test("the group's limit and backoff are the defaults", () =>
  Stage.run(async (stage) => {
    const starts: Start[] = [];
    await configure(stage, {
      "share.delivery.count.limit": "3",
      "odradek.share.delivery.backoff.ms": "7000",
    });
    await send(stage, [["bad", 0]]);
    worker(stage, starts);
    await stage.scenario.sleep(60_000);
    assertGaps(starts, [7000, 14_000]);
  }));

test("with key order, a job that waits for its retry holds back its key", () =>
  Stage.run(async (stage) => {
    const starts: Start[] = [];
    await configure(stage, { "odradek.share.key.order.enable": "true" });
    await send(stage, [
      ["bad", 0],
      ["good", 0],
    ]);
    worker(stage, starts, { concurrency: 2, retry: { maxAttempts: 3, initialMs: 20_000 } });
    await stage.scenario.until(() => starts.length === 4);
    assert.equal(
      starts.map(({ value }) => value),
      ["bad", "bad", "bad", "good"],
    );
    assertGaps(starts.slice(0, 3), [20_000, 40_000]);
  }));

test("a retry goes to a worker of its own topic", () =>
  Stage.run(async (stage) => {
    const [own, foreign]: [Start[], Start[]] = [[], []];
    await stage.scenario.create("other");
    worker(stage, foreign, { source: topic("other", { value: text }) });
    const first = worker(stage, own);
    await stage.scenario.sleep(10_000);
    await send(stage, [["later", 10_000]]);
    await stage.scenario.sleep(5000);
    await first.queue.close();
    await stage.scenario.sleep(10_000);
    worker(stage, own);
    await stage.scenario.until(() => own.length === 1);
    assert.equal(foreign, []);
  }));

test("with key order, a handler that hangs gets its attempts and its backoff", () =>
  Stage.run(async (stage) => {
    const starts: number[] = [];
    await configure(stage, { "odradek.share.key.order.enable": "true" });
    await send(stage, [["hangs", 0]]);
    const app = stage.launch();
    const hang = (): Promise<void> => new Promise(() => starts.push(app.ports.clock.now()));
    const retry = { maxAttempts: 2, initialMs: 60_000 };
    void app.kafka.queue(GROUP).run(INPUT, hang, { concurrency: 5, timeoutMs: 1000, retry });
    await stage.scenario.sleep(200_000);
    const [firstMs = 0, secondMs = 0] = starts;
    assert.is(starts.length, 2);
    assert.ok(secondMs - firstMs > 60_000);
    assert.equal(await stage.values(NAMES.deadLetters), ["hangs"]);
  }));

test("a retry of a topic that no worker consumes backs off, and becomes a dead letter", () =>
  Stage.run(async (stage) => {
    const { scenario } = stage;
    await scenario.create("other");
    const { queue } = worker(stage, []);
    await scenario.until(() => queue.health === "reading");
    await using producer = scenario.operator.producer();
    const headers = [
      { key: "odradek.job.topic", value: "other" },
      { key: "odradek.job.passes", value: "98" },
    ];
    await producer.send({ topic: NAMES.due, value: "orphan", headers });
    await scenario.sleep(195_000);
    assert.equal(await stage.values(NAMES.deadLetters), []);
    await scenario.sleep(10_000);
    assert.equal(await stage.values(NAMES.deadLetters), ["orphan"]);
  }));

test("a due job outlasts the cluster's retention, and is deleted once it has run", () =>
  Stage.run(
    async (stage) => {
      const { scenario } = stage;
      const starts: Start[] = [];
      const scheduler = stage.launch().kafka.queue(GROUP);
      void scheduler.schedule();
      await scenario.until(() => scheduler.health === "reading");
      await using producer = scenario.operator.producer();
      const headers = [{ key: "odradek.job.topic", value: INPUT.name }];
      await producer.send({ topic: NAMES.delayed, partition: 0, value: "due", headers });
      await scenario.sleep(100_000);
      assert.equal(await stage.values(NAMES.due), ["due"]);
      worker(stage, starts);
      await scenario.until(() => starts.length === 1);
      // The stored start offset passes a job only with the next acknowledgement.
      await send(stage, [["next", 10_000]]);
      await scenario.sleep(70_000);
      assert.equal([starts.length, await stage.values(NAMES.due)], [2, ["next"]]);
    },
    1,
    { "log.retention.ms": "10000", "log.retention.check.interval.ms": "5000" },
  ));

test("a queue without a known job topic has three replicas", () =>
  Stage.run(
    async (stage) => {
      const { kafka } = stage.launch();
      const scheduler = kafka.queue(GROUP);
      void scheduler.schedule();
      await stage.scenario.until(() => scheduler.health === "reading");
      for (const name of [NAMES.delayed, NAMES.due, NAMES.deadLetters]) {
        assert.is((await kafka.topic(name)).partitions[0]?.replicas.length, 3);
      }
    },
    3,
    { "default.replication.factor": "1" },
  ));

test("the health of schedule shows a lost cluster, and jobs that cannot be moved", () =>
  Stage.run(async (stage) => {
    const { scenario } = stage;
    const client = scenario.client("scheduler");
    const scheduler = client.kafka.queue(GROUP);
    void scheduler.schedule();
    const untilHealth = (health: string) => scenario.until(() => scheduler.health === health);
    await untilHealth("reading");
    scenario.isolate("scheduler");
    await untilHealth("unreachable");
    scenario.isolate();
    await untilHealth("reading");
    const repair = client.intercept(Produce, "request lost");
    await scenario.write("a", 0, NAMES.delayed);
    await untilHealth("stuck");
    repair();
    await untilHealth("reading");
  }));

test("a queue continues after its topics are deleted", () =>
  Stage.run(async (stage) => {
    const { scenario } = stage;
    const starts: Start[] = [];
    worker(stage, starts, { retry: { maxAttempts: 2 } });
    await send(stage, [
      ["before", 9000],
      ["deleted", 600_000],
    ]);
    await scenario.sleep(12_000);
    await scenario.operator.admin.deleteTopics([NAMES.delayed, NAMES.due, NAMES.deadLetters]);
    await send(stage, [["bad", 9000]]);
    await scenario.sleep(90_000);
    assert.equal(
      starts.map(({ value }) => value),
      ["before", "bad", "bad"],
    );
    assert.equal(await stage.values(NAMES.deadLetters), ["bad"]);
  }));

test("one handler passes on many delayed jobs quickly, and takes only one other job", () =>
  Stage.run(async (stage) => {
    await send(
      stage,
      Array.from({ length: 3000 }, (_, i) => ["job", i < 2900 ? DAY_MS : 0] as const),
    );
    const counts = [0, 0];
    for (const [i, ms] of [3_600_000, 1].entries()) {
      const app = stage.launch();
      app.kafka.metrics();
      void app.kafka
        .queue(GROUP)
        .run(INPUT, () => app.sleep(ms).then(() => (counts[i] as number)++));
      await stage.scenario.sleep(20_000);
    }
    assert.equal(counts, [0, 99]);
    const requests = stage.applications[0]?.kafka
      .metrics()
      .find(({ name }) => name === "odradek_client_requests_total");
    const fetches = requests?.values.find(({ labels }) => labels["api"] === "ShareFetch")?.value;
    assert.ok(fetches !== undefined && fetches < 500, `${fetches} fetches`);
  }));

test("large jobs that are due together move in few steps", () =>
  Stage.run(async (stage) => {
    const starts: Start[] = [];
    const scheduler = stage.launch().kafka;
    scheduler.metrics();
    const queue = scheduler.queue(GROUP);
    void queue.schedule();
    await stage.scenario.until(() => queue.health === "reading");
    await using producer = stage.scenario.operator.producer({ batchBytesMax: 32 * 1024 });
    const dueMs = stage.scenario.world.clock.now() + 4000;
    const headers = [
      { key: "odradek.job.topic", value: INPUT.name },
      { key: "odradek.deliver.at", value: String(Math.ceil(dueMs)) },
    ];
    const job = { topic: NAMES.delayed, partition: 4, value: "x".repeat(10_000), headers };
    await Promise.all(Array.from({ length: 300 }, () => producer.send(job)));
    await stage.scenario.sleep(20_000);
    const requests = scheduler
      .metrics()
      .find(({ name }) => name === "odradek_client_requests_total");
    const moves = requests?.values.find(({ labels }) => labels["api"] === "OffsetCommit")?.value;
    assert.ok(moves !== undefined && moves < 15, `${moves} moves`);
    worker(stage, starts, { concurrency: 100 });
    await stage.scenario.until(() => starts.length === 300);
  }));

test.run();

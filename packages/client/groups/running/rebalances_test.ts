// Members come, go and crash while their handlers work, fail and take their time. Whatever happens,
// each record is handled, none again after its offset was committed, and those of a key in order.
// Each of a key that always fails is among the dead letters, once.
// Runs in test:full.

import { type Random, sleep } from "@odradek/base";
import { seededRandom } from "@odradek/base/random";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ConsumerRecord } from "../../consumer/record.ts";
import { text } from "../../serdes/serde.ts";
import { topic } from "../../serdes/topic.ts";
import { FakeCluster } from "../../testing/fake_cluster.ts";
import type { RecordOrder } from "./partition_work.ts";

const test = suite("groups/running/rebalances");

const letters = topic("t", { value: text });
const PARTITIONS = 4;
const KEYS = 6;
const HOPELESS = "5";
/** Below the time for which the fake coordinator waits for members. */
const SLOW_MS = 1500;
/** Time in which members come and go. Afterwards one that stays has to finish all. */
const UNREST_MS = 60_000;
const QUIET_MS = 90_000;

type Letter = ConsumerRecord<string, string>;

class World {
  readonly fake = new FakeCluster();
  readonly random: Random;
  readonly order: RecordOrder;
  readonly done = new Set<string>();
  /** Keys that a handler works on. */
  readonly #busy = new Set<string>();
  /** The offsets of each key that are written, by partition. */
  readonly #written = new Map<string, number[]>();
  readonly problems: string[] = [];
  starts = 0;
  failures = 0;

  constructor(seed: number) {
    this.random = seededRandom(seed);
    this.order = seed % 2 === 0 ? "key" : "partition";
    this.fake.addTopic("t", PARTITIONS);
    this.fake.addTopic("dead", 1);
  }

  pause(msMax: number): Promise<void> {
    return sleep(this.fake.clock, this.random.below(msMax));
  }

  async write(): Promise<void> {
    while (this.fake.clock.monotonic() < UNREST_MS) {
      await this.pause(400);
      const partition = this.random.below(PARTITIONS);
      const log = this.fake.log("t", partition);
      const keys = Array.from({ length: 1 + this.random.below(8) }, () => this.random.below(KEYS));
      keys.forEach((key, i) => {
        const lane = `${partition} ${key}`;
        this.#written.set(lane, [...(this.#written.get(lane) ?? []), log.endOffset + i]);
      });
      log.append(buildBatch(keys.map((key) => ({ key: Buffer.from(String(key)) }))), 0);
    }
  }

  get missing(): string[] {
    return [...this.#written].flatMap(([lane, offsets]) =>
      offsets
        .map((offset) => `${lane.split(" ")[0]} ${offset}`)
        .filter((one) => !this.done.has(one)),
    );
  }

  /** Breaks all connections now and then. */
  async cut(): Promise<void> {
    while (this.fake.clock.monotonic() < UNREST_MS) {
      await this.pause(4000);
      this.fake.cut();
    }
  }

  /** Ends transactions of members that have crashed, as a coordinator does after a while. */
  async abortOld(): Promise<void> {
    let before = new Set<string>();
    while (this.fake.clock.monotonic() < UNREST_MS + 10_000) {
      await sleep(this.fake.clock, 5000);
      const open = [...this.fake.transactions.byId]
        .filter(([, { state }]) => state === "Ongoing")
        .map(([id, { epoch }]) => `${id} ${epoch}`);
      this.abort(open.filter((one) => before.has(one)).map((one) => one.split(" ")[0] as string));
      before = new Set(open);
    }
  }

  abort(ids: readonly string[]): void {
    for (const id of ids) {
      const isOpen = this.fake.transactions.byId.get(id)?.state === "Ongoing";
      if (isOpen) this.fake.transactions.init(id, undefined);
    }
  }

  /** The places of all dead letters, in transactions that were committed. */
  async letters(): Promise<string[]> {
    this.abort([...this.fake.transactions.byId.keys()]);
    const places: string[] = [];
    const ending = new AbortController();
    const options = { isolationLevel: "read_committed", signal: ending.signal } as const;
    const end = this.fake.log("dead").endOffset;
    for await (const batch of this.fake.cluster().read(topic("dead"), options)) {
      for (const { headers } of batch) {
        const values = headers.map(({ value }) => Buffer.from(value ?? []).toString());
        places.push(`${values[1]} ${values[2]}`);
      }
      if (batch.nextOffset >= end) ending.abort();
    }
    return places;
  }

  /** What a handler does. `isAlive`: what a crashed process still does counts for nothing. */
  async handle({ partition, offset, key }: Letter, isAlive: () => boolean): Promise<void> {
    if (!isAlive()) return;
    const lane = this.order === "key" ? `${partition} ${key}` : `${partition}`;
    const committed = this.fake.group("g").offsets.get(`t ${partition}`) ?? 0;
    const before = (this.#written.get(`${partition} ${key}`) ?? []).filter((one) => one < offset);
    const isHopeless = key === HOPELESS;
    const skipped = before.filter((one) => !isHopeless && !this.done.has(`${partition} ${one}`));
    const what = `t-${partition} at ${offset}`;
    if (offset < committed) this.problems.push(`${what}, where ${committed} is committed`);
    if (this.#busy.has(lane)) this.problems.push(`${what}: another handler works on ${lane}`);
    if (skipped.length > 0) this.problems.push(`${what} before ${skipped.join(", ")}`);
    this.#busy.add(lane);
    this.starts++;
    await this.pause(this.random.below(20) === 0 ? SLOW_MS : 60);
    if (!isAlive()) return;
    this.#busy.delete(lane);
    if (isHopeless) throw new TypeError("never");
    if (this.random.below(10) === 0) {
      this.failures++;
      throw new Error("by chance");
    }
    this.done.add(`${partition} ${offset}`);
  }

  /** One life of a member after the other. */
  async live(): Promise<void> {
    while (this.fake.clock.monotonic() < UNREST_MS) {
      await this.pause(3000);
      await this.member(2000 + this.random.below(15_000));
    }
  }

  async member(lifeMs: number): Promise<void> {
    const cluster = this.fake.cluster();
    const isCooperative = this.random.below(2) === 0;
    const consumer = cluster.consumer("g", {
      heartbeatMs: 300,
      autoCommitMs: 700,
      assignors: isCooperative ? ["cooperative-sticky", "range"] : ["range", "cooperative-sticky"],
    });
    let isAlive = true;
    const busy = new Set<string>();
    const running = consumer.run(
      letters,
      async (record) => {
        const lane =
          this.order === "key" ? `${record.partition} ${record.key}` : `${record.partition}`;
        busy.add(lane);
        try {
          await this.handle(record, () => isAlive);
        } finally {
          busy.delete(lane);
        }
      },
      {
        concurrency: 1 + this.random.below(6),
        order: this.order,
        retry: { maxAttempts: 1000, shouldRetry: (error) => !(error instanceof TypeError) },
        deadLetters: "dead",
      },
    );
    running.catch((error: unknown) => isAlive && this.problems.push(String(error)));
    await sleep(this.fake.clock, lifeMs);
    if (this.random.below(3) > 0) return await consumer.close();
    isAlive = false;
    for (const lane of busy) this.#busy.delete(lane);
    busy.clear();
    cluster.destroy();
  }
}

test("GroupConsumer.run loses nothing and repeats nothing that is committed", async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const world = new World(seed);
    const { clock } = world.fake;
    void world.abortOld();
    if (seed % 3 === 0) void world.cut();
    const lives = Promise.all([world.write(), world.live(), world.live(), world.live()]);
    await clock.runFor(lives, UNREST_MS + QUIET_MS);
    void world.member(QUIET_MS);
    await clock.runUntil(clock.monotonic() + QUIET_MS - 1000);
    const letters = await clock.runFor(world.letters());
    assert.equal(letters.sort(), world.missing.sort(), `seed ${seed}`);
    assert.equal(world.problems, [], `seed ${seed}`);
    assert.ok(world.starts > 300 && world.failures > 10, `${world.starts}, ${world.failures}`);
  }
});

test.run();

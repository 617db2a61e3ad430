// Runs the simulation's administrator against the partitions of one reactor, with their retention
// and compaction. Without a network or a controller in between, changes meet jobs far more often.

import { type Random, sleep } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { Upkeep } from "@odradek/broker/partitions/upkeep/upkeep";
import { deleteRecordsBefore } from "@odradek/broker/replica/writing/removal";
import { logDirectory } from "@odradek/broker/testing/directories";
import { clusterImage, type ImageDraft, testUuid } from "@odradek/broker/testing/images";
import { ownedPartitions, type ServiceBench } from "@odradek/broker/testing/owned";
import { appendTo, batchOf, text } from "@odradek/broker/testing/world";
import { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import { configOf } from "@odradek/metadata/configs/mod";
import { Administrator, slowLargeWrites } from "./administrator.ts";
import { type NewRecord, type HostedReplica, replicasOf, type Target } from "./target.ts";
import { watchOpenFiles } from "../checkers/storage/open_files.ts";
import { between, oneOf } from "../workload/chances.ts";
import { watchedClient } from "../world/clients.ts";
import { watchUnhandled } from "../world/unhandled.ts";
import { watchedFiles } from "../world/watched_files.ts";
import { World } from "../world/world.ts";
import type { Outcome, SeedOptions } from "../run/outcome.ts";

const NODE = "broker";
const STEP_MS = 500;
const FINISH_MS_MAX = 3_600_000;
/** Longer than the time after which an open file counts as leaked. */
const LINGER_MS = 35_000;

export async function simulateUpkeep(
  seed: number,
  { print, steps = 150 }: SeedOptions & { readonly steps?: number } = {},
): Promise<Outcome> {
  const world = new World(seed, print);
  const { appended: acknowledged } = await administer(world, steps);
  const { violation, clock } = world;
  const failure = violation && { checker: violation.checker, message: violation.message };
  const counts = { acknowledged, faults: 0, read: 0, starts: 1, powerLosses: 0 };
  return { seed, simulatedMs: clock.monotonic(), ...counts, failure };
}

/** The disk never fails, so any warning is a violation. */
async function administer(world: World, steps: number): Promise<ReactorTarget> {
  const { clock } = world;
  const random = world.chance();
  const disk = new SimulatedDisk({ clock, random: world.chance() });
  disk.latencyMsMax = oneOf(random, [1, 10]);
  slowLargeWrites(disk);
  const files = watchedFiles(disk.mount(), (...event) => administrator.observe(NODE, ...event));
  const cleanerBytesPerSecond = oneOf(random, [2000, 10_000, 1_000_000]);
  const settings = {
    "log.retention.check.interval.ms": "100",
    "log.cleaner.backoff.ms": "200",
    "log.cleaner.threads": String(between(random, 1, 2)),
    "log.cleaner.io.buffer.size": "0",
    "log.cleaner.io.max.bytes.per.second": String(cleanerBytesPerSecond),
    "log.segment.delete.delay.ms": String(random.below(2000)),
  };
  const jobs = inlineJobs(files, clock);
  const bench = ownedPartitions({
    world: { clock, disk, context: { files, clock, jobs }, settle: async (work) => await work },
    directories: ["/a", "/b"].map((path, i) => logDirectory(path, { id: testUuid(900 + i) })),
    config: settings,
  });
  const { partitions, warnings } = bench;
  const config = configOf(settings);
  const warn = (message: string): void => void warnings.push(message);
  const upkeep = new Upkeep({ partitions, jobs, clock, warn, config: () => config });
  const target = new ReactorTarget(bench, random);
  const administrator = new Administrator({
    world,
    target,
    pauseMsMax: STEP_MS,
    cleanerBytesPerSecond,
  });
  watchOpenFiles(world, { name: NODE, disk, healthySinceMs: 0 });
  const stopping = new AbortController();
  clock.schedule(steps * STEP_MS, () => stopping.abort());
  const run = async (): Promise<void> => {
    await administrator.run(stopping.signal);
    await administrator.finish();
    await upkeep.stop();
    await sleep(clock, LINGER_MS);
    await partitions.close();
  };
  const unwatch = watchUnhandled(world);
  const running = watchedClient(world, run()).then(() => true);
  const hasEnded = await world.runFor(running, steps * STEP_MS + FINISH_MS_MAX).finally(unwatch);
  world.expect(hasEnded === true, "liveness", () => "The administrator has not finished");
  world.expect(warnings.length === 0, "no_bugs", () => warnings.join("; "));
  for (const { path } of disk.openFiles)
    world.fail("open_files", `${path} is open after the close`);
  return target;
}

type TopicDraft = NonNullable<ImageDraft["topics"]>[number];

class ReactorTarget implements Target {
  readonly #bench: ServiceBench;
  readonly #random: Random;
  readonly #topics = new Map<string, TopicDraft>();
  appended = 0;
  #created = 0;
  #applying: Promise<void> = Promise.resolve();

  constructor(bench: ServiceBench, random: Random) {
    this.#bench = bench;
    this.#random = random;
  }

  replicas(): HostedReplica[] {
    const { partitions, world } = this.#bench;
    const open = [...partitions.all()].filter(({ isGone }) => !isGone);
    return open.map((partition) => ({ node: NODE, disk: world.disk, partition }));
  }

  create(name: string, configs: Record<string, string>): Promise<void> {
    const topic = { name, id: testUuid(++this.#created), partitions: [{}], configs };
    if (!this.#topics.has(name)) this.#topics.set(name, topic);
    return this.#apply();
  }

  /** Half of the deletions reach the reactor in the same image as the next creation. */
  async delete(name: string): Promise<void> {
    this.#topics.delete(name);
    if (this.#random.below(2) === 0) await this.#apply();
  }

  configure(name: string, configs: Record<string, string>): Promise<void> {
    this.#topics.set(name, { ...(this.#topics.get(name) as TopicDraft), configs });
    return this.#apply();
  }

  async deleteRecords(topic: string, offset: number): Promise<void> {
    deleteRecordsBefore(this.#partitionOf(topic), offset);
  }

  async move(topic: string): Promise<void> {
    const { partitions, directories } = this.#bench;
    partitions.moves.start(this.#partitionOf(topic), oneOf(this.#random, directories));
  }

  async produce(topic: string, { key, value, timestamp }: NewRecord): Promise<number> {
    const batch = batchOf([
      { key: text(key), value: value === null ? null : text(value), timestamp },
    ]);
    const { baseOffset } = await appendTo(this.#partitionOf(topic), batch, -1);
    this.appended++;
    return baseOffset;
  }

  #partitionOf(topic: string): HostedReplica["partition"] {
    return (replicasOf(this, topic)[0] as HostedReplica).partition;
  }

  #apply(): Promise<void> {
    const image = clusterImage({ topics: [...this.#topics.values()] });
    this.#applying = this.#applying.then(() => this.#bench.partitions.apply(image));
    return this.#applying;
  }
}

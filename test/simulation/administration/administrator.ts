// Deletes, recreates, reconfigures and moves a few topics at random, and deletes their records,
// while large writes and throttled compactions are in flight.

import { Bug, type Random, reason, sleep } from "@odradek/base";
import type { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import { checkCompacted, checkTombstonesExpire } from "../checkers/storage/compaction_progress.ts";
import { RemovalLedger } from "../checkers/storage/removals.ts";
import { between, oneOf, weighted } from "../workload/chances.ts";
import type { World } from "../world/world.ts";
import { anyPolicy, configsOf, describePolicy, RETENTION_MS } from "./policies.ts";
import { replicasOf, type Target } from "./target.ts";

export const ADMINISTERED: readonly string[] = ["managed-a", "managed-b"];

export const ADMINISTRATION_EVENTS = [
  "topics recreated",
  "topics reconfigured",
  "records deleted",
  "replicas moved",
  "changes during a compaction",
] as const;

type AdministrationEvent = (typeof ADMINISTRATION_EVENTS)[number];

export interface AdministratorOptions {
  readonly world: World;
  readonly target: Target;
  /** The longest time between two bursts of writes to a topic. */
  readonly pauseMsMax: number;
  readonly cleanerBytesPerSecond: number;
  readonly count?: (event: AdministrationEvent) => void;
}

const NAME = "administrator";
const CHECK_MS = 500;
const WARM_UP_MS = 8000;
/** The final load pauses at this log size, since it could outrun any throttled cleaner. */
const BACKLOG_BYTES_MAX = 50_000;
const HOT_KEYS = 4;
/** Appends of this size are staged, and take long enough for retention to run meanwhile. */
export const LARGE_BYTES = 1000;
const LARGE_WRITE_MS_MAX = 150;

export function slowLargeWrites(disk: SimulatedDisk): void {
  const { isWriteSlow } = disk;
  disk.isWriteSlow = (length) => length >= LARGE_BYTES || isWriteSlow(length);
  disk.stagingMs = (length) => (length >= LARGE_BYTES ? length % LARGE_WRITE_MS_MAX : 0);
}

export class Administrator {
  readonly #options: AdministratorOptions;
  readonly #random: Random;
  readonly #ledgers: readonly RemovalLedger[];
  #written = 0;

  constructor(options: AdministratorOptions) {
    const { world, target } = options;
    this.#options = options;
    this.#random = world.chance();
    this.#ledgers = ADMINISTERED.map((topic) => new RemovalLedger(world, target, topic));
  }

  /** Must be called before each disk operation of a node. */
  observe(node: string, operation: string, path: string): void {
    if (operation === "rename") for (const ledger of this.#ledgers) ledger.renaming(node, path);
  }

  async run(stopping: AbortSignal): Promise<void> {
    this.#checkAtIntervals();
    await Promise.all(this.#ledgers.map((ledger) => this.#administer(ledger, stopping)));
  }

  /** After the faults: compaction must keep up under load, and tombstones must expire without. */
  async finish(): Promise<void> {
    const { world, target } = this.#options;
    const { clock } = world;
    let isWriting = true;
    const writers = this.#ledgers.map(async (ledger) => {
      const isBehind = (): boolean =>
        replicasOf(target, ledger.topic).some(
          ({ partition }) => partition.log.sizeBytes > BACKLOG_BYTES_MAX,
        );
      while (isWriting)
        await Promise.all([isBehind() || this.#writeBurst(ledger), sleep(clock, 100)]);
    });
    // The logs first grow to the size that they have under load.
    await sleep(clock, WARM_UP_MS);
    await checkCompacted(this.#options, ADMINISTERED);
    isWriting = false;
    await Promise.all(writers);
    await checkTombstonesExpire(this.#options, ADMINISTERED);
  }

  #checkAtIntervals(): void {
    for (const ledger of this.#ledgers) ledger.check();
    this.#options.world.clock.schedule(CHECK_MS, () => this.#checkAtIntervals());
  }

  async #administer(ledger: RemovalLedger, stopping: AbortSignal): Promise<void> {
    const { world, pauseMsMax } = this.#options;
    const random = this.#random;
    await this.#create(ledger);
    while (!stopping.aborted) {
      const writing = this.#writeBurst(ledger);
      await sleep(world.clock, random.below(oneOf(random, [2 * LARGE_WRITE_MS_MAX, pauseMsMax])));
      if (random.below(3) === 0) await this.#change(ledger);
      await writing;
      await sleep(world.clock, random.below(pauseMsMax));
    }
    // A deletion that has timed out may have taken effect after the last creation.
    await this.#create(ledger);
  }

  async #change(ledger: RemovalLedger): Promise<void> {
    const { world, target, count } = this.#options;
    const { topic } = ledger;
    const [event, change] = weighted<[AdministrationEvent, () => Promise<unknown>]>(this.#random, [
      [2, ["topics recreated", () => target.delete(topic).finally(() => this.#create(ledger))]],
      [4, ["topics reconfigured", () => target.configure(topic, this.#nextConfigs(ledger))]],
      [2, ["records deleted", () => this.#deleteRecords(ledger)]],
      [2, ["replicas moved", () => target.move(topic)]],
    ]);
    world.transcript.note(NAME, topic, event);
    const logs = replicasOf(target, topic).map(({ partition }) => partition.log);
    if (logs.some(({ tasks }) => tasks.isRewriting)) count?.("changes during a compaction");
    if (await this.#succeeds(change())) count?.(event);
  }

  async #create(ledger: RemovalLedger): Promise<void> {
    const { world, target } = this.#options;
    const configs = this.#nextConfigs(ledger);
    while (!(await this.#succeeds(target.create(ledger.topic, configs)))) {
      await sleep(world.clock, 1000);
    }
  }

  #nextConfigs(ledger: RemovalLedger): Record<string, string> {
    const policy = anyPolicy(this.#random);
    this.#options.world.transcript.note(NAME, ledger.topic, describePolicy(policy));
    ledger.requested(policy);
    return configsOf(policy, this.#random);
  }

  async #deleteRecords(ledger: RemovalLedger): Promise<void> {
    const { target } = this.#options;
    const end = replicasOf(target, ledger.topic)[0]?.partition.highWatermark ?? 0;
    const offset = oneOf(this.#random, [end, this.#random.below(end + 1)]);
    await ledger.deleting(offset, () => target.deleteRecords(ledger.topic, offset));
  }

  /** Sends records without waiting in between. The first ones may have expired already. */
  async #writeBurst(ledger: RemovalLedger): Promise<void> {
    const random = this.#random;
    const expiredCount = random.below(3);
    const writes = Array.from({ length: between(random, 2, 5) }, (_, i) => {
      const number = this.#written++;
      const key = random.below(4) === 0 ? `key-${number}` : `hot-${random.below(HOT_KEYS)}`;
      const bytes = random.below(3) === 0 ? 20 : between(random, LARGE_BYTES, 1.5 * LARGE_BYTES);
      const value = random.below(6) === 0 ? null : String(number).padEnd(bytes);
      const timestamp = this.#options.world.clock.now() - (i < expiredCount ? 2 * RETENTION_MS : 0);
      return this.#succeeds(ledger.produce({ key, value, timestamp }));
    });
    await Promise.all(writes);
  }

  async #succeeds(operation: Promise<unknown>): Promise<boolean> {
    try {
      await operation;
      return true;
    } catch (error) {
      if (error instanceof Bug || error instanceof TypeError) throw error;
      this.#options.world.transcript.note(NAME, "failed", reason(error));
      return false;
    }
  }
}

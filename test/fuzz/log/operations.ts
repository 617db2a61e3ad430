// Runs random operations on a log, with crashes between and inside them, and compares its reads,
// lookups and producer state with the model. A seed repeats exactly.
// It takes only steps that a broker takes, and writes checkpoint files with the broker's code.

import { type Lease, type Random, seededRandom } from "@odradek/base";
import { appendAll } from "@odradek/broker/replica/writing/copied_batches";
import { type LogConfig, openLog, type PartitionLog, TaskCancelled } from "@odradek/log";
import { markerBatch } from "@odradek/log/testing/batches";
import { SimulatedLog, SMALL_COMPACTION, SMALL_LOG } from "@odradek/log/testing/simulated_log";
import { Batch } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { FuzzedCheckpoints } from "./checkpoints.ts";
import { checkCompacted, checkHoles, checkLog, checkScrub } from "./checks.ts";
import { runUntilCrashPoint, writeBack } from "./crash_point.ts";
import { LogModel } from "./model.ts";

export interface FuzzOptions {
  readonly seed: number;
  readonly steps: number;
  /** Also crashes between the file operations of truncations, rolls, repairs and recoveries. */
  readonly interrupts?: boolean;
  /** Precedes each power loss with a kill and a part of the recovery from it. */
  readonly killsFirst?: boolean;
  /** Hears of every operation. */
  readonly print?: (line: string) => void;
}

/** Throws if the log is not what the model says, with the operation that showed it. */
export async function fuzzLog(options: FuzzOptions): Promise<void> {
  const run = new Run(options);
  await run.open();
  for (let step = 0; step < options.steps; step++) await run.step(step);
}

/** A lease that is held over operations, and what it showed. */
interface Held {
  readonly lease: Lease;
  readonly bytes: Uint8Array;
}

type Choice = readonly [weight: number, name: string, operate: () => Promise<void>];

const KEYS = 8;
const PRODUCERS = 3;

class Run {
  readonly #options: FuzzOptions;
  readonly #random: Random;
  readonly #world: SimulatedLog;
  readonly #isCompacted: boolean;
  readonly #model = new LogModel();
  #log!: PartitionLog;
  #held: Held[] = [];
  #checkpoints!: FuzzedCheckpoints;
  #epoch = 0;
  /** Whether a compacted topic has been changed to `cleanup.policy=delete` for the moment. */
  #isReverted = false;
  readonly #sequences = new Map<number, number>();

  constructor(options: FuzzOptions) {
    this.#options = options;
    this.#random = seededRandom(options.seed);
    this.#world = new SimulatedLog(options.seed);
    this.#world.disk.latencyMsMax = 0.01;
    this.#isCompacted = options.seed % 3 === 0;
  }

  async open(): Promise<void> {
    await this.#world.format();
    await this.#start(false);
  }

  async step(step: number): Promise<void> {
    const [name, operate] = this.#choose();
    const { logStartOffset: startOffset, endOffset } = this.#log;
    this.#options.print?.(`${step} [${startOffset}, ${endOffset}) ${name}`);
    try {
      await operate();
      this.#checkHeld();
      await checkLog(this.#world, this.#log, this.#model, this.#random);
    } catch (error) {
      const where = `seed ${this.#options.seed}, step ${step}, ${name}`;
      throw new Error(`${where}: ${String(error)}`, { cause: error });
    }
  }

  #choose(): readonly [string, () => Promise<void>] {
    const choices: Choice[] = [
      [40, "append", () => this.#append()],
      [4, "append to a full disk", () => this.#appendToFullDisk()],
      [4, "roll", () => this.#world.settle(this.#log.roll())],
      [6, "flush", () => this.#world.settle(this.#log.flush())],
      [6, "checkpoint", () => this.#writeCheckpoint()],
      [4, "delete records", () => this.#deleteRecords()],
      [4, "retain", () => this.#retain()],
      [6, "hold a read", () => this.#hold()],
      [4, "let go of reads", () => Promise.resolve(this.#letGo())],
      [8, "scrub", () => checkScrub(this.#world, this.#log)],
      [2, "wait", () => this.#world.clock.runUntil(this.#world.clock.monotonic() + 61_000)],
      [4, "close and open", () => this.#reopen()],
      [4, "kill", () => this.#crash(false)],
      [4, "lose power", () => this.#crash(true)],
      [3, "truncate", () => this.#truncate()],
      [1, "truncate fully", () => this.#truncateFully()],
      [this.#isCompacted ? 8 : 0, "compact", () => this.#compact()],
      [this.#isCompacted ? 8 : 0, "interrupt a compaction", () => this.#interruptCompaction()],
      [this.#isReverted ? 20 : 0, "change the policy", () => this.#setPolicy("compact")],
      [this.#isCompacted ? 4 : 0, "copy from a compacted leader", () => this.#copyWithGap()],
      ...(this.#options.interrupts === true ? this.#interruptions() : []),
    ];
    let at = this.#random.below(choices.reduce((sum, [weight]) => sum + weight, 0));
    for (const [weight, name, operate] of choices) {
      if ((at -= weight) < 0) return [name, operate];
    }
    throw new Error("Weights add up");
  }

  #interruptions(): Choice[] {
    const [log, random] = [this.#log, this.#random];
    const rebuild = async (): Promise<unknown> => {
      const chosen = log.segments[random.below(log.segments.length)];
      const segment = log.closedSegment(chosen?.baseOffset ?? 0);
      return await segment?.rebuildIndexes(["timeindex"], this.#world.taskContext);
    };
    const retain = (): Promise<void> =>
      this.#retain().then(() => this.#interrupt(25, () => Promise.resolve()));
    return [
      [2, "interrupt a roll", () => this.#interrupt(12, () => log.roll())],
      [1, "interrupt a flush", () => this.#interrupt(12, () => log.flush())],
      [1, "interrupt a shutdown", () => this.#interrupt(20, () => log.close())],
      [3, "interrupt an index repair", () => this.#interrupt(50, rebuild)],
      [4, "interrupt a truncation", () => this.#interruptTruncation()],
      [1, "interrupt a full truncation", () => this.#interruptFullTruncation()],
      [2, "interrupt retention", retain],
      [4, "interrupt a recovery", () => this.#interruptRecovery()],
    ];
  }

  /** Crashes after fewer than `countMax` file operations. */
  async #interrupt(
    countMax: number,
    action: () => Promise<unknown>,
    cutOffset = Infinity,
  ): Promise<void> {
    this.#letGo();
    await runUntilCrashPoint(this.#world, this.#random.below(countMax), action);
    await this.#crash(this.#random.below(2) === 0, undefined, cutOffset);
    // A second crash could undo a truncation that was killed before its sync. A follower repeats it
    // then, but the model has forgotten the batches.
    if (cutOffset < Infinity) await writeBack(this.#world);
  }

  #interruptTruncation(): Promise<void> {
    const { logStartOffset: startOffset, endOffset } = this.#log;
    const offset = startOffset + this.#random.below(endOffset - startOffset + 1);
    return this.#interrupt(40, () => this.#log.truncateTo(offset), offset);
  }

  #interruptFullTruncation(): Promise<void> {
    const offset = this.#log.endOffset + this.#random.below(50);
    return this.#interrupt(50, () => this.#log.truncateFully(offset), 0);
  }

  async #interruptRecovery(): Promise<void> {
    const losesPower = this.#random.below(2) === 0;
    await this.#crashAndBeginRecovery(losesPower);
    const cutOffset = losesPower ? this.#log.recoveryPoint : Infinity;
    await this.#crash(this.#random.below(2) === 0, undefined, cutOffset);
  }

  /** The caller must crash again. */
  async #crashAndBeginRecovery(losesPower: boolean): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    world.crash({ losesPower });
    const { atStart } = await FuzzedCheckpoints.read(world);
    const { clock, directory, files } = world;
    const request = { directory, wasClean: false, config: this.#config(), ...atStart };
    const context = { ...world.taskContext, files, clock };
    await runUntilCrashPoint(world, random.below(60), () => openLog(request, context));
  }

  #config(): LogConfig {
    return {
      ...SMALL_LOG,
      segmentBytes: 1500,
      compaction: this.#isCompacted && !this.#isReverted ? SMALL_COMPACTION : undefined,
    };
  }

  #nextBatch(baseOffset: number): Batch {
    const random = this.#random;
    if (random.below(10) === 0) this.#epoch++;
    const timestamp = 1000 + random.below(5000);
    const header = { baseOffset, leaderEpoch: this.#epoch, timestamp };
    const producerId = random.below(PRODUCERS * 2) - PRODUCERS;
    const isOpen = producerId >= 0 &&
      (this.#log.producers.get(producerId)?.transactionFirstOffset ?? -1) >= 0;
    if (isOpen && random.below(2) === 0) {
      const isCommit = random.below(2) === 0;
      return markerBatch({ ...header, producerId, producerEpoch: 0, isCommit });
    }
    const records = Array.from({ length: 1 + random.below(4) }, () => ({
      key: Uint8Array.of(random.below(KEYS)),
      value: random.below(6) === 0 ? null : random.bytes(random.below(200)),
      timestamp: timestamp - random.below(500),
    }));
    const codec = random.below(4) === 0 ? 1 : 0;
    if (producerId < 0) return new Batch(buildBatch(records, { ...header, codec }));
    const baseSequence = this.#sequences.get(producerId) ?? 0;
    this.#sequences.set(producerId, baseSequence + records.length);
    const isTransactional = producerId > 0;
    const producer = { producerId, producerEpoch: 0, baseSequence, isTransactional };
    return new Batch(buildBatch(records, { ...header, codec, ...producer }));
  }

  async #append(): Promise<void> {
    for (let i = this.#random.below(3); i >= 0; i--) {
      const batch = this.#nextBatch(this.#log.endOffset);
      await this.#world.append(this.#log, [batch]);
      this.#model.append([batch]);
    }
  }

  async #copyWithGap(): Promise<void> {
    // Gaps that do not fit into a segment's index lie between segments.
    const gap = this.#random.below(8) === 0 ? 2 ** 31 : 1 + this.#random.below(20);
    const batch = this.#nextBatch(this.#log.endOffset + gap);
    await this.#world.settle(appendAll(this.#log, [batch], () => true));
    this.#model.append([batch]);
  }

  /** Refused, or taken whole where a new file has room; nothing in between. */
  async #appendToFullDisk(): Promise<void> {
    const { disk } = this.#world;
    const batch = this.#nextBatch(this.#log.endOffset);
    disk.isFull = true;
    try {
      await this.#world.append(this.#log, [batch]);
      this.#model.append([batch]);
    } catch (error) {
      if ((error as { kind?: string }).kind !== "disk full") throw error;
    }
    await this.#world.clock.runUntil(this.#world.clock.monotonic() + 10);
    disk.isFull = false;
    if (this.#log.failure !== undefined) await this.#crash(false);
  }

  async #truncate(): Promise<void> {
    this.#letGo();
    const { logStartOffset: startOffset, endOffset } = this.#log;
    const offset = startOffset + this.#random.below(endOffset - startOffset + 2);
    await this.#world.settle(this.#log.truncateTo(offset));
    this.#model.truncateTo(offset);
  }

  async #truncateFully(): Promise<void> {
    this.#letGo();
    const offset = this.#log.endOffset + this.#random.below(50);
    await this.#world.settle(this.#log.truncateFully(offset));
    this.#model.truncateFully(offset);
  }

  #deleteRecords(): Promise<void> {
    const { logStartOffset: startOffset, endOffset } = this.#log;
    const offset = startOffset + this.#random.below(endOffset - startOffset + 1);
    this.#log.advanceStart(offset);
    this.#model.deleteBefore(offset);
    return Promise.resolve();
  }

  async #retain(): Promise<void> {
    const log = this.#log;
    const bytes = this.#isCompacted ? -1 : this.#random.below(2) * 3000 - 1;
    void log.configure({ ...log.config, retention: { ms: -1, bytes } });
    const expired = await this.#world.settle(Promise.resolve(log.expired(log.endOffset)));
    if (expired.length === log.segments.length) await this.#world.settle(log.roll());
    log.removeFirst(expired);
    this.#model.deleteBefore(log.segments[0]?.baseOffset ?? 0);
  }

  #startCompaction(): Promise<boolean> {
    const log = this.#log;
    const stable = Math.min(log.endOffset, log.producers.firstUndecidedOffset(log.endOffset));
    const checkpoint = (): Promise<void> => this.#checkpoints.refresh(log);
    return log.compact(stable, { ...this.#world.taskContext, checkpoint });
  }

  async #compact(): Promise<void> {
    const isCompacted = await this.#world.settle(this.#startCompaction());
    if (isCompacted) await checkCompacted(this.#world, this.#model);
  }

  /** Changes the policy or crashes at any point of a round, which may be inside a swap. */
  async #interruptCompaction(): Promise<void> {
    const world = this.#world;
    await world.settle(this.#log.flush());
    world.disk.latencyMsMax = 1;
    const round = this.#startCompaction().catch((error: unknown) => {
      if (!(error instanceof TaskCancelled)) throw error;
    });
    await world.clock.runUntil(world.clock.monotonic() + this.#random.below(800) / 10);
    world.disk.latencyMsMax = 0.01;
    const adopt = (): Promise<void> => checkCompacted(world, this.#model);
    if (this.#random.below(2) === 0) return await this.#crash(this.#random.below(2) === 0, adopt);
    await this.#setPolicy("delete");
    await world.settle(round);
    await adopt();
  }

  async #setPolicy(policy: "compact" | "delete"): Promise<void> {
    this.#isReverted = policy === "delete";
    await this.#world.settle(Promise.resolve(this.#log.configure(this.#config())));
  }

  async #hold(): Promise<void> {
    const { logStartOffset: startOffset, endOffset } = this.#log;
    if (startOffset === endOffset) return;
    const offset = startOffset + this.#random.below(endOffset - startOffset);
    const read = { offset, upTo: endOffset, bytesMax: 500, minOneBatch: true };
    const { lease } = await this.#world.settle(Promise.resolve(this.#log.read(read)));
    if (lease !== undefined) this.#held.push({ lease, bytes: lease.bytes.slice() });
  }

  #checkHeld(): void {
    for (const { lease, bytes } of this.#held) {
      if (!Buffer.from(lease.bytes).equals(bytes)) throw new Error("Leased bytes have changed");
    }
  }

  #letGo(): void {
    for (const { lease } of this.#held) lease.release();
    this.#held = [];
  }

  #writeCheckpoint(): Promise<void> {
    return this.#checkpoints.write(this.#log);
  }

  async #reopen(): Promise<void> {
    this.#letGo();
    await this.#world.settle(this.#log.close());
    await this.#writeCheckpoint();
    this.#world.crash();
    await this.#start(true);
    // The files do not record an end offset that a truncation has left in a gap.
    const { endOffset } = this.#log;
    if (this.#isCompacted && endOffset >= this.#model.endBelow(this.#model.endOffset)) {
      this.#model.truncateTo(endOffset);
    }
  }

  /** The log may have lost the batches from `cutOffset` on for another reason than this crash. */
  async #crash(
    losesPower: boolean,
    restarted?: () => Promise<void>,
    cutOffset = Infinity,
  ): Promise<void> {
    this.#held = [];
    const { recoveryPoint } = this.#log;
    if (losesPower && this.#options.killsFirst === true) await this.#crashAndBeginRecovery(false);
    this.#world.crash({ losesPower });
    await this.#start(false);
    await restarted?.();
    const { logStartOffset: startOffset, endOffset } = this.#log;
    const keptTo = Math.min(cutOffset, losesPower ? recoveryPoint : this.#model.endOffset);
    const least = this.#model.endBelow(keptTo);
    if (endOffset < least) throw new Error(`It ends at ${endOffset}, ${least} was on disk`);
    // What is left may lie below the start: then nothing is.
    const isEmpty = this.#log.sizeBytes === 0 && startOffset === endOffset;
    if (isEmpty) this.#model.truncateFully(endOffset);
    else this.#model.truncateTo(endOffset);
    // Records that were deleted may be back; a first segment may be lost as a whole.
    const { startOffset: before } = this.#model;
    const isBack = startOffset <= before && startOffset >= this.#checkpoints.atStart.logStartOffset;
    const isLost = losesPower && recoveryPoint <= before;
    if (!isBack && !isLost && startOffset !== endOffset) {
      throw new Error(`It starts at ${startOffset}`);
    }
    this.#model.startOffset = startOffset;
    await checkHoles(this.#world, this.#model);
  }

  async #start(wasClean: boolean): Promise<void> {
    const config = this.#config();
    this.#checkpoints = await FuzzedCheckpoints.read(this.#world);
    this.#log = await this.#world.open({ wasClean, config, ...this.#checkpoints.atStart });
    this.#checkpoints.track(this.#log);
    for (const [producerId] of this.#sequences) {
      const last = this.#log.producers.get(producerId)?.batches.at(-1)?.lastSequence ?? -1;
      this.#sequences.set(producerId, last + 1);
    }
  }
}

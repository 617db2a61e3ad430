// What the threads of a broker must know of each other: how far each reactor has applied the
// metadata, and which registration counts. In memory that all of them share.

const NEVER = -1n;

type Offsets = BigInt64Array<SharedArrayBuffer>;

/** Notifies threads of changes to each other's offsets. */
export interface OffsetSignals {
  /** Resolves when the offset at `index` may differ from `known`. */
  changed(offsets: Offsets, index: number, known: bigint): Promise<unknown>;
  notify(offsets: Offsets, index: number): void;
}

const BETWEEN_THREADS: OffsetSignals = {
  changed: async (offsets, index, known) => await Atomics.waitAsync(offsets, index, known).value,
  notify: (offsets, index) => void Atomics.notify(offsets, index),
};

export class MetadataProgress {
  /** The memory shared with the other threads. */
  readonly memory: SharedArrayBuffer;
  readonly #applied: Offsets;
  readonly #dropped: Offsets;
  readonly #steps: Offsets;
  readonly #inUse: Int32Array;
  readonly #signals: OffsetSignals;

  constructor(memory: SharedArrayBuffer, signals = BETWEEN_THREADS) {
    this.memory = memory;
    this.#signals = signals;
    const third = (memory.byteLength - Int32Array.BYTES_PER_ELEMENT) / 3;
    const reactors = third / BigInt64Array.BYTES_PER_ELEMENT;
    this.#applied = new BigInt64Array(memory, 0, reactors);
    this.#dropped = new BigInt64Array(memory, third, reactors);
    this.#steps = new BigInt64Array(memory, 2 * third, reactors);
    this.#inUse = new Int32Array(memory, 3 * third, 1);
  }

  /** Creates the progress of this many reactors, none of which has applied any metadata. */
  static of(reactors: number, inUse = reactors): MetadataProgress {
    const bytes = 3 * reactors * BigInt64Array.BYTES_PER_ELEMENT + Int32Array.BYTES_PER_ELEMENT;
    const progress = new MetadataProgress(new SharedArrayBuffer(bytes));
    progress.#applied.fill(NEVER);
    progress.#dropped.fill(NEVER);
    progress.#inUse[0] = inUse;
    return progress;
  }

  /** Only the first so many reactors are called and waited for. The others are spare. */
  get reactorsInUse(): number {
    return Atomics.load(this.#inUse, 0);
  }

  useAll(): void {
    Atomics.store(this.#inUse, 0, this.#applied.length);
  }

  /** Whether all reactors, spare ones included, have applied everything below an offset. */
  haveAllApplied(endOffset: number): boolean {
    return this.#applied.every((_, i) => Atomics.load(this.#applied, i) >= endOffset);
  }

  applied(reactor: number, endOffset: number): void {
    this.stepped(reactor);
    this.#publish(this.#applied, reactor, endOffset);
  }

  /** Counts one step of applying metadata, such as opening or deleting one replica. */
  stepped(reactor: number): void {
    Atomics.add(this.#steps, reactor, 1n);
  }

  /** The step count of the first reactor that is furthest behind. The others may be ahead of it. */
  get steps(): number {
    const slowest = Math.max(0, this.#applied.indexOf(BigInt(this.lowest)));
    return Number(Atomics.load(this.#steps, slowest));
  }

  /**
   * Records that replicas deleted below an offset have left their directories. New replicas may not
   * exist yet.
   */
  dropped(reactor: number, endOffset: number): void {
    this.#publish(this.#dropped, reactor, endOffset);
  }

  /** Resolves when all reactors have applied everything below an offset. */
  until(endOffset: number): Promise<void> {
    return this.#allReach(this.#applied, endOffset);
  }

  /** Resolves when all reactors have dropped the replicas deleted below an offset. */
  untilDropped(endOffset: number): Promise<void> {
    return this.#allReach(this.#dropped, endOffset);
  }

  /** The offset that all reactors have applied; -1 if one has not started. */
  get lowest(): number {
    let lowest = Number.POSITIVE_INFINITY;
    for (let i = 0; i < this.reactorsInUse; i++) {
      lowest = Math.min(lowest, Number(Atomics.load(this.#applied, i)));
    }
    return lowest;
  }

  #publish(offsets: Offsets, reactor: number, endOffset: number): void {
    Atomics.store(offsets, reactor, BigInt(endOffset));
    this.#signals.notify(offsets, reactor);
  }

  async #allReach(offsets: Offsets, endOffset: number): Promise<void> {
    for (let i = 0; i < this.reactorsInUse; i++) {
      for (;;) {
        const reached = Atomics.load(offsets, i);
        if (reached >= BigInt(endOffset)) break;
        await this.#signals.changed(offsets, i, reached);
      }
    }
  }
}

/** The broker epoch, shared by all threads; -1 until the broker has registered. */
export class BrokerEpoch {
  readonly memory: SharedArrayBuffer;
  readonly #epoch: BigInt64Array;

  constructor(memory: SharedArrayBuffer) {
    this.memory = memory;
    this.#epoch = new BigInt64Array(memory);
  }

  static none(): BrokerEpoch {
    const epoch = new BrokerEpoch(new SharedArrayBuffer(16));
    epoch.value = -1;
    return epoch;
  }

  get value(): number {
    return Number(Atomics.load(this.#epoch, 0));
  }

  set value(epoch: number) {
    Atomics.store(this.#epoch, 0, BigInt(epoch));
  }

  /** Monotonic: the controller does not fence this registration for its silence before then. */
  get sessionEndMs(): number {
    return Number(Atomics.load(this.#epoch, 1));
  }

  set sessionEndMs(ms: number) {
    Atomics.store(this.#epoch, 1, BigInt(Math.floor(ms)));
  }
}

// The stores of all tasks that an instance runs or keeps as standbys, and their shared disk cache.

import { join } from "node:path";
import { keyOf, sleep, type TopicPartition } from "@odradek/base";
import { LoopPacer } from "@odradek/client/internal";
import type { Operator } from "../engine/state.ts";
import type { TaskSpec } from "../group/topics.ts";
import { StateDatabase } from "../storage/sqlite.ts";
import { StorePartition } from "../storage/store_partition.ts";
import type { InstanceContext } from "./options.ts";

/** The verification steps before an instance joins: about 100,000 rows. */
const INITIAL_STEPS = 400;
/** Later steps take at most a tenth of the time. */
const PAUSE_FACTOR = 9;

/** A store partition, identified by its changelog partition. */
export interface LocalStore extends TopicPartition {
  readonly operator: Operator;
  readonly store: StorePartition;
}

export class LocalState {
  readonly byTask = new Map<TaskSpec, readonly LocalStore[]>();
  readonly #context: InstanceContext;
  readonly #database: StateDatabase | undefined;

  constructor(context: InstanceContext) {
    const { settings, plan, failed } = context;
    this.#context = context;
    if (settings.stateDirectory === undefined) return;
    this.#database = new StateDatabase(join(settings.stateDirectory, `${plan.id}.sqlite`), failed);
  }

  get all(): LocalStore[] {
    return [...this.byTask.values()].flat();
  }

  /** The tasks with state on disk, including those of an earlier process. */
  get storedTasks(): TaskSpec[] {
    const names = new Set(this.#database?.names);
    return this.#context.layout.tasks.filter((task) =>
      this.#changelogsOf(task).some((changelog) => names.has(keyOf(changelog))),
    );
  }

  /** Upgrades and verifies the file. For a large one, the verification continues afterwards. */
  async prepare(): Promise<void> {
    const { cluster, signal, failed } = this.#context;
    if (this.#database === undefined) return;
    const pacer = new LoopPacer(cluster.clock);
    const pace = async (): Promise<void> => {
      if (pacer.mustYield()) await pacer.nextSlice();
      signal.throwIfAborted();
    };
    for (const _ of this.#database.prepare()) await pace();
    const steps = this.#database.verify();
    for (let i = 0; i < INITIAL_STEPS && !steps.next().done; i++) await pace();
    this.#verifySlowly(steps).catch((error: unknown) => signal.aborted || failed(error));
  }

  open(task: TaskSpec): readonly LocalStore[] {
    return this.byTask.getOrInsertComputed(task, () =>
      this.#changelogsOf(task).map((changelog) => {
        return { ...changelog, store: new StorePartition(this.#database?.open(keyOf(changelog))) };
      }),
    );
  }

  release(task: TaskSpec): void {
    for (const { store } of this.byTask.get(task) ?? []) store.flush();
    this.byTask.delete(task);
  }

  /** Empties the largest caches until the others fit in `cacheBytes`. */
  limitCache(): void {
    if (this.#database === undefined) return;
    const stores = this.all.map(({ store }) => store).sort((a, b) => a.memoryBytes - b.memoryBytes);
    let bytes = 0;
    for (const store of stores) {
      const available = this.#context.settings.cacheBytes - bytes;
      if (store.memoryBytes > available) {
        // A flush frees the deleted rows, which may suffice.
        store.flush();
        if (store.memoryBytes > available / 2) store.evict();
      }
      bytes += store.memoryBytes;
    }
  }

  flush(): void {
    for (const { store } of this.all) store.flush();
    this.#database?.shrink();
  }

  /** Deletes the state on disk that no assigned task uses. */
  deleteUnused(): void {
    const used = new Set(this.all.map(keyOf));
    for (const name of this.#database?.names ?? []) if (!used.has(name)) this.#database?.drop(name);
  }

  close(): void {
    try {
      this.flush();
    } finally {
      this.byTask.clear();
      this.#database?.close();
    }
  }

  async #verifySlowly(steps: Iterator<void>): Promise<void> {
    const { cluster, signal } = this.#context;
    const { clock } = cluster;
    while (!signal.aborted) {
      const beganMs = clock.monotonic();
      if (steps.next().done) return;
      await sleep(clock, 1 + PAUSE_FACTOR * (clock.monotonic() - beganMs), signal);
    }
  }

  #changelogsOf({ definition, partition }: TaskSpec): Omit<LocalStore, "store">[] {
    const { plan } = this.#context;
    return definition.operators.map((operator) => ({
      operator,
      topic: plan.changelogOf(operator),
      partition,
    }));
  }
}

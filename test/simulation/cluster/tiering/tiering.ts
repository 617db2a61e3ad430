// Adds tiered storage to a simulated cluster: the store, its faults, clients and checkers.

import { type Random, sleep } from "@odradek/base";
import { loadTiering } from "@odradek/broker/features/tiering/load";
import type { Logger } from "@odradek/network";
import { Manifests } from "../../checkers/tiering/manifests.ts";
import { checkSwept, checkUploaded } from "../../checkers/tiering/tiering_progress.ts";
import type { NodeOptions } from "../../node/composition.ts";
import type { Properties } from "../../node/properties.ts";
import { between } from "../../workload/chances.ts";
import type { Fault } from "../faults.ts";
import { clusterOf, rest } from "../surroundings.ts";
import { configure, type TieringContext, type TieringOptions } from "./context.ts";
import { ManagedTopic } from "./managed_topic.ts";
import { readBacklogs, ShareReader } from "./readers.ts";
import { nodeProperties, SWEEP_DELAY_MS, tieredConfigs } from "./settings.ts";
import { Store } from "./store.ts";
import { disturbStore, LATE_MS_MAX } from "./store_faults.ts";
import { Takeover } from "./takeovers.ts";
import { UncleanTopic } from "./unclean_topic.ts";

// An import during a seed would take real time, in which simulated time passes.
await loadTiering();

const CHECK_MS = 200;
/** By then, the first topics have uploaded segments. */
const WARM_UP_MS = 8000;
const FINISH_MS_MAX = 240_000;
/** A rebuild takes fewer disk operations than this. */
const REBUILD_OPERATIONS = 60;

export class Tiering {
  readonly properties: Properties;
  readonly #context: TieringContext;
  readonly #random: Random;
  readonly #shareReader: ShareReader;
  readonly #unclean: UncleanTopic;
  #managed: ManagedTopic | undefined;

  constructor(options: TieringOptions) {
    const { world, coverage, machines } = options;
    const store = new Store(world, coverage);
    const { objects } = store.bucket;
    const manifests = new Manifests({ world, machines, objects, sweptAfterMs: 2 * SWEEP_DELAY_MS });
    store.bucket.changed = (kind, key) => {
      world.transcript.note("store", kind, key);
      store.count(kind, key);
      manifests.changed(kind, key);
    };
    this.#context = { ...options, store, manifests, admin: clusterOf(world, "tiering").admin };
    this.#random = world.chance();
    this.properties = nodeProperties(this.#random);
    this.#shareReader = new ShareReader(this.#context);
    this.#unclean = new UncleanTopic(this.#context);
  }

  get context(): TieringContext {
    return this.#context;
  }

  /** The lowest of the numbers of uploads, remote reads and rebuilds. */
  get leastActivity(): number {
    const events = ["segments uploaded", "remote reads", "replicas rebuilt"] as const;
    return Math.min(...events.map((event) => this.#context.coverage.of(event)));
  }

  isUploading(node: string, path: string): boolean {
    return this.#context.store.isUploading(node, path);
  }

  hooksOf(node: string, logger: Logger): Pick<NodeOptions, "logger" | "tiered"> {
    const info = (line: unknown): void => {
      if (typeof line === "string" && line.startsWith("Rebuilding ")) this.#rebuilding(node, line);
    };
    return {
      logger: { ...logger, info },
      tiered: (process) => this.#context.store.connect(node, process, logger),
    };
  }

  /** These partition the network, so they take turns with its other faults. */
  networkFaults(weight: number): (readonly [number, Fault])[] {
    const takeover = new Takeover(this.#context);
    return [
      [weight, () => takeover.run()],
      [weight, () => this.#unclean.electUncleanly()],
    ];
  }

  async firstTakeover(): Promise<void> {
    if (await this.#context.faults.rest(WARM_UP_MS)) await new Takeover(this.#context).run();
  }

  /** Resolves after the faults, once the last late write has landed. */
  async disturbStore(): Promise<void> {
    await disturbStore(this.#context);
    await sleep(this.#context.world.clock, LATE_MS_MAX);
  }

  /** Resolves after the clients have stopped. */
  async run(): Promise<void> {
    const context = this.#context;
    this.#checkAtIntervals();
    await Promise.all([
      ...context.tieredTopics.map((topic) => this.#enable(topic)),
      this.#manageTopics(),
      this.#unclean.create(),
      this.#shareReader.run(),
      readBacklogs(context),
    ]);
  }

  /** The checks after the faults. */
  async finish(): Promise<void> {
    const { world, machines, manifests, store } = this.#context;
    const deadline = world.clock.schedule(FINISH_MS_MAX, () =>
      world.fail("liveness", `The tiered topics were not read within ${FINISH_MS_MAX} ms`),
    );
    await this.#closeGaps();
    await checkUploaded(world, manifests);
    // Only a new term sweeps the objects of late PUTs. A restart also empties the caches.
    for (const { name } of machines) store.restartService(name);
    await Promise.all([
      this.#shareReader.finish(),
      this.#managed?.finish(),
      this.#unclean.finish(),
      checkSwept(world, manifests),
    ]);
    deadline.cancel();
  }

  /**
   * Replicas may start at different offsets when tiering is enabled, so an early election can halt
   * it. This is the documented repair. `Manifests` fails if it deletes a retained record.
   */
  async #closeGaps(): Promise<void> {
    const { manifests, admin } = this.#context;
    for (const { partition: replica, remote } of [...manifests.replicas()]) {
      const { topic, partition, isLeader } = replica;
      const offset = replica.log.logStartOffset;
      if (!isLeader || !remote?.highest.segments.length) continue;
      if (offset <= remote.highest.endOffset) continue;
      await admin.deleteRecords([{ topic, partition, offset }]);
    }
  }

  #checkAtIntervals(): void {
    this.#context.manifests.check();
    this.#context.world.clock.schedule(CHECK_MS, () => this.#checkAtIntervals());
  }

  /** The topic may have records by then. */
  async #enable(topic: string): Promise<void> {
    const context = this.#context;
    context.manifests.watch(topic, { firstRetained: context.firstOffset });
    while (await rest(context, this.#random.below(5000))) {
      if (!context.topics.some(({ name }) => name === topic)) continue;
      return await configure(context, topic, tieredConfigs(this.#random));
    }
  }

  async #manageTopics(): Promise<void> {
    for (let number = 1; !this.#context.stopping.aborted; number++) {
      this.#managed = new ManagedTopic(this.#context, `tiered-${number}`);
      await this.#managed.run();
    }
  }

  /** Some nodes are killed while they replace a log. */
  #rebuilding(node: string, line: string): void {
    const { world, coverage, faults, machines, stopping } = this.#context;
    coverage.count("replicas rebuilt");
    world.transcript.note(node, "info", line);
    if (stopping.aborted || faults.isSuspended || this.#random.below(6) > 0) return;
    coverage.count("kills during a rebuild");
    faults.noted(node, "will be killed during its rebuild");
    const machine = machines.find(({ name }) => name === node);
    machine?.crashAfter(between(this.#random, 1, REBUILD_OPERATIONS), "kill");
  }
}

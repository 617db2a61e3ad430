// Three instances of @odradek/streams on real nodes, under faults of instances, single requests,
// nodes and the network. Their committed results must equal those of an undisturbed run.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Random, reason, sleep } from "@odradek/base";
import { Cluster } from "@odradek/client";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { Produce } from "@odradek/protocol/messages/produce";
import { SyncGroup } from "@odradek/protocol/messages/sync_group";
import { TxnOffsetCommit } from "@odradek/protocol/messages/txn_offset_commit";
import {
  hopping,
  type StreamsOptions,
  session,
  sliding,
  tumbling,
  type Windowing,
} from "@odradek/streams";
import { Brokers } from "../client/brokers.ts";
import type { RequestFault } from "../client/faulty_socket.ts";
import { ClusterFaults } from "../cluster/faults.ts";
import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { oneOf } from "../workload/chances.ts";
import { runToEnd } from "../world/run_to_end.ts";
import { World } from "../world/world.ts";
import { InstanceProcess } from "./instance_process.ts";
import { CLICKS, ClickSource, differenceOf, isDrained, pipeline, readResults } from "./pipeline.ts";

const FAULTS_MS = 45_000;
const RECOVERY_MS_MAX = 180_000;
const SESSION_TIMEOUT_MS = 4000;
const WINDOWS = [
  tumbling({ sizeMs: 100, graceMs: 10 }),
  hopping({ sizeMs: 100, advanceMs: 40, graceMs: 10 }),
  sliding({ sizeMs: 20, graceMs: 20 }),
  session({ gapMs: 15, graceMs: 5 }),
];
const CRITICAL_APIS = [EndTxn, EndTxn, TxnOffsetCommit, Produce, SyncGroup];
const REQUEST_FAULTS: readonly RequestFault[] = ["request lost", "response lost", 1000, 6000];

export async function simulateStreams(seed: number, options: SeedOptions = {}): Promise<Outcome> {
  const world = new World(seed, options.print);
  const folder = mkdtempSync(join(tmpdir(), "odradek-streams-"));
  const simulation = new StreamsSimulation(world, folder);
  await runToEnd(world, () => simulation.run()).finally(() => rmSync(folder, { recursive: true }));
  const { violation, clock } = world;
  const failure = violation && { checker: violation.checker, message: violation.message };
  return { seed, simulatedMs: clock.monotonic(), ...simulation.totals, failure };
}

/** The nodes do not sync, so a power loss could lose committed transactions. */
class LosslessFaults extends ClusterFaults {
  override mayLoseData(): boolean {
    return false;
  }
}

class StreamsSimulation {
  readonly totals = {
    faults: 0,
    acknowledged: 0,
    read: 0,
    starts: 0,
    powerLosses: 0,
    coverage: {} as Record<string, number>,
  };
  readonly #world: World;
  readonly #folder: string;
  readonly #random: Random;
  readonly #brokers: Brokers;
  readonly #kafka: Cluster;
  readonly #window: Windowing;
  readonly #faultsEnd = new AbortController();

  constructor(world: World, folder: string) {
    this.#world = world;
    this.#folder = folder;
    this.#random = world.chance();
    this.#window = oneOf<Windowing>(this.#random, WINDOWS);
    const nodes = this.#random.below(3) === 0 ? 3 : 1;
    this.#brokers = new Brokers(world, { nodes, sessionTimeoutMs: SESSION_TIMEOUT_MS });
    const ports = {
      transport: world.network.transport("operator"),
      clock: world.clock,
      random: world.chance(),
    };
    this.#kafka = new Cluster({ ...ports, bootstrap: this.#brokers.addresses });
  }

  async run(): Promise<void> {
    const world = this.#world;
    const { machines } = this.#brokers;
    const source = new ClickSource(this.#random.below(2 ** 30), 20);
    for (const machine of machines) machine.powerOn();
    await this.#until("the nodes serve", async () => this.#brokers.areServing);
    await source.prepare(this.#kafka, ["disturbed", "undisturbed"]);
    const coverage = { count: (name: string) => this.#count(name) };
    const faults = new LosslessFaults({
      world,
      machines,
      coverage,
      isSynced: false,
      stopping: this.#faultsEnd.signal,
      pauseMsMax: 50_000,
    });
    const standbys = this.#random.below(2);
    const supervising = Promise.all(["a", "b", "c"].map((name) => this.#supervise(name, standbys)));
    const running = Promise.all([faults.run(), this.#produce(source)]);
    await sleep(world.clock, FAULTS_MS);
    this.#faultsEnd.abort();
    faults.heal();
    await running;
    const actual = await this.#finish("disturbed", await supervising);
    const expected = await this.#finish("undisturbed", [this.#start("undisturbed", {})]);
    const difference = differenceOf(actual, expected);
    this.totals.read = actual.length;
    if (difference !== undefined) world.fail("streams_results", difference);
  }

  async #produce(source: ClickSource): Promise<void> {
    await using producer = this.#kafka.producer({ deliveryTimeoutMs: RECOVERY_MS_MAX });
    while (await this.#rest(3000)) {
      await producer.sendAll(CLICKS, source.next(40));
      this.totals.acknowledged += 40;
    }
    await producer.sendAll(CLICKS, source.last());
  }

  /** Disturbs and restarts one instance. Returns its last process. */
  async #supervise(name: string, standbys: number): Promise<InstanceProcess> {
    const { below } = this.#random;
    const options = {
      standbys,
      cacheBytes: below(2) * 1e6,
      instanceId: below(3) === 0 ? name : undefined,
    };
    let stateDirectory = below(2) === 0 ? join(this.#folder, name) : undefined;
    let process = this.#start("disturbed", { ...options, stateDirectory });
    while (await this.#rest(16_000)) {
      const fault = oneOf(this.#random, [
        "killed",
        "killed",
        "paused",
        "paused",
        "stopped",
        "spared",
      ]);
      await this.#strikeRequest(process);
      this.#count(`instances ${fault} at a faulty request`);
      this.#world.transcript.note(name, fault);
      if (fault === "paused") process.pause(below(3 * SESSION_TIMEOUT_MS));
      if (fault === "paused" || fault === "spared") continue;
      if (fault === "stopped") await process.kafka.close();
      stateDirectory = process.kill();
      await this.#rest(4000);
      process = this.#start("disturbed", { ...options, stateDirectory });
    }
    return process;
  }

  /** Resolves when a request of a transaction or rebalance is delayed or lost, or after a while. */
  async #strikeRequest(process: InstanceProcess): Promise<void> {
    const { key } = oneOf(this.#random, CRITICAL_APIS);
    const struck = Promise.withResolvers<void>();
    process.faultOf = (sent) => {
      if (sent !== key) return 0;
      struck.resolve();
      return oneOf(this.#random, REQUEST_FAULTS);
    };
    await Promise.race([struck.promise, this.#rest(6000)]);
    process.faultOf = () => 0;
  }

  #start(id: string, options: StreamsOptions): InstanceProcess {
    const name = `instance-${++this.totals.starts}`;
    const timing = {
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      commitIntervalMs: 1000,
      maxWaitMs: 3000,
    };
    const process = new InstanceProcess({
      world: this.#world,
      brokers: this.#brokers,
      name,
      topology: pipeline(id, this.#window),
      options: { ...timing, ...options },
      run: { deadLetters: `${id}.dead` },
    });
    void process.ended.then((error) => {
      // The last commit of a shutdown may fail.
      if (error === undefined || !process.isAlive || reason(error).startsWith("Stopped with"))
        return;
      this.#world.fail("no_bugs", `${name} has failed: ${(error as Error).stack}`);
    });
    return process;
  }

  async #finish(id: string, processes: readonly InstanceProcess[]): Promise<string[]> {
    await this.#until(`the ${id} run is complete and healthy`, async () => {
      const isHealthy = processes.every(({ instance }) => instance.health === "reading");
      return isHealthy && this.#brokers.areServing && (await isDrained(this.#kafka, id));
    });
    await Promise.all(processes.map(({ kafka }) => kafka.close()));
    return await readResults(this.#kafka, id);
  }

  #count(name: string): void {
    this.totals.faults++;
    this.totals.coverage[name] = (this.totals.coverage[name] ?? 0) + 1;
  }

  /** Returns false once the faults have ended. */
  #rest(msMax: number): Promise<boolean> {
    return sleep(this.#world.clock, this.#random.below(msMax), this.#faultsEnd.signal).then(
      () => true,
      () => false,
    );
  }

  async #until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const { clock } = this.#world;
    const timer = clock.schedule(RECOVERY_MS_MAX, () =>
      this.#world.fail("liveness", `Timed out until ${what}`),
    );
    while (!(await holds().catch(() => false))) await sleep(clock, 1000);
    timer.cancel();
  }
}

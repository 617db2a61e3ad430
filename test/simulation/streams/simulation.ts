// Three instances of @odradek/streams on real nodes, under faults of instances, single requests,
// nodes and the network. They run a generated topology live or on a backlog, and an undisturbed
// instance does the opposite. Both must commit the results of the test driver.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Random, reason, sleep } from "@odradek/base";
import { Cluster } from "@odradek/client";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { Produce } from "@odradek/protocol/messages/produce";
import { SyncGroup } from "@odradek/protocol/messages/sync_group";
import { TxnOffsetCommit } from "@odradek/protocol/messages/txn_offset_commit";
import type { StreamsOptions } from "@odradek/streams";
import { Brokers } from "../client/brokers.ts";
import type { RequestFault } from "../client/faulty_socket.ts";
import { ClusterFaults } from "../cluster/faults.ts";
import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { oneOf } from "../workload/chances.ts";
import { runToEnd } from "../world/run_to_end.ts";
import { World } from "../world/world.ts";
import { InstanceProcess } from "./instance_process.ts";
import {
  asCopied,
  ClickSource,
  differenceOf,
  generateShape,
  isDrained,
  type PipelineShape,
  pipeline,
  readResults,
} from "./pipeline.ts";

const FAULTS_MS = 30_000;
const RECOVERY_MS_MAX = 180_000;
const SESSION_TIMEOUT_MS = 4000;
const BATCHES = 16;
const BATCH_RECORDS = 12;
const CRITICAL_APIS = [EndTxn, EndTxn, TxnOffsetCommit, Produce, SyncGroup];
const REQUEST_FAULTS: readonly RequestFault[] = ["request lost", "response lost", 1000, 8000];
/** Longer than a session and the rebalance after it, but shorter than the transaction timeout. */
const LATE_COMMIT_MS = 8000;
/** Longer than the transaction timeout. */
const OUTAGE_MS = 11_000;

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
  readonly #shape: PipelineShape;
  readonly #faultsEnd = new AbortController();
  #expected: string[] | undefined;

  constructor(world: World, folder: string) {
    this.#world = world;
    this.#folder = folder;
    this.#random = world.chance();
    this.#shape = generateShape(this.#random);
    world.transcript.note("topology", JSON.stringify(this.#shape));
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
    const source = new ClickSource(this.#random.below(2 ** 30), this.#shape);
    for (const machine of machines) machine.powerOn();
    await this.#until("the nodes serve", async () => this.#brokers.areServing);
    await source.prepare(this.#kafka, ["disturbed", "undisturbed"]);
    const isLive = this.#random.below(3) > 0;
    if (!isLive) {
      const single = this.#start("undisturbed", {});
      await this.#produce(source, 500);
      await this.#check("undisturbed", [single], source);
    }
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
    const running = Promise.all([
      faults.run(),
      isLive && this.#produce(source, (2 * FAULTS_MS) / BATCHES),
    ]);
    await sleep(world.clock, FAULTS_MS);
    this.#faultsEnd.abort();
    faults.heal();
    await running;
    await this.#check("disturbed", await supervising, source);
    if (isLive) await this.#check("undisturbed", [this.#start("undisturbed", {})], source);
    await this.#startOnCopy("disturbed");
  }

  /** No history of faults may make a complete copy look inconsistent, which stops the instance. */
  async #startOnCopy(id: string): Promise<void> {
    const { admin } = this.#kafka;
    await this.#until("the offsets are copied", async () => {
      await admin.alterGroupOffsets(id, (await admin.listGroupOffsets(id)).map(asCopied));
      return true;
    });
    const { instance, kafka } = this.#start(id, {});
    await this.#until("the copy runs", async () => {
      return instance.tasks.length > 0 && instance.tasks.every(({ state }) => state === "running");
    });
    await kafka.close();
  }

  async #produce(source: ClickSource, restMsMax: number): Promise<void> {
    await using producer = this.#kafka.producer({ deliveryTimeoutMs: RECOVERY_MS_MAX });
    for (let i = 0; i < BATCHES; i++) {
      await this.#rest(restMsMax);
      await source.write(producer, BATCH_RECORDS);
      this.totals.acknowledged += BATCH_RECORDS;
    }
    await source.finish(producer);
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
    while (await this.#rest(12_000)) {
      const fault = oneOf(this.#random, [
        "killed",
        "killed",
        "paused",
        "paused",
        "stopped",
        "spared",
        "overtaken",
        "aborted",
      ]);
      if (fault === "overtaken") await this.#commitLate(process);
      else if (fault === "aborted") await this.#failTransaction(process);
      else await this.#strikeRequest(process);
      this.#count(`instances ${fault} at a faulty request`);
      this.#world.transcript.note(name, fault);
      if (fault === "paused") process.pause(below(3 * SESSION_TIMEOUT_MS));
      if (fault !== "killed" && fault !== "stopped") continue;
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
    await this.#untilRequest(process, (sent) =>
      sent === key ? oneOf(this.#random, REQUEST_FAULTS) : 0,
    );
  }

  /** A transaction with records commits while the next owner of its tasks is restoring them. */
  async #commitLate(process: InstanceProcess): Promise<void> {
    let hasRecords = false;
    await this.#untilRequest(process, (key) => {
      hasRecords ||= key === Produce.key;
      if (!hasRecords || key !== EndTxn.key) return 0;
      process.pause(LATE_COMMIT_MS);
      return LATE_COMMIT_MS;
    });
  }

  /** The instance keeps its tasks, so no other owner's changelog records replace its writes. */
  async #failTransaction(process: InstanceProcess): Promise<void> {
    const faultOf = (key: number): RequestFault => (key === Produce.key ? "request lost" : 0);
    await this.#untilRequest(process, faultOf);
    process.faultOf = faultOf;
    await sleep(this.#world.clock, OUTAGE_MS);
    process.faultOf = () => 0;
  }

  /** Injects faults until one has hit a request, or for a while. */
  async #untilRequest(
    process: InstanceProcess,
    faultOf: InstanceProcess["faultOf"],
  ): Promise<void> {
    const struck = Promise.withResolvers<void>();
    process.faultOf = (key) => {
      const fault = faultOf(key);
      if (fault !== 0) struck.resolve();
      return fault;
    };
    await Promise.race([struck.promise, this.#rest(6000)]);
    process.faultOf = () => 0;
  }

  #start(id: string, options: StreamsOptions): InstanceProcess {
    const name = `instance-${++this.totals.starts}`;
    const { below } = this.#random;
    const lookUp = () => sleep(this.#world.clock, below(id === "disturbed" ? 400 : 40));
    const timing = {
      maxLeadRecords: below(2) === 0 ? 24 : 25_000,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      commitIntervalMs: 1000,
      maxWaitMs: 3000,
    };
    const process = new InstanceProcess({
      world: this.#world,
      brokers: this.#brokers,
      name,
      topology: pipeline(id, this.#shape, lookUp),
      options: { ...timing, ...options },
      run: {
        deadLetters: `${id}.dead`,
        concurrency: 4,
        order: below(2) === 0 ? "key" : "partition",
      },
    });
    void process.ended.then((error) => {
      // The last commit of a shutdown may fail.
      if (error === undefined || !process.isAlive || reason(error).startsWith("Stopped with"))
        return;
      this.#world.fail("no_bugs", `${name} has failed: ${(error as Error).stack}`);
    });
    return process;
  }

  async #check(
    id: string,
    processes: readonly InstanceProcess[],
    source: ClickSource,
  ): Promise<void> {
    await this.#until(`the ${id} run is complete and healthy`, async () => {
      const isHealthy = processes.every(({ instance }) => instance.health === "reading");
      return isHealthy && this.#brokers.areServing && (await isDrained(this.#kafka, id));
    });
    await Promise.all(processes.map(({ kafka }) => kafka.close()));
    const actual = await readResults(this.#kafka, id);
    const difference = differenceOf(actual, (this.#expected ??= await source.expected()));
    this.totals.read = actual.length;
    if (difference !== undefined) this.#world.fail("streams_results", `${id}: ${difference}`);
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

// Three combined nodes in three racks, producers that want every record to be safe, consumers
// alone, in a group and by racks, and everything that can go wrong with machines and the network
// between them: written and read for some minutes of simulated time, then healed, and compared with
// what the clients were told.

import { contentLines } from "@odradek/metadata/testing/image_of";
import { Administrator, slowLargeWrites } from "../administration/administrator.ts";
import { ClusterTarget } from "../administration/cluster_target.ts";
import { watchOpenFiles } from "../checkers/storage/open_files.ts";
import { ExactlyOnce } from "../checkers/exactly_once.ts";
import { History } from "../checkers/history.ts";
import { startNode, type SimulatedNode } from "../node/composition.ts";
import type { Failure, Outcome, SeedOptions } from "../run/outcome.ts";
import { names, watchedClient } from "../world/clients.ts";
import { transcriptLogger } from "../world/log_lines.ts";
import { Machine } from "../world/machine.ts";
import { watchUnhandled } from "../world/unhandled.ts";
import { World } from "../world/world.ts";
import { Aging, isAgedSeed } from "./age/aging.ts";
import { auditGroup, electPreferred, makeTopics } from "./clients/admin.ts";
import { consume } from "./clients/consumers.ts";
import { Probes } from "./clients/probes.ts";
import { writeKeyed } from "./clients/keyed_writes.ts";
import { LatestValues } from "../checkers/storage/compaction.ts";
import { Coverage } from "./coverage.ts";
import { checkAll } from "./ending.ts";
import { ClusterFaults } from "./faults.ts";
import { beMember } from "./clients/members.ts";
import { produce } from "./clients/producers.ts";
import { type ClusterProperties, clusterProperties, hostOf, NODES } from "./properties.ts";
import { ReplicaFaults } from "./moments/replica_faults.ts";
import { staleDns } from "./moments/stale_dns.ts";
import { Outages } from "./outages/outages.ts";
import { readNear } from "./clients/rack_readers.ts";
import type { ClientSurroundings } from "./surroundings.ts";
import { TERMS } from "./terms.ts";
import { transact } from "./clients/transactional.ts";
import { ClusterWatch } from "./watch.ts";
import { work } from "./clients/workers.ts";

export interface ClusterExtent {
  /** Simulated, in which there are faults. */
  readonly faultsMs: number;
  /** What a seed must have done to count. */
  readonly least: {
    readonly faults: number;
    readonly acknowledged: number;
    readonly leaderChanges: number;
  };
}

const EXTENT: ClusterExtent = {
  faultsMs: 600_000,
  least: { faults: 40, acknowledged: 2000, leaderChanges: 5 },
};
const PRODUCERS = 3;
const CONSUMERS = 1;
const RACK_READERS = 2;
const MEMBERS = 3;
const TRANSACTIONAL = 2;
const WORKERS = 2;
/** Between two faults of machines, and between two of the network. */
const PAUSE_MS_MAX = 30_000;
/** At most, without faults, until everything works again. */
const HEALED_MS = 120_000;

export async function simulateCluster(
  seed: number,
  { print, reactors, extent = EXTENT }: SeedOptions & { readonly extent?: ClusterExtent } = {},
): Promise<Outcome> {
  const simulation = new ClusterSimulation(new World(seed, print), { reactors, extent });
  await simulation.run(isAgedSeed(seed));
  return simulation.outcome(seed);
}

class ClusterSimulation {
  readonly #world: World;
  readonly #extent: ClusterExtent;
  readonly #machines: readonly Machine<SimulatedNode>[];
  readonly #coverage = new Coverage();
  readonly #faults: ClusterFaults;
  readonly #watch: ClusterWatch;
  readonly #aging: Aging;
  readonly #probes: Probes;
  readonly #outages: Outages;
  readonly #administrator: Administrator;
  readonly #latest: LatestValues;
  readonly #surroundings: ClientSurroundings;
  readonly #stopping = new AbortController();
  readonly #faulting = new AbortController();

  constructor(
    world: World,
    { reactors, extent }: {
      readonly reactors: number | undefined;
      readonly extent: ClusterExtent;
    },
  ) {
    this.#world = world;
    this.#extent = extent;
    const properties = clusterProperties(world.chance(), reactors);
    this.#aging = new Aging(world, properties.layout.logDirs);
    this.#machines = NODES.map((id) =>
      new Machine({
        world,
        name: hostOf(id),
        start: async (process, fatal) => {
          await this.#aging.beforeStart(hostOf(id), process);
          return await startNode(process, {
            properties: properties.textOf(id),
            logger: transcriptLogger(world, process),
            onRelease: (...released) => this.#watch.released(hostOf(id), ...released),
            starting: (partitions) => this.#watch.starting(hostOf(id), partitions),
            fatal,
          });
        },
      })
    );
    const watched = { world, machines: this.#machines, coverage: this.#coverage };
    const { isSynced, layout, scrubIntervalMs } = properties;
    if (layout.logDirs.length > 1) this.#coverage.count("clusters with several log directories");
    const stopping = this.#faulting.signal;
    const pauseMsMax = PAUSE_MS_MAX;
    const more = (faults: ClusterFaults) => [
      ...new ReplicaFaults({ ...watched, isSynced, stopping }, faults).ofNetwork,
      [3, staleDns(world, this.#coverage, faults)] as const,
    ];
    this.#faults = new ClusterFaults({ ...watched, isSynced, stopping, more, pauseMsMax });
    this.#watch = new ClusterWatch({ ...watched, isSynced, logDirs: layout.logDirs });
    for (const machine of this.#machines) {
      machine.watchers.push({ ending: () => this.#checkBugs(machine) });
    }
    this.#surroundings = {
      world,
      history: new History(world, TERMS.mayShow),
      exactlyOnce: new ExactlyOnce(world),
      witness: this.#watch,
      coverage: this.#coverage,
      topics: [],
      tally: { acknowledged: 0, failed: 0, read: 0 },
      isWhole: () => this.#faults.isWhole,
      stopping: this.#stopping.signal,
    };
    this.#latest = new LatestValues(world);
    this.#probes = new Probes(this.#surroundings, this.#machines);
    const parts = { faults: this.#faults, watch: this.#watch, probes: this.#probes };
    this.#outages = new Outages({ ...watched, ...parts, layout, scrubIntervalMs });
    this.#administrator = this.#makeAdministrator(properties);
  }

  #makeAdministrator({ layout, cleanerBytesPerSecond }: ClusterProperties): Administrator {
    const world = this.#world;
    const administrator = new Administrator({
      world,
      target: new ClusterTarget(world, this.#machines, layout.logDirs),
      pauseMsMax: 4000,
      cleanerBytesPerSecond,
      count: (event) => this.#coverage.count(event),
    });
    for (const machine of this.#machines) {
      const { name, disk, watchers } = machine;
      slowLargeWrites(disk);
      watchOpenFiles(world, machine);
      watchers.push({ operation: (...event) => administrator.observe(name, ...event) });
    }
    return administrator;
  }

  async run(isAged: boolean): Promise<void> {
    const unwatch = watchUnhandled(this.#world);
    try {
      for (const machine of this.#machines) machine.powerOn();
      if (isAged) await this.#aging.prepare(this.#machines);
      this.#watch.begin();
      await this.#runFaulty();
      if (this.#world.violation === undefined) await this.#runHealed();
    } finally {
      this.#watch.end();
      unwatch();
    }
  }

  outcome(seed: number): Outcome {
    const { violation, clock } = this.#world;
    const { acknowledged, read } = this.#surroundings.tally;
    const sum = (of: (machine: Machine<SimulatedNode>) => number): number =>
      this.#machines.reduce((all, machine) => all + of(machine), 0);
    const failure: Failure | undefined = violation === undefined ? this.#tooLittle() : {
      checker: violation.checker,
      message: violation.message,
    };
    return {
      seed,
      simulatedMs: clock.monotonic(),
      faults: this.#faults.count,
      acknowledged,
      read,
      starts: sum(({ starts }) => starts),
      powerLosses: sum(({ powerLosses }) => powerLosses),
      coverage: {
        ...this.#coverage.all,
        "connections moved": this.#world.network.takenOver,
        "early ends of sockets": this.#world.network.endedEarly,
        "operations failed by I/O errors": sum(({ disk }) => disk.faults.counts.failed),
        "operations that hung": sum(({ disk }) => disk.faults.counts.hung),
        "writes without space": sum(({ disk }) => disk.faults.counts.full),
      },
      failure,
    };
  }

  #tooLittle(): Failure | undefined {
    const { least } = this.#extent;
    const isEnough = this.#faults.count >= least.faults &&
      this.#surroundings.tally.acknowledged >= least.acknowledged &&
      this.#coverage.of("leader changes") >= least.leaderChanges;
    if (isEnough) return undefined;
    return { checker: "amount", message: `Not enough has happened: ${JSON.stringify(least)}` };
  }

  async #runFaulty(): Promise<void> {
    const surroundings = this.#surroundings;
    const clients = [
      makeTopics(surroundings),
      ...this.#aging.clients(surroundings),
      electPreferred(surroundings),
      auditGroup(surroundings),
      writeKeyed(surroundings, this.#latest),
      this.#probes.run(),
      this.#administrator.run(surroundings.stopping),
      ...names("producer", PRODUCERS).map((name) => produce(name, surroundings)),
      ...names("consumer", CONSUMERS).map((name) => consume(name, surroundings)),
      ...names("near", RACK_READERS).map((name) => readNear(name, surroundings)),
      ...names("member", MEMBERS).map((name) => beMember(name, surroundings)),
      ...names("mover", TRANSACTIONAL).map((name) => transact(name, surroundings)),
      ...names("worker", WORKERS).map((name) => work(name, surroundings)),
    ];
    const running = [this.#faults.run(), this.#outages.run(), ...clients]
      .map((one) => watchedClient(this.#world, one));
    await this.#world.runUntil(this.#extent.faultsMs);
    // Long outages suspend the other faults, so a seed may need more time to reach its minimum.
    if (this.#tooLittle() !== undefined) {
      await this.#world.runUntil(this.#world.clock.monotonic() + this.#extent.faultsMs / 2);
    }
    this.#faulting.abort();
    this.#faults.heal();
    this.#stopping.abort();
    const ended = await this.#world.runFor(Promise.all(running), HEALED_MS);
    this.#world.expect(ended !== undefined, "liveness", () =>
      `Clients did not come to an end within ${HEALED_MS} ms`);
  }

  async #runHealed(): Promise<void> {
    const world = this.#world;
    const checking = checkAll(this.#surroundings).catch((error: unknown) => {
      world.fail("liveness", `Nothing broken is left, and still: ${String(error)}`);
    });
    const checked = await world.runFor(checking, HEALED_MS);
    world.expect(checked !== undefined, "liveness", () =>
      `${HEALED_MS} ms were not enough to write and read all, with all replicas in sync`);
    // Its checks have their own deadlines.
    await world.runFor(watchedClient(world, this.#administrator.finish()), Infinity);
    await world.runUntil(world.clock.monotonic() + 2000);
    for (const machine of this.#machines) this.#checkBugs(machine);
    if (world.violation !== undefined || checked === undefined) return;
    this.#checkImages();
    for (const name of checked) this.#watch.checkEqual(name);
    this.#watch.checkCompacted(this.#latest);
    this.#surroundings.history.finish();
  }

  #checkBugs({ name, running }: Machine<SimulatedNode>): void {
    const bugs = running?.bugs() ?? 0;
    this.#world.expect(bugs === 0, "no_bugs", () => `Requests to ${name} have met ${bugs} bugs`);
  }

  /** Everybody has folded the same records into the same image. */
  #checkImages(): void {
    const images = this.#machines.flatMap(({ name, program }) =>
      program === undefined ? [] : [{ name, image: program.controller.image }]
    );
    this.#world.expect(images.length === NODES.length, "liveness", () =>
      `Only ${images.map(({ name }) => name).join(", ")} serve in the end`);
    for (const one of images) {
      for (const other of images) {
        if (one.image.endOffset !== other.image.endOffset) continue;
        const [mine, theirs] = [contentLines(one.image), contentLines(other.image)];
        this.#world.expect(mine.join("\n") === theirs.join("\n"), "metadata_image", () =>
          `${one.name} and ${other.name} have other metadata below ${one.image.endOffset}`);
      }
    }
  }
}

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
import { Backups } from "./backup/backups.ts";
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
import { BACKUP, type ClusterExtent, GENERAL, type Profile, TIERED } from "./profiles.ts";
import { type ClusterProperties, clusterProperties, hostOf, NODES } from "./properties.ts";
import { ReplicaFaults } from "./moments/replica_faults.ts";
import { staleDns } from "./moments/stale_dns.ts";
import { Outages } from "./outages/outages.ts";
import { readNear } from "./clients/rack_readers.ts";
import type { ClientSurroundings } from "./surroundings.ts";
import { TERMS } from "./terms.ts";
import { Tiering } from "./tiering/tiering.ts";
import { transact } from "./clients/transactional.ts";
import { ClusterWatch } from "./watch.ts";
import { work } from "./clients/workers.ts";

/** Between two faults of machines, and between two of the network. */
const PAUSE_MS_MAX = 30_000;
/** At most, without faults, until everything works again. */
const HEALED_MS = 120_000;
const MS_PER_OUTPUT = 500;

interface ClusterOptions extends SeedOptions {
  readonly profile?: Profile;
  /** Overrides that of the profile. */
  readonly extent?: ClusterExtent;
}

export async function simulateCluster(
  seed: number,
  options: ClusterOptions = {},
): Promise<Outcome> {
  const { print, reactors, profile = GENERAL, extent = profile.extent } = options;
  const world = new World(seed, print);
  const simulation = new ClusterSimulation(world, { ...profile, extent }, { seed, reactors });
  await simulation.run(isAgedSeed(seed));
  return simulation.outcome(seed);
}

export function simulateTieredCluster(seed: number, options?: ClusterOptions): Promise<Outcome> {
  return simulateCluster(seed, { ...options, profile: TIERED });
}

export function simulateBackups(seed: number, options?: ClusterOptions): Promise<Outcome> {
  return simulateCluster(seed, { ...options, profile: BACKUP });
}

class ClusterSimulation {
  readonly #world: World;
  readonly #profile: Profile;
  readonly #machines: readonly Machine<SimulatedNode>[];
  readonly #coverage = new Coverage();
  readonly #faults: ClusterFaults;
  readonly #watch: ClusterWatch;
  readonly #aging: Aging;
  readonly #probes: Probes;
  readonly #outages: Outages;
  readonly #administrator: Administrator | undefined;
  readonly #tiering: Tiering | undefined;
  readonly #backups: Backups | undefined;
  readonly #latest: LatestValues;
  readonly #surroundings: ClientSurroundings;
  readonly #stopping = new AbortController();
  readonly #faulting = new AbortController();

  constructor(
    world: World,
    profile: Profile,
    { seed, reactors }: { readonly seed: number; readonly reactors: number | undefined },
  ) {
    this.#world = world;
    this.#profile = profile;
    const properties = clusterProperties(world.chance(), reactors, profile.isSynced);
    this.#aging = new Aging(world, properties.layout.logDirs);
    this.#machines = NODES.map((id) => this.#makeMachine(id, properties));
    const watched = { world, machines: this.#machines, coverage: this.#coverage };
    const { isSynced, layout, scrubIntervalMs } = properties;
    if (layout.logDirs.length > 1) this.#coverage.count("clusters with several log directories");
    const stopping = this.#faulting.signal;
    const pauseMsMax = PAUSE_MS_MAX;
    const more = (faults: ClusterFaults) => [
      ...new ReplicaFaults({ ...watched, isSynced, stopping }, faults).ofNetwork,
      [3, staleDns(world, this.#coverage, faults)] as const,
      ...this.#tiering?.networkFaults(profile.takeoverWeight) ?? [],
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
    const { wipeWeight } = profile;
    this.#outages = new Outages({ ...watched, ...parts, layout, scrubIntervalMs, wipeWeight });
    this.#administrator = profile.hasCompaction ? this.#makeAdministrator(properties) : undefined;
    for (const machine of this.#machines) {
      watchOpenFiles(world, machine, (path) => this.#tiering?.isUploading(machine.name, path));
    }
    const topics = profile.tieredTopics(seed);
    this.#tiering = topics.length === 0 ? undefined : new Tiering({
      ...this.#surroundings,
      machines: this.#machines,
      faults: this.#faults,
      logDirs: layout.logDirs,
      tieredTopics: topics,
      firstOffset: (name) => this.#aging.firstOffset(name),
    });
    if (profile.hasBackups) this.#backups = this.#tiering && new Backups(this.#tiering.context);
  }

  #makeMachine(id: number, properties: ClusterProperties): Machine<SimulatedNode> {
    const [world, name] = [this.#world, hostOf(id)];
    return new Machine({
      world,
      name,
      start: async (process, fatal) => {
        await this.#aging.beforeStart(name, process);
        const logger = transcriptLogger(world, process);
        const more = { ...this.#tiering?.properties, ...this.#backups?.properties };
        return await startNode(process, {
          properties: properties.textOf(id, more),
          logger,
          onRelease: (...released) => this.#watch.released(name, ...released),
          starting: (partitions) => this.#watch.starting(name, partitions),
          ...this.#tiering?.hooksOf(name, logger),
          fatal,
        });
      },
    });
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
    for (const { name, disk, watchers } of this.#machines) {
      slowLargeWrites(disk);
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
    const reported = this.#profile.covered?.map((name) => [name, this.#coverage.of(name)]);
    return {
      seed,
      simulatedMs: clock.monotonic(),
      faults: this.#faults.count,
      acknowledged,
      read,
      starts: sum(({ starts }) => starts),
      powerLosses: sum(({ powerLosses }) => powerLosses),
      coverage: reported ? Object.fromEntries(reported) : {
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
    const { least } = this.#profile.extent;
    const isEnough = this.#faults.count >= least.faults &&
      this.#surroundings.tally.acknowledged >= least.acknowledged &&
      this.#coverage.of("leader changes") >= least.leaderChanges &&
      (this.#tiering?.leastActivity ?? Infinity) >= (least.tiering ?? 0);
    if (isEnough) return undefined;
    return { checker: "amount", message: `Not enough has happened: ${JSON.stringify(least)}` };
  }

  async #runFaulty(): Promise<void> {
    const surroundings = this.#surroundings;
    const { extent, topics, hasCompaction, clients: counts } = this.#profile;
    const clients = [
      makeTopics(surroundings, topics),
      ...this.#aging.clients(surroundings),
      electPreferred(surroundings),
      auditGroup(surroundings, this.#profile.auditPauseMsMax),
      hasCompaction ? writeKeyed(surroundings, this.#latest) : [],
      this.#probes.run(),
      this.#administrator?.run(surroundings.stopping) ?? [],
      ...names("producer", counts.producer).map((name) => produce(name, surroundings)),
      ...names("consumer", counts.consumer).map((name) => consume(name, surroundings)),
      ...names("near", counts.near).map((name) => readNear(name, surroundings)),
      ...names("member", counts.member).map((name) => beMember(name, surroundings)),
      ...names("mover", counts.mover).map((name) => transact(name, surroundings)),
      ...names("worker", counts.worker).map((name) => work(name, surroundings)),
      this.#tiering?.run() ?? [],
      this.#backups?.run() ?? [],
    ].flat();
    const running = [this.#injectFaults(), ...clients]
      .map((one) => watchedClient(this.#world, one));
    await this.#world.runUntil(extent.faultsMs);
    // Long outages suspend the other faults, so a seed may need more time to reach its minimum.
    if (this.#tooLittle() !== undefined) {
      await this.#world.runUntil(this.#world.clock.monotonic() + extent.faultsMs / 2);
    }
    this.#faulting.abort();
    this.#faults.heal();
    this.#stopping.abort();
    const ended = await this.#world.runFor(Promise.all(running), HEALED_MS);
    this.#world.expect(ended !== undefined, "liveness", () =>
      `Clients did not come to an end within ${HEALED_MS} ms`);
  }

  async #injectFaults(): Promise<void> {
    const { focus } = this.#profile;
    if (focus !== undefined) {
      const [machines, faults, outages] = [this.#machines, this.#faults, this.#outages];
      const random = this.#world.chance();
      return await faults.runOnly(() => focus({ machines, faults, outages, random }));
    }
    if (this.#profile.opensWithTakeover) await this.#tiering?.firstTakeover();
    await Promise.all([this.#faults.run(), this.#outages.run(), this.#tiering?.disturbStore()]);
  }

  async #runHealed(): Promise<void> {
    const world = this.#world;
    const checking = checkAll(this.#surroundings).catch((error: unknown) => {
      world.fail("liveness", `Nothing broken is left, and still: ${String(error)}`);
    });
    const outputsBefore = this.#coverage.of("outputs");
    let checked = await world.runFor(checking, HEALED_MS);
    // The last worker needs one transaction for each input that the faults have left unprocessed.
    const backlogMs = (this.#coverage.of("outputs") - outputsBefore) * MS_PER_OUTPUT;
    checked ??= await world.runFor(checking, backlogMs);
    world.expect(checked !== undefined, "liveness", () =>
      `${HEALED_MS} ms were not enough to write and read all, with all replicas in sync`);
    // Their checks have their own deadlines.
    if (this.#backups) await world.runFor(watchedClient(world, this.#backups.finish()), Infinity);
    const finishing = [this.#administrator?.finish() ?? [], this.#tiering?.finish() ?? []].flat();
    await world.runFor(Promise.all(finishing.map((one) => watchedClient(world, one))), Infinity);
    await world.runUntil(world.clock.monotonic() + 2000);
    for (const machine of this.#machines) this.#checkBugs(machine);
    if (world.violation !== undefined || checked === undefined) return;
    this.#checkImages();
    for (const name of checked) this.#watch.checkEqual(name);
    if (this.#profile.hasCompaction) this.#watch.checkCompacted(this.#latest);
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

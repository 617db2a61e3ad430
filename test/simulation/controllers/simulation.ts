// Three controllers, three brokers without partitions, operators who make and delete topics, and
// everything that can go wrong with machines and the network between them; then all is healed, and
// must come to rest with the same metadata everywhere.

import { nodeId } from "@odradek/base";
import { LinearTopics } from "../checkers/control_plane/linear_topics.ts";
import { VotersPromise } from "../checkers/control_plane/voters.ts";
import { ClusterFaults } from "../cluster/faults.ts";
import { startNode, type SimulatedNode } from "../node/composition.ts";
import type { Failure, Outcome } from "../run/outcome.ts";
import { names, watchedClient } from "../world/clients.ts";
import { transcriptLogger } from "../world/log_lines.ts";
import { Machine } from "../world/machine.ts";
import { watchUnhandled } from "../world/unhandled.ts";
import { World } from "../world/world.ts";
import { countSteps } from "./cores.ts";
import { type Coverage, type Covered, emptyCoverage } from "./coverage.ts";
import { ControlPlaneFaults } from "./faults.ts";
import { operate } from "./operators.ts";
import { BROKERS, CONTROLLERS, hostOf, type Plan, planOf, SPARE } from "./properties.ts";
import { QuorumFaults } from "./quorum_faults.ts";
import { askBothLeaders } from "./two_leaders.ts";
import { changeVoters } from "./voter_changes.ts";
import { ControllersWatch } from "./watch.ts";

export interface ControllersExtent {
  /** Simulated, in which there are faults. */
  readonly faultsMs: number;
  /** So much longer at most, until enough was accepted. */
  readonly longerMsMax: number;
  /** What a seed must have done to count. */
  readonly least: { readonly faults: number; readonly accepted: number; readonly leaders: number };
}

const EXTENT: ControllersExtent = {
  faultsMs: 300_000,
  longerMsMax: 120_000,
  least: { faults: 30, accepted: 500, leaders: 3 },
};
const OPERATORS = 3;
const PAUSE_MS_MAX = 52_000;
/** At most, without faults, until everything works again. */
const HEALED_MS = 60_000;
const LOOK_MS = 250;
const LONGER_MS = 1000;

export async function simulateControllers(
  seed: number,
  { print, extent = EXTENT }: {
    readonly print?: ((line: string) => void) | undefined;
    readonly extent?: ControllersExtent;
  } = {},
): Promise<Outcome> {
  const simulation = new ControllersSimulation(new World(seed, print), extent);
  await simulation.run();
  return simulation.outcome(seed);
}

class ControllersSimulation {
  readonly #world: World;
  readonly #extent: ControllersExtent;
  readonly #machines: readonly Machine<SimulatedNode>[];
  readonly #coverage: Coverage = emptyCoverage();
  readonly #watch: ControllersWatch;
  readonly #faults: ClusterFaults;
  #quorumFaults: QuorumFaults | undefined;
  readonly #ownFaults: ControlPlaneFaults;
  readonly #topics: LinearTopics;
  readonly #voters: VotersPromise;
  readonly #plan: Plan;
  readonly #tally = { accepted: 0 };
  readonly #stopping = new AbortController();
  /** The number of the spare controller's process during which an operator last removed it. */
  #removedSpareProcess: number | undefined;

  constructor(world: World, extent: ControllersExtent) {
    this.#world = world;
    this.#extent = extent;
    const plan = planOf(world.chance());
    this.#plan = plan;
    this.#voters = new VotersPromise(world, CONTROLLERS);
    this.#machines = [...plan.controllers, ...BROKERS].map((id) =>
      new Machine({
        world,
        name: hostOf(id),
        start: (process, fatal) =>
          startNode(process, {
            properties: plan.propertiesOf(id),
            first: plan.firstOf(id),
            logger: transcriptLogger(world, process),
            fatal,
            isWithoutPartitions: true,
            follower: this.#watch.committed.follower(process.name, (told) => {
              this.#coverage.count(told);
              this.#watch.look();
            }),
          }),
      })
    );
    const watched = { world, machines: this.#machines, coverage: this.#coverage };
    this.#watch = new ControllersWatch({ ...watched, voters: this.#voters });
    const stopping = this.#stopping.signal;
    this.#faults = new ClusterFaults({
      ...watched,
      isSynced: true,
      stopping,
      pauseMsMax: PAUSE_MS_MAX,
      more: (faults) => (this.#quorumFaults = new QuorumFaults(watched, faults)).ofNetwork,
    });
    const troubled = (): void => this.#watch.troubled();
    const broken = (): void => this.#watch.broken();
    const unplugged = (): boolean => this.#watch.unplugged();
    this.#ownFaults = new ControlPlaneFaults({
      ...watched,
      stopping,
      troubled,
      broken,
      unplugged,
    });
    this.#topics = new LinearTopics(world);
  }

  async run(): Promise<void> {
    const unwatch = watchUnhandled(this.#world);
    const uncount = countSteps((what) => this.#count(what));
    try {
      for (const machine of this.#machines) machine.powerOn();
      await this.#runFaulty();
      if (this.#world.violation === undefined) await this.#runHealed();
    } finally {
      unwatch();
      uncount();
    }
  }

  #count(what: Covered): void {
    this.#coverage.count(what);
    if (what !== "fetch snapshot" || this.#quorumFaults === undefined) return;
    this.#watch.broken();
    void watchedClient(this.#world, this.#quorumFaults.disturb());
  }

  outcome(seed: number): Outcome {
    const { violation, clock } = this.#world;
    const sum = (of: (machine: Machine<SimulatedNode>) => number): number =>
      this.#machines.reduce((all, machine) => all + of(machine), 0);
    const failure: Failure | undefined = violation === undefined ? this.#tooLittle() : {
      checker: violation.checker,
      message: violation.message,
    };
    return {
      seed,
      simulatedMs: clock.monotonic(),
      faults: this.#faultCount,
      acknowledged: this.#tally.accepted,
      read: this.#watch.committed.endOffset,
      starts: sum(({ starts }) => starts),
      powerLosses: sum(({ powerLosses }) => powerLosses),
      coverage: this.#coverage.all,
      failure,
    };
  }

  get #faultCount(): number {
    return this.#faults.count + this.#ownFaults.count;
  }

  #tooLittle(): Failure | undefined {
    const { least } = this.#extent;
    const isEnough = this.#faultCount >= least.faults && this.#tally.accepted >= least.accepted &&
      this.#coverage.of("quorum leaders") >= least.leaders;
    if (isEnough) return undefined;
    return { checker: "amount", message: `Not enough has happened: ${JSON.stringify(least)}` };
  }

  async #runFaulty(): Promise<void> {
    const world = this.#world;
    const surroundings = {
      world,
      controllers: this.#plan.controllers,
      coverage: this.#coverage,
      topics: this.#topics,
      tally: this.#tally,
      stopping: this.#stopping.signal,
    };
    const running = [
      this.#faults.run(),
      this.#ownFaults.run(),
      this.#watch.compareAtIntervals((ms) => this.#ownFaults.rest(ms)),
      this.#look(),
      this.#changeVoters(),
      ...names("operator", OPERATORS).map((name) => operate(name, surroundings)),
      askBothLeaders("visitor", surroundings, this.#machines),
    ].map((one) => watchedClient(world, one));
    await world.runUntil(this.#extent.faultsMs);
    await this.#runLonger();
    this.#stopping.abort();
    this.#faults.heal();
    this.#ownFaults.heal();
    const ended = await world.runFor(Promise.all(running), HEALED_MS);
    world.expect(ended !== undefined, "liveness", () =>
      `Operators did not come to an end within ${HEALED_MS} ms`);
  }

  /** Extends a run that has too few accepted changes, faults or elections. */
  async #runLonger(): Promise<void> {
    const { faultsMs, longerMsMax } = this.#extent;
    const { clock } = this.#world;
    while (this.#tooLittle() !== undefined && this.#world.violation === undefined) {
      if (clock.monotonic() >= faultsMs + longerMsMax) return;
      await this.#world.runUntil(clock.monotonic() + LONGER_MS);
    }
  }

  async #changeVoters(): Promise<void> {
    const { directories, isJoining } = this.#plan;
    if (directories === undefined) return;
    await changeVoters({
      world: this.#world,
      voters: this.#voters,
      directories,
      joining: isJoining ? SPARE : undefined,
      joiningRemoved: () => void (this.#removedSpareProcess = this.#spare.starts),
      stopping: this.#stopping.signal,
    });
  }

  async #look(): Promise<void> {
    while (await this.#ownFaults.rest(LOOK_MS)) {
      if (!this.#faults.isWhole || this.#machines.some(({ disk }) => disk.latencyMsMax > 1)) {
        this.#watch.troubled();
      }
      // A hang may delay the fencing of a dead broker, but is no excuse for fencing a live one.
      if (this.#quorumFaults?.isHanging) this.#watch.broken();
      this.#watch.look();
    }
  }

  async #runHealed(): Promise<void> {
    await this.#settle();
    if (this.#isSpareKeptOut && this.#world.violation === undefined) {
      this.#removedSpareProcess = undefined;
      this.#spare.stop();
      await this.#settle();
    }
    if (this.#world.violation !== undefined) return;
    this.#watch.compare();
    if (this.#plan.isJoining) this.#voters.restore(SPARE, true);
    for (const { name, program } of this.#machines) {
      if (program === undefined) continue;
      this.#topics.check(program.controller.image, name);
      this.#voters.check(name, program.voters());
    }
  }

  async #settle(): Promise<void> {
    const world = this.#world;
    const untilMs = world.clock.monotonic() + HEALED_MS;
    while (!this.#isAtRest && world.violation === undefined) {
      if (world.clock.monotonic() >= untilMs) break;
      await world.runUntil(world.clock.monotonic() + LOOK_MS);
    }
    if (world.violation !== undefined) return;
    world.expect(this.#isAtRest, "liveness", () =>
      `After ${HEALED_MS} ms without faults: ${this.#states().join("; ")}`);
  }

  /** Exists only in a dynamic quorum. */
  get #spare(): Machine<SimulatedNode> {
    return this.#machines.find(({ name }) => name === hostOf(SPARE)) as Machine<SimulatedNode>;
  }

  /** Whether the spare controller has auto-join enabled, but is not a voter. */
  get #isSpareMissing(): boolean {
    return this.#plan.isJoining && this.#spare.program?.voters().get(nodeId(SPARE)) === undefined;
  }

  /** A controller that an operator has removed auto-joins again only after a restart. */
  get #isSpareKeptOut(): boolean {
    return this.#isSpareMissing && this.#removedSpareProcess === this.#spare.starts;
  }

  /** All nodes know the same voters, and no auto-join is due. */
  get #areVotersSettled(): boolean {
    const known = this.#machines.map(({ program }) => `${program?.voters()}`);
    return known.every((voters) => voters === known[0]) &&
      (!this.#isSpareMissing || this.#isSpareKeptOut);
  }

  /** All serve, one is active, all brokers are unfenced, and everybody knows all of it. */
  get #isAtRest(): boolean {
    const images = this.#machines.map(({ program }) => program?.controller.image);
    const [first] = images;
    const brokers = [...first?.brokers.values() ?? []];
    return first !== undefined && images.every((one) => one?.endOffset === first.endOffset) &&
      brokers.length === BROKERS.length && brokers.every(({ isFenced }) => !isFenced) &&
      this.#machines.some(({ program }) => program?.controller.isActive) &&
      this.#areVotersSettled;
  }

  #states(): string[] {
    return this.#machines.map(({ name, program }) => {
      if (program === undefined) return `${name} does not serve`;
      const { controller: { image, isActive } } = program;
      const fenced = [...image.brokers.values()].filter(({ isFenced }) => isFenced);
      return `${name} has ${image.endOffset}${isActive ? ", is active" : ""}, ` +
        `fenced: ${fenced.map(({ id }) => id).join(" ")}, voters: ${program.voters()}`;
    });
  }
}

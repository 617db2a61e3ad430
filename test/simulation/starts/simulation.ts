// A cluster stops, some nodes start with missing volumes or wrong directories, and the operator
// corrects that. Checkers: "no_new_cluster" during the mistake, "records_return" after it.
// Every third seed runs a case of `returning_replicas.ts` instead.

import { type Random, reason, seededRandom } from "@odradek/base";
import { Admin } from "@odradek/client";
import { ControlPlane } from "../controllers/scenarios/control_plane.ts";
import { dynamic } from "../controllers/scenarios/dynamic_voters.ts";
import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { between, oneOf } from "../workload/chances.ts";
import {
  namesIn,
  readAll,
  shutDown,
  type TopicShape,
  unmount,
  withClient,
  write,
} from "./operator.ts";
import { RETURNS, ReturningReplicas } from "./returning_replicas.ts";

interface Mistake {
  readonly unmounted?: readonly string[];
  readonly settings?: Readonly<Record<string, unknown>>;
  /** Voters cannot or need not know what they have lost, so no other voter may lag behind them. */
  readonly electsAnyLog?: true;
  /** The correction removes or hides a log directory, which may hold a last leader's replica. */
  readonly removesLogDirectory?: true;
}

const OVERRIDE = "odradek.quorum.abandon.partitions";
const NO_METADATA: Mistake = { unmounted: ["/meta"] };
const MISTAKES: readonly Mistake[] = [
  NO_METADATA,
  {
    unmounted: ["/meta"],
    settings: { "odradek.quorum.wait.for.voters": false },
    electsAnyLog: true,
  },
  { unmounted: ["/meta"], settings: { [OVERRIDE]: true }, electsAnyLog: true },
  { unmounted: ["/b"], removesLogDirectory: true },
  { unmounted: ["/a", "/b"] },
  { unmounted: ["/meta", "/a"] },
  { unmounted: ["/meta", "/a", "/b"], electsAnyLog: true },
  { settings: { "log.dirs": "/a" } },
  { settings: { "metadata.log.dir": "/typo" } },
  { settings: { "metadata.log.dir": "/a", "log.dirs": "/meta,/b" }, removesLogDirectory: true },
];
const SHAPES = [
  { controllers: [1], brokers: [1] },
  { controllers: [1, 2, 3], brokers: [1, 2, 3] },
  { controllers: [1], brokers: [4, 5] },
  { controllers: [1, 2, 3], brokers: [4, 5] },
] as const;
const LATE = { name: "late", partitions: 2, replicationFactor: 2 };
/** Longer than a session, and than the wait before an incomplete replica may lead. */
const SETTLE_MS = 20_000;

export async function simulateStarts(seed: number, { print }: SeedOptions = {}): Promise<Outcome> {
  const kind = seed % 3 === 0 ? RETURNS[(seed / 3) % RETURNS.length] : undefined;
  const simulation = kind
    ? new ReturningReplicas(seededRandom(seed), kind)
    : new StartsSimulation(seed);
  const { nodes, ids, acknowledged } = simulation;
  await simulation.run().catch((error: unknown) => nodes.world.fail("liveness", reason(error)));
  for (const line of nodes.lines) print?.(line);
  const { clock, violation } = nodes.world;
  return {
    seed,
    simulatedMs: clock.monotonic(),
    faults: simulation.faults,
    acknowledged: acknowledged.length,
    read: simulation.read.length,
    starts: ids.reduce((sum, id) => sum + nodes.machine(id).starts, 0),
    powerLosses: 0,
    failure: violation && { checker: violation.checker, message: violation.message },
  };
}

class StartsSimulation {
  readonly nodes: ControlPlane;
  /** Brokers come first, so that they stop before dedicated controllers. */
  readonly ids: readonly number[];
  readonly acknowledged: string[] = [];
  readonly read: string[] = [];
  faults = 0;
  readonly #random: Random;
  readonly #brokers: readonly number[];
  readonly #topics: TopicShape[];
  /** One of three combined nodes misses a topic, and the other two lose their metadata logs. */
  readonly #hasLaggard: boolean;

  constructor(seed: number) {
    const random = seededRandom(seed);
    this.#hasLaggard = seed % 10 === 0;
    const { controllers, brokers } = this.#hasLaggard ? SHAPES[1] : oneOf(random, SHAPES);
    const quorum = random.below(3) === 0 ? dynamic(controllers, brokers) : undefined;
    const settings = {
      ...quorum?.settings,
      "log.dirs": "/a,/b",
      "metadata.log.dir": "/meta",
      "odradek.reactors": oneOf(random, [1, 3]),
      "min.insync.replicas": oneOf(random, [1, 2]),
      "controller.quorum.retry.backoff.ms": 200,
    };
    this.nodes = new ControlPlane({ ...quorum, controllers, brokers, settings, seed });
    this.ids = [...new Set([...brokers, ...controllers])];
    this.#random = random;
    this.#brokers = brokers;
    this.#topics = [
      { name: "single", partitions: 4, replicationFactor: 1 },
      { name: "replicated", partitions: 4, replicationFactor: brokers.length },
    ];
  }

  async run(): Promise<void> {
    const { nodes, ids } = this;
    await nodes.start(...ids);
    await this.#write("before");
    await nodes.pass(between(this.#random, 1000, 8000));
    const mistake = this.#hasLaggard ? NO_METADATA : oneOf(this.#random, MISTAKES);
    if (this.#random.below(3) === 0) await this.#upgradeQuorum();
    if (this.#hasLaggard) {
      await shutDown(nodes, 1);
      this.#topics.push(LATE);
      this.acknowledged.push(...(await write(nodes, LATE, "before")));
      await nodes.pass(1000);
    }
    if (mistake.electsAnyLog) nodes.kill(...ids);
    else await this.#stop(ids);
    await this.#correct(await this.#startWith(mistake));
    if (mistake.removesLogDirectory) await this.#electOtherReplicas();
    await this.#write("after");
    for (const { name } of this.#topics) this.read.push(...(await readAll(nodes, name)));
    const lost = this.acknowledged.filter((record) => !this.read.includes(record));
    nodes.world.expect(lost.length === 0, "records_return", () => `Lost ${lost.join(", ")}`);
  }

  /** A static quorum becomes dynamic, and keeps `controller.quorum.voters`. */
  async #upgradeQuorum(): Promise<void> {
    await withClient(this.nodes, "kraft.version is 1", (client) =>
      new Admin(client).updateFeatures([{ feature: "kraft.version", level: 1, way: "upgrade" }]),
    );
    await this.nodes.pass(1000);
  }

  /** Follows the warning of each last leader whose log directory is missing. */
  async #electOtherReplicas(): Promise<void> {
    const { nodes } = this;
    const warnings = nodes.lines
      .join("\n")
      .matchAll(/Replica replicated-(\d) is withheld from leader elections: it was last used in/g);
    const indexes = new Set(Array.from(warnings, ([, index]) => Number(index)));
    if (indexes.size === 0) return;
    const partitions = Array.from(indexes, (partition) => ({ topic: "replicated", partition }));
    await withClient(nodes, "other replicas are elected", (client) =>
      new Admin(client).electLeaders("unclean", partitions),
    );
  }

  async #write(value: string): Promise<void> {
    for (const topic of this.#topics)
      this.acknowledged.push(...(await write(this.nodes, topic, value)));
  }

  async #stop(ids: readonly number[]): Promise<void> {
    if (this.#random.below(2) === 0) return this.nodes.kill(...ids);
    for (const id of ids) await shutDown(this.nodes, id);
  }

  /** Returns the functions that mount each affected node's volumes again. */
  async #startWith(mistake: Mistake): Promise<Map<number, (() => void)[]>> {
    const { nodes, ids } = this;
    const { unmounted = [], settings = {} } = mistake;
    const some = ids.filter((id) => (this.#hasLaggard ? id !== 1 : this.#random.below(3) > 0));
    const victims = some.length > 0 ? oneOf(this.#random, [some, some, ids]) : ids;
    nodes.world.transcript.note("fault", `nodes ${victims}`, JSON.stringify(mistake));
    this.faults += victims.length;
    const mounts = new Map(
      victims.map((id) => [id, unmounted.map((path) => unmount(nodes, id, path))]),
    );
    for (const id of victims) nodes.overrides.set(id, settings);
    const holders = ids.filter((id) => namesIn(nodes, id, "/b").some((name) => /-\d$/.test(name)));
    nodes.powerOn(...oneOf(this.#random, [victims, ids]));
    await nodes.pass(oneOf(this.#random, [between(this.#random, 10, 5000), SETTLE_MS, SETTLE_MS]));
    const { active } = nodes;
    if (active === undefined || nodes.topicsOf(active).length > 0) return mounts;
    const isAllowed = OVERRIDE in settings || !holders.includes(active);
    nodes.world.expect(
      isAllowed,
      "no_new_cluster",
      () => `Node ${active} has partitions, and leads a new cluster`,
    );
    // Clients create their topics again, with other ids.
    if (this.#brokers.every((id) => nodes.machine(id).program !== undefined)) {
      await write(nodes, oneOf(this.#random, this.#topics), "mistaken");
      await nodes.pass(between(this.#random, 0, 8000));
    }
    return mounts;
  }

  /** Corrects all nodes at once, or in a rolling restart. A supervisor restarts those that exit. */
  async #correct(mounts: ReadonlyMap<number, readonly (() => void)[]>): Promise<void> {
    const { nodes, ids } = this;
    const victims = [...mounts.keys()];
    for (const group of oneOf(this.#random, [[victims], victims.map((id) => [id])])) {
      // The simulated machine does not tolerate a start that waits for a minute.
      nodes.kill(...ids.filter((id) => nodes.machine(id).program === undefined));
      await this.#stop(group);
      for (const id of group) {
        for (const mount of mounts.get(id) ?? []) mount();
        nodes.overrides.delete(id);
      }
      nodes.world.transcript.note("fault", `nodes ${group}`, "are corrected");
      nodes.powerOn(...ids.filter((id) => !nodes.machine(id).hasProcess));
      await nodes.pass(SETTLE_MS);
    }
    await nodes.start(...ids.filter((id) => !nodes.machine(id).hasProcess));
  }
}

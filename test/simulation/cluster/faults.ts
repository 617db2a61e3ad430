// What goes wrong in a cluster, by chance: crashes and stops of any node, processes that stand
// still, ways that are severed one way or both, nodes that are cut off, connections that break,
// slow disks, clocks that jump.

import { type NodeId, type Random, sleep } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { Severed } from "@odradek/network/testing/simulated_network";
import type { SimulatedNode } from "../node/composition.ts";
import { between, oneOf, weighted } from "../workload/chances.ts";
import type { Crash, Machine } from "../world/machine.ts";
import type { World } from "../world/world.ts";
import type { Counts } from "../run/counts.ts";
import type { FAULTS } from "./coverage.ts";
import { idOf } from "./properties.ts";

type FaultName = typeof FAULTS[number];
type Node = Machine<SimulatedNode>;
export type Fault = () => void | Promise<void>;

export interface ClusterFaultsOptions {
  readonly world: World;
  readonly machines: readonly Node[];
  readonly coverage: Pick<Counts<FaultName>, "count">;
  /** Every node syncs before it acknowledges: power may be lost anywhere at any time. */
  readonly isSynced: boolean;
  readonly stopping: AbortSignal;
  /** Between one and the next. */
  readonly pauseMsMax?: number;
  /** What else goes wrong while the network is otherwise whole, and by which weights. */
  readonly more?: (faults: ClusterFaults) => readonly (readonly [number, Fault])[];
}

const PAUSE_MS_MAX = 35_000;
const RESUME_MS_MAX = 5000;
const POLL_MS = 200;
/** After which a node that was cut off knows again who leads. */
const KNOWN_AGAIN_MS = 5000;

export class ClusterFaults {
  readonly #options: ClusterFaultsOptions;
  readonly #random: Random;
  count = 0;
  /** Whose power was lost last, and its broker's epoch then. */
  #loser: { readonly id: NodeId; readonly epoch: number } | undefined;
  #isSevered = false;
  #isMetadataWithheld = false;
  #mendedAtMs = Number.NEGATIVE_INFINITY;
  /** Ends the impairment of the machines that a network partition affects. */
  #reconnect: (() => void)[] = [];
  #inProgress = 0;
  #isSuspended = false;

  constructor(options: ClusterFaultsOptions) {
    this.#options = options;
    this.#random = options.world.chance();
  }

  /** What goes wrong with machines, and with the ways between them, goes wrong at the same time. */
  async run(): Promise<void> {
    await Promise.all([
      this.#repeat([
        [6, () => this.crash()],
        [2, () => this.#crashAll()],
        [this.#options.isSynced ? 3 : 0, () => this.#cutPower()],
        [3, () => this.#stop()],
        [2, () => this.#slowDown()],
        [1, () => this.#jump()],
      ]),
      this.#repeat([
        [2, () => this.#pause()],
        [4, () => this.#sever()],
        [3, () => this.#cutOff()],
        [3, () => this.#cut()],
        ...this.#options.more?.(this) ?? [],
      ]),
    ]);
  }

  /** Repeats one fault. The faults that `more` ties to disk operations still occur. */
  async runOnly(fault: () => Promise<unknown>): Promise<void> {
    this.#options.more?.(this);
    while (await this.rest(between(this.#random, 1000, RESUME_MS_MAX))) await fault();
  }

  async #repeat(faults: readonly (readonly [number, Fault])[]): Promise<void> {
    while (await this.rest(this.#random.below(this.#options.pauseMsMax ?? PAUSE_MS_MAX))) {
      while (this.#isSuspended) if (!await this.rest(this.#random.below(RESUME_MS_MAX))) return;
      this.#inProgress++;
      await weighted(this.#random, faults)();
      this.#inProgress--;
    }
  }

  /** Whether an isolated fault is in progress, or waits to begin. */
  get isSuspended(): boolean {
    return this.#isSuspended;
  }

  /** Waits for the faults in progress, and starts no others until `fault` has ended. */
  async alone(fault: Fault): Promise<void> {
    this.#isSuspended = true;
    while (this.#inProgress > 0) if (!await this.rest(POLL_MS)) return;
    await fault();
    this.#isSuspended = false;
  }

  /** Everything works again. */
  heal(): void {
    const { world, machines } = this.#options;
    world.network.sever(() => false);
    for (const machine of machines) {
      machine.goOn();
      machine.disarm();
      machine.disk.latencyMsMax = 1;
    }
    this.#note("all", "heals");
  }

  /** Nobody is cut off from anybody, or has been a moment ago. */
  get isWhole(): boolean {
    return !this.#isSevered && !this.#isMetadataWithheld &&
      this.#now > this.#mendedAtMs + KNOWN_AGAIN_MS;
  }

  /** A stalled node may receive no metadata, so it counts as cut off until the returned call. */
  stalled(release: () => void): () => void {
    this.#isMetadataWithheld = true;
    return () => {
      release();
      this.#isMetadataWithheld = false;
      this.#mendedAtMs = this.#now;
    };
  }

  get #now(): number {
    return this.#options.world.clock.monotonic();
  }

  some(): Node {
    return oneOf(this.#random, this.#options.machines);
  }

  /** `how`: a loss of power is a kill where it could lose what was promised. */
  crash(machine = this.some(), how = this.#someCrash()): void {
    if (!machine.hasProcess) return;
    if (how === "kill" || !this.mayLoseData(machine)) {
      this.#happens("kills", machine.name, "kill");
      return machine.crash("kill");
    }
    const id = idOf(machine.name) as NodeId;
    this.#loser = { id, epoch: this.#image?.brokers.get(id)?.epoch ?? -1 };
    this.#happens("power losses", machine.name, "power loss");
    machine.crash("power loss");
  }

  get isSynced(): boolean {
    return this.#options.isSynced;
  }

  #someCrash(): Crash {
    return this.#random.below(2) === 0 ? "power loss" : "kill";
  }

  /** All at once: whoever has lost nothing must be told from who has. */
  #crashAll(): void {
    for (const machine of this.#options.machines) this.crash(machine);
  }

  /** Two nodes, or all of them, lose power at the same moment. */
  #cutPower(): void {
    const { machines } = this.#options;
    const spared = machines[this.#random.below(2 * machines.length)];
    for (const machine of machines) if (machine !== spared) this.crash(machine, "power loss");
  }

  /**
   * Where nodes don't sync, records are safe because several have them: one may lose what it has
   * not synced if all others have everything. Any of them may be killed meanwhile. A node with a
   * failed disk counts as having lost data, because the controller cannot know that it has not.
   */
  mayLoseData({ name }: Node): boolean {
    const { isSynced, machines } = this.#options;
    if (isSynced) return true;
    if (machines.some((one) => one.name !== name && one.isDataEndangered)) return false;
    const image = this.#image;
    const others = machines.filter((one) => one.name !== name)
      .map((one) => idOf(one.name) as NodeId);
    if (image === undefined || !others.every((id) => this.#isKnownAnew(id, image))) return false;
    return [...image.topics.values()].every(({ partitions }) =>
      partitions.every(({ isr }) => others.every((id) => isr.includes(id)))
    );
  }

  /** The controllers have heard of its start since it lost power. */
  #isKnownAnew(id: NodeId, { brokers }: ClusterImage): boolean {
    return id !== this.#loser?.id || (brokers.get(id)?.epoch ?? -1) > this.#loser.epoch;
  }

  /** As the active controller has it. */
  get #image(): ClusterImage | undefined {
    return activeOf(this.#options.machines)?.program?.controller.image;
  }

  #stop(): void {
    const machine = this.some();
    if (!machine.stop()) return;
    this.count++;
    this.#options.coverage.count("stops");
  }

  /** A process stands still while all others go on, and nothing of its own gets out. */
  async #pause(): Promise<void> {
    const machine = this.some();
    const ms = between(this.#random, 1000, 20_000);
    if (!machine.pause()) return;
    this.#happens("pauses", machine.name, `stands still for ${ms} ms`);
    const is = isOf(machine);
    this.cutWays((from, to) => is(from) !== is(to), [machine]);
    await this.rest(ms);
    machine.goOn();
    this.repairLinks();
  }

  /** Between two nodes, one way or both, while clients reach both. */
  async #sever(): Promise<void> {
    const [one, other] = [this.some(), this.some()];
    if (one === other) return;
    const isBoth = this.#random.below(2) === 0;
    const ms = between(this.#random, 500, 25_000);
    const what = `severs ${one.name} ${isBoth ? "and" : "to"} ${other.name}, ${ms} ms`;
    this.#happens("severed ways", "network", what);
    const [isOne, isOther] = [isOf(one), isOf(other)];
    this.cutWays((from, to) =>
      (isOne(from) && isOther(to)) || (isBoth && isOther(from) && isOne(to))
    );
    await this.rest(ms);
    this.repairLinks();
  }

  /** One node from everybody, clients as well. */
  async #cutOff(): Promise<void> {
    const machine = this.some();
    const ms = between(this.#random, 500, 30_000);
    this.#happens("nodes cut off", "network", `cuts ${machine.name} off for ${ms} ms`);
    const is = isOf(machine);
    this.cutWays((from, to) => is(from) !== is(to), [machine]);
    await this.rest(ms);
    this.repairLinks();
  }

  /** `affected`: the machines that count as unhealthy until `mend`. */
  cutWays(isSevered: Severed, affected = this.#options.machines): void {
    this.#reconnect.push(...affected.map((machine) => machine.impair()));
    this.#isSevered = true;
    this.#options.world.network.sever(isSevered);
  }

  repairLinks(): void {
    for (const reconnect of this.#reconnect.splice(0)) reconnect();
    this.#isSevered = false;
    this.#mendedAtMs = this.#now;
    this.#options.world.network.sever(() => false);
    this.#note("network", "mended");
  }

  #cut(): void {
    const oneIn = between(this.#random, 1, 4);
    this.#happens("connections cut", "network", `cuts one connection in ${oneIn}`);
    this.#options.world.network.cut(() => this.#random.below(oneIn) === 0);
  }

  async #slowDown(): Promise<void> {
    const machine = this.some();
    const ms = between(this.#random, 500, 6000);
    const latencyMs = between(this.#random, 5, 200);
    this.#happens("slow disks", machine.name, `slow disk, up to ${latencyMs} ms, for ${ms} ms`);
    machine.setLatency(latencyMs);
    await this.rest(ms);
    machine.setLatency(1);
  }

  #jump(): void {
    const machine = this.some();
    const ms = between(this.#random, -60_000, 60_000);
    this.#happens("clock jumps", machine.name, `clock jumps by ${ms} ms`);
    machine.jump(ms);
  }

  /** False: it is time to stop. */
  async rest(ms: number): Promise<boolean> {
    const { world, stopping } = this.#options;
    try {
      await sleep(world.clock, ms, stopping);
      return true;
    } catch (error) {
      if (stopping.aborted) return false;
      throw error;
    }
  }

  #happens(what: FaultName, who: string, detail: string): void {
    this.#options.coverage.count(what);
    this.noted(who, detail);
  }

  /** Somebody else counts of what kind it is. */
  noted(who: string, detail: string): void {
    this.count++;
    this.#note(who, detail);
  }

  #note(who: string, detail: string): void {
    this.#options.world.transcript.note("fault", who, detail);
  }
}

/** Whether a process is one of the machine's. */
export function isOf({ name }: Node): (owner: string) => boolean {
  return (owner) => owner.startsWith(`${name}.`);
}

/** Whose node is the active controller; of several that believe it, the last. */
export function activeOf(machines: readonly Node[]): Node | undefined {
  const epochOf = ({ program }: Node): number => program?.controller.epoch ?? -1;
  return machines.filter(({ program }) => program?.controller.isActive === true)
    .sort((a, b) => epochOf(b) - epochOf(a))[0];
}

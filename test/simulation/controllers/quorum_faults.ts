// What goes wrong for the quorum above all: its leader is alone, and does not know it yet, while
// operators reach it; power goes for several controllers at once, while their disks are slow;
// a sync hangs for longer than all timeouts.

import type { Random } from "@odradek/base";
import { type ClusterFaults, type Fault, isOf } from "../cluster/faults.ts";
import type { SimulatedNode } from "../node/composition.ts";
import { between, oneOf } from "../workload/chances.ts";
import type { Machine, MachineWatcher } from "../world/machine.ts";
import type { World } from "../world/world.ts";
import type { Coverage } from "./coverage.ts";
import { FETCH_TIMEOUT_MS, idOf, isController, SESSION_MS } from "./properties.ts";

type Node = Machine<SimulatedNode>;

/** Between two snapshots that are disturbed. */
const DISTURBED_MS = 10_000;
/** How soon it is seen that something was committed. */
const LOOK_MS = 5;
/** The margin for a resignation to take effect on a slow disk. */
const RESIGN_MS = 1000;

export interface QuorumFaultsOptions {
  readonly world: World;
  readonly machines: readonly Node[];
  readonly coverage: Coverage;
}

export class QuorumFaults {
  readonly #options: QuorumFaultsOptions;
  readonly #faults: ClusterFaults;
  readonly #random: Random;
  readonly #controllers: readonly Node[];
  #disturbedMs = -DISTURBED_MS;
  /** The syncs of a controller hang, so commits may be late. */
  isHanging = false;

  /** `faults`: who cuts ways, crashes, and counts. */
  constructor(options: QuorumFaultsOptions, faults: ClusterFaults) {
    this.#options = options;
    this.#faults = faults;
    this.#random = options.world.chance();
    this.#controllers = options.machines.filter(({ name }) => isController(idOf(name)));
  }

  /** And how often, beside others. */
  get ofNetwork(): readonly (readonly [number, Fault])[] {
    return [
      [3, () => this.#leaveAlone()],
      [3, () => this.#blackOut()],
      [3, () => this.#contend()],
      [3, () => this.#hangSync()],
    ];
  }

  /** Mostly hits the leader, which must resign a fetch timeout after its first sync has hung. */
  async #hangSync(): Promise<void> {
    const { world, coverage } = this.#options;
    const leader = this.#random.below(4) > 0 ? this.#leader : undefined;
    const machine = leader ?? oneOf(this.#random, this.#controllers);
    const ms = SESSION_MS + between(this.#random, 1000, 10_000);
    coverage.count("hung syncs");
    this.#faults.noted(machine.name, `syncs hang for ${ms} ms`);
    let hungAtMs = Infinity;
    const watcher: MachineWatcher = {
      operation: (operation, path) => {
        if (operation !== "sync" || !path.endsWith(".log")) return;
        hungAtMs = Math.min(hungAtMs, world.clock.monotonic());
      },
      ended: () => void (hungAtMs = Infinity),
    };
    machine.watchers.push(watcher);
    const release = machine.disk.faults.hang("/", ["sync"]);
    this.isHanging = true;
    await this.#faults.rest(ms);
    const { program } = machine;
    const hungMs = world.clock.monotonic() - hungAtMs;
    const isReplaceable = program?.controller.isActive === true && program.voters().size >= 3;
    world.expect(!isReplaceable || hungMs <= FETCH_TIMEOUT_MS + RESIGN_MS, "liveness", () =>
      `${machine.name} is still the active controller, though its sync has hung for ${hungMs} ms`);
    this.isHanging = false;
    release();
    machine.watchers.splice(machine.watchers.indexOf(watcher), 1);
  }

  /** It goes on answering until it misses its followers: what it says must not be old. */
  async #leaveAlone(): Promise<void> {
    const leader = this.#leader;
    if (leader === undefined) return;
    const ms = FETCH_TIMEOUT_MS + between(this.#random, 200, 3000);
    this.#options.coverage.count("leaders alone");
    this.#faults.noted(leader.name, `leads alone for ${ms} ms`);
    const is = isOf(leader);
    this.#faults.cutWays((from, to) => isNode(from) && isNode(to) && is(from) !== is(to));
    await this.#faults.rest(ms);
    // Without what was asked of it meanwhile, it first hears of its successor.
    if (this.#random.below(3) > 0) this.#options.world.network.cut((owners) => owners.some(is));
    this.#faults.repairLinks();
  }

  /**
   * The leader is gone, and one of the others takes long to keep its vote for itself: when it asks
   * for theirs, they may have elected somebody in the same epoch.
   */
  async #contend(): Promise<void> {
    const leader = this.#leader;
    if (leader === undefined) return;
    const slow = oneOf(this.#random, this.#controllers.filter((one) => one !== leader));
    this.#options.coverage.count("slow elections");
    slow.setLatency(between(this.#random, 1000, 3000));
    this.#faults.crash(leader, "kill");
    await this.#faults.rest(between(this.#random, 3000, 5000));
    slow.setLatency(1);
  }

  /** Somebody begins to fetch a snapshot. That is soon over: it is disturbed at once, or never. */
  async disturb(): Promise<void> {
    // It is begun anew: who is disturbed each time never has it.
    const nowMs = this.#options.world.clock.monotonic();
    if (nowMs - this.#disturbedMs < DISTURBED_MS || this.#random.below(2) > 0) return;
    this.#disturbedMs = nowMs;
    if (!await this.#faults.rest(between(this.#random, 1, 20))) return;
    if (this.#random.below(3) > 0) this.#leader?.stop();
    else this.#options.world.network.cut((owners) => owners.every(isNode));
    this.#faults.noted("network", "a snapshot is on its way");
  }

  get #leader(): Node | undefined {
    return this.#controllers.find(({ program }) => program?.controller.isActive);
  }

  /** What one of them has said to have, and had not synced, is lost with the others' copies. */
  async #blackOut(): Promise<void> {
    // The leader has most to lose where it alone has what the others only say to have.
    const fast = this.#random.below(3) > 0 ? this.#leader : undefined;
    for (const machine of this.#controllers) {
      if (machine !== fast) machine.setLatency(between(this.#random, 20, 300));
    }
    await this.#committed(between(this.#random, 200, 3000));
    this.#options.coverage.count("blackouts");
    for (const machine of this.#controllers) {
      const isHit = fast !== undefined || this.#random.below(4) > 0;
      if (isHit) this.#faults.crash(machine, "power loss");
      machine.setLatency(1);
    }
  }

  /** Resolves when something has just been committed, or after that time. */
  async #committed(msMax: number): Promise<void> {
    const end = (): number => this.#leader?.program?.controller.image.endOffset ?? 0;
    const before = end();
    for (let ms = 0; ms < msMax && end() <= before; ms += LOOK_MS) {
      if (!await this.#faults.rest(LOOK_MS)) return;
    }
  }
}

/** And no operator. */
function isNode(owner: string): boolean {
  return owner.startsWith("node-");
}

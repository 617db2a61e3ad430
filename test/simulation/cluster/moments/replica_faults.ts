// What else goes wrong in a cluster, at moments that chance alone would seldom hit: a replica loses
// what it has, or is cut off, while it is let in; a node is killed while it begins anew behind a
// snapshot. And connections that flap, and clients and followers that read slowly.

import type { Random } from "@odradek/base";
import type { SimulatedNode } from "../../node/composition.ts";
import { fetchedSnapshot } from "../fetched_snapshots.ts";
import { between, oneOf } from "../../workload/chances.ts";
import type { Machine } from "../../world/machine.ts";
import type { World } from "../../world/world.ts";
import { COMPACTED } from "../../checkers/storage/compaction.ts";
import type { Coverage } from "../coverage.ts";
import { type ClusterFaults, type Fault, isOf } from "../faults.ts";
import { cutWhileJoining, loseWhileJoining } from "./joining.ts";

type Node = Machine<SimulatedNode>;

export interface ReplicaFaultsOptions {
  readonly world: World;
  readonly machines: readonly Node[];
  readonly coverage: Coverage;
  readonly isSynced: boolean;
  readonly stopping: AbortSignal;
}

/** From the moment at which a snapshot is whole until the log goes on behind it. */
const OPERATIONS_MAX = 25;
const ROLLS_PER_LOSS = 6;

export class ReplicaFaults {
  readonly #options: ReplicaFaultsOptions;
  readonly #random: Random;
  readonly #faults: ClusterFaults;

  constructor(options: ReplicaFaultsOptions, faults: ClusterFaults) {
    this.#options = options;
    this.#random = options.world.chance();
    this.#faults = faults;
    for (const machine of options.machines) {
      this.#watchSnapshots(machine);
      if (!options.isSynced) this.#watchRolls(machine);
    }
  }

  get ofNetwork(): readonly (readonly [number, Fault])[] {
    const { isSynced } = this.#options;
    // Where nodes sync, a replica has synced what it says to have.
    return [
      [2, () => this.#flap()],
      [1, () => this.#evictPages()],
      [2, () => this.#readSlowly()],
      [isSynced ? 0 : 2, () => this.#loseWhileJoining()],
      [2, () => this.#cutWhileJoining()],
    ];
  }

  #watchSnapshots(machine: Node): void {
    const operation = (name: string, path: string): void => {
      const { coverage, stopping } = this.#options;
      if (fetchedSnapshot(name, path) === undefined) return;
      coverage.count("snapshots fetched");
      if (stopping.aborted || this.#random.below(2) > 0) return;
      coverage.count("kills");
      this.#faults.noted(machine.name, "will be killed, some operations later");
      machine.crashAfter(between(this.#random, 1, OPERATIONS_MAX), "kill");
    };
    machine.watchers.push({ operation });
  }

  /** Power fails while a segment of the compacted topic is being synced, as after its roll. */
  #watchRolls(machine: Node): void {
    const { world, coverage, stopping } = this.#options;
    const faults = this.#faults;
    const operation = (name: string, path: string): void => {
      if (name !== "sync" || !path.includes(`/${COMPACTED}-0/`) || !path.endsWith(".log")) return;
      if (stopping.aborted || faults.isSuspended || this.#random.below(ROLLS_PER_LOSS) > 0) return;
      if (!faults.mayLoseData(machine)) return;
      const release = machine.disk.faults.hang(path, ["sync"]);
      world.clock.schedule(between(this.#random, 10, 500), () => {
        if (!stopping.aborted && !faults.isSuspended) {
          coverage.count("crashes after a roll");
          faults.crash(machine, "power loss");
        }
        release();
      });
    };
    machine.watchers.push({ operation });
  }

  async #flap(): Promise<void> {
    const { coverage, machines, world: { network } } = this.#options;
    const machine = oneOf(this.#random, machines);
    const { name } = machine;
    const times = between(this.#random, 3, 20);
    coverage.count("flapping connections");
    this.#faults.noted(name, `connections flap ${times} times`);
    const recover = machine.impair();
    for (let i = 0; i < times; i++) {
      network.cut((owners) => owners.some((owner) => owner.startsWith(`${name}.`)));
      if (!await this.#faults.rest(between(this.#random, 20, 600))) break;
    }
    recover();
  }

  /** Some connections to a node take its responses only in bursts, also those of followers. */
  async #readSlowly(): Promise<void> {
    const { coverage, machines, world: { network } } = this.#options;
    const machine = oneOf(this.#random, machines);
    const [times, oneIn] = [between(this.#random, 1, 6), between(this.#random, 1, 3)];
    coverage.count("slow readers");
    this.#faults.noted(machine.name, `one reader in ${oneIn} stops reading, ${times} times`);
    const isServer = isOf(machine);
    const isChosen = ([, server]: readonly [string, string]): boolean =>
      isServer(server) && this.#random.below(oneIn) === 0;
    const recover = machine.impair();
    for (let i = 0, isOn = true; i < times && isOn; i++) {
      const unblock = network.block(isChosen);
      isOn = await this.#faults.rest(between(this.#random, 50, 4000));
      if (isOn && this.#random.below(3) === 0) {
        network.reset(isChosen);
        isOn = await this.#faults.rest(between(this.#random, 1, 50));
      }
      coverage.count("responses delayed by slow readers", unblock());
    }
    recover();
  }

  #evictPages(): void {
    const { coverage, machines } = this.#options;
    coverage.count("page caches emptied");
    this.#faults.noted("all", "pages leave the cache");
    for (const { disk } of machines) disk.faults.evictPages();
  }

  async #loseWhileJoining(): Promise<void> {
    const { machines, coverage } = this.#options;
    const chance = { faults: this.#faults, random: this.#random };
    if (await loseWhileJoining(machines, chance)) coverage.count("losses while joining");
  }
  async #cutWhileJoining(): Promise<void> {
    const { machines, coverage } = this.#options;
    const chance = { faults: this.#faults, random: this.#random };
    if (await cutWhileJoining(machines, chance)) coverage.count("cuts while joining");
  }
}

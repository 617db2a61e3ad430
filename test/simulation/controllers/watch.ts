// Looks at simulated controllers and brokers from outside: who leads, what is told to be committed,
// whether all images are the same, who is fenced and when.

import { isDeepStrictEqual } from "node:util";
import type { ClusterImage } from "@odradek/metadata";
import { CommittedAgrees } from "../checkers/control_plane/committed_agrees.ts";
import { FENCED_MS_MAX, FencingPromise } from "../checkers/control_plane/fencing.ts";
import { OneLeader } from "../checkers/one_leader.ts";
import type { VotersPromise } from "../checkers/control_plane/voters.ts";
import type { SimulatedNode } from "../node/composition.ts";
import { contentOf } from "../truth/images.ts";
import type { Machine } from "../world/machine.ts";
import type { World } from "../world/world.ts";
import type { Coverage } from "./coverage.ts";
import {
  BROKERS,
  HEARTBEAT_MS,
  hostOf,
  idOf,
  isController,
  SESSION_MS,
} from "./properties.ts";

type Node = Machine<SimulatedNode>;

const COMPARE_MS = 10_000;
/**
 * A controller that has led for so long has taken over, and heard all brokers: the heartbeat of one
 * may have looked for its predecessor first, and be given up.
 */
const TAKEN_OVER_MS = 2 * HEARTBEAT_MS + 2000;
/**
 * While more than half of the brokers are silent since their connections broke, nobody is fenced
 * early, and each is until its next heartbeat; and who is killed while it has no connection breaks
 * none: both wait for the end of the session.
 */
const BROKEN_MS = HEARTBEAT_MS + 1000;
/** Brokers that go within this time may have been cut off together, also if one is back already. */
const TOGETHER_MS = 1000;

export interface WatchOptions {
  readonly world: World;
  readonly machines: readonly Node[];
  readonly coverage: Coverage;
  readonly voters: VotersPromise;
}

export class ControllersWatch {
  readonly #options: WatchOptions;
  readonly committed: CommittedAgrees;
  readonly #leader: OneLeader;
  readonly #fencing: FencingPromise;
  #epoch = -1;
  #activeSinceMs = 0;
  /** When anything but a broker's connections was last out of order. */
  #troubledAtMs = 0;
  /** When connections of a broker that lives were last broken. */
  #brokenAtMs = -Infinity;
  /** Of brokers, so far. */
  #kills = 0;
  #lastKillMs = -Infinity;
  #cuts = 0;
  #fenced = new Map<number, boolean>();
  readonly #fencedAtMs = new Map<number, number>();
  readonly #serveSinceMs = new Map<number, number>();

  constructor(options: WatchOptions) {
    this.#options = options;
    this.committed = new CommittedAgrees(options.world);
    this.#leader = new OneLeader(options.world);
    this.#fencing = new FencingPromise(options.world);
    for (const machine of options.machines) {
      const id = idOf(machine.name);
      let before: ClusterImage | undefined;
      machine.watchers.push({
        ending: (how) => {
          before = this.#active()?.image;
          this.#serveSinceMs.delete(id);
          if (!isController(id) && how === "kill") this.#killed(id, before);
          else if (how !== "stop" || isController(id)) this.troubled();
        },
        ready: () => void this.#serveSinceMs.set(id, this.#now),
      });
    }
  }

  get #now(): number {
    return this.#options.world.clock.monotonic();
  }

  /** Something is, or was a moment ago, out of order for the whole cluster. */
  troubled(): void {
    this.#troubledAtMs = this.#now;
  }

  /** Connections are broken, of brokers that live. */
  broken(): void {
    this.#brokenAtMs = this.#now;
  }

  /** After what any node was told. */
  look(): void {
    this.#lookAtCuts();
    const { machines, coverage, voters } = this.#options;
    for (const { name, running } of machines) {
      const controller = running?.controller;
      const epoch = controller?.epoch;
      if (controller?.isActive !== true || epoch === undefined) continue;
      if (this.#leader.leads("the quorum", epoch, name)) coverage.count("quorum leaders");
      if (epoch > this.#epoch) {
        this.#epoch = epoch;
        this.#activeSinceMs = this.#now;
      }
      if (epoch === this.#epoch) voters.leads(idOf(name));
    }
    this.#lookAtFences();
  }

  async compareAtIntervals(rest: (ms: number) => Promise<boolean>): Promise<void> {
    while (await rest(COMPARE_MS)) this.compare();
  }

  /** Everybody who is as far has folded the same records into the same image. */
  compare(): void {
    const { world, machines, coverage } = this.#options;
    const known = new Map<number, { readonly name: string; readonly content: unknown }>();
    for (const { name, running } of machines) {
      if (running === undefined) continue;
      const { image } = running.controller;
      // It has only what it was formatted with: the first voters' kraft.version, or nothing.
      if (image.endOffset === 0) continue;
      const content = contentOf(image);
      const other = known.get(image.endOffset);
      if (other === undefined) known.set(image.endOffset, { name, content });
      else {
        coverage.count("comparisons");
        world.expect(isDeepStrictEqual(other.content, content), "metadata_image", () =>
          `${other.name} and ${name} have other metadata below ${image.endOffset}`);
      }
    }
  }

  #active(): SimulatedNode["controller"] | undefined {
    return this.#options.machines.map(({ program }) => program?.controller)
      .find((one) => one?.isActive === true && one.epoch === this.#epoch);
  }

  #lookAtCuts(): void {
    const cuts = this.#options.coverage.of("connections cut");
    if (cuts !== this.#cuts) this.broken();
    this.#cuts = cuts;
  }

  #isCalmFor(ms: number): boolean {
    return this.#now - this.#troubledAtMs > ms && this.#now - this.#activeSinceMs > ms;
  }

  #lookAtFences(): void {
    const image = this.#active()?.image;
    if (image === undefined) return;
    const { coverage } = this.#options;
    for (const { id, isFenced } of image.brokers.values()) {
      const before = this.#fenced.get(id);
      this.#fenced.set(id, isFenced);
      if (before === undefined || before === isFenced) continue;
      coverage.count(isFenced ? "fences" : "unfences");
      if (!isFenced) continue;
      this.#fencedAtMs.set(id, this.#now);
      const since = this.#serveSinceMs.get(id) ?? Infinity;
      const isWell = this.#now - since > 2 * SESSION_MS && this.#isCalmFor(2 * SESSION_MS);
      const isServing = this.#machineOf(id)?.program !== undefined;
      if (isWell && isServing) this.#fencing.well(id);
    }
  }

  #killed(id: number, image: ClusterImage | undefined): void {
    this.#lookAtCuts();
    const kills = ++this.#kills;
    const isAlone = this.#now - this.#lastKillMs > TOGETHER_MS;
    this.#lastKillMs = this.#now;
    const broker = [...image?.brokers.values() ?? []].find((one) => one.id === id);
    const controller = this.#active();
    const others = BROKERS.filter((one) => one !== id);
    const areWell = others.every((one) => this.#machineOf(one)?.program !== undefined);
    const isAgain = this.#now - (this.#fencedAtMs.get(id) ?? -Infinity) < 2 * SESSION_MS;
    const isMeant = broker !== undefined && !broker.isFenced && areWell && isAlone && !isAgain &&
      this.#isCalmFor(TAKEN_OVER_MS) && this.#now - this.#brokenAtMs > BROKEN_MS;
    if (!isMeant || controller === undefined) return;
    const { clock } = this.#options.world;
    const killedAtMs = this.#now;
    clock.schedule(FENCED_MS_MAX, () => {
      this.#lookAtCuts();
      const troubledAtMs = Math.max(this.#troubledAtMs, this.#brokenAtMs);
      if (this.#active() !== controller || troubledAtMs >= killedAtMs) return;
      // Two of three at once: the controller may be cut off itself, and waits for sessions.
      if (this.#kills > kills) return;
      this.#options.coverage.count("fences timed");
      this.#fencing.gone(controller.image, id, broker.incarnationId);
    });
  }

  /**
   * All brokers become unreachable at once, so none may be fenced early. Returns false if other
   * faults prevent that check.
   */
  unplugged(): boolean {
    this.#lookAtCuts();
    const controller = this.#active();
    const areWell = BROKERS.every((id) => this.#machineOf(id)?.program !== undefined);
    const isMeant = areWell && this.#isCalmFor(TAKEN_OVER_MS) &&
      this.#now - this.#brokenAtMs > BROKEN_MS;
    this.broken();
    if (!isMeant || controller === undefined) return false;
    const atMs = this.#now;
    const before = [...controller.image.brokers.values()].filter(({ isFenced }) => !isFenced);
    this.#options.world.clock.schedule(FENCED_MS_MAX, () => {
      if (this.#active() !== controller || this.#troubledAtMs >= atMs) return;
      this.#options.coverage.count("fences withheld");
      for (const { id, incarnationId } of before) {
        const now = controller.image.brokers.get(id);
        const isSame = now?.incarnationId === incarnationId;
        const isServing = this.#machineOf(id)?.program !== undefined;
        if (isSame && isServing && now.isFenced) this.#fencing.well(id);
      }
    });
    return true;
  }

  #machineOf(id: number): Node | undefined {
    return this.#options.machines.find(({ name }) => name === hostOf(id));
  }
}

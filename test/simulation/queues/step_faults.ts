// Faults that strike at a chosen step of the protocol. A fault at a random time rarely falls
// between a request, its state write and its response.

import type { Random } from "@odradek/base";
import { type ClusterFaults, isOf } from "../cluster/faults.ts";
import { OFFSETS_TOPIC } from "../groups/nodes.ts";
import { between, oneOf, weighted } from "../workload/chances.ts";
import { type Model, type Node, type Step, STEPS } from "./model.ts";
import type { Operator } from "./operator.ts";
import { STATE_TOPIC, TOPIC } from "./plan.ts";

/** How long a fault waits for its step. */
const WAIT_MS = 6000;
const POLL_MS = 100;
/** Members join and fetch before an outage. */
const OUTAGE_DELAY_MS = 5000;
const OUTAGE_MS = 28_000;
const APPEND_OPERATIONS: ReadonlySet<string> = new Set(["write", "stage", "sync", "synced"]);
/** With one node, these requests do not cross the network. */
const REMOTE_STEPS: readonly Step[] = ["state read", "state write request", "state write response"];

export class StepFaults {
  readonly #model: Model;
  readonly #operator: Operator;
  readonly #random: Random;

  constructor(model: Model, operator: Operator) {
    this.#model = model;
    this.#operator = operator;
    this.#random = model.world.chance();
    for (const node of model.nodes.machines) {
      node.watchers.push({ operation: (operation, path) => this.#watch(node, operation, path) });
    }
  }

  /** Waits for a step, then disturbs the node that reached it, a leader or a coordinator. */
  async strike(faults: ClusterFaults): Promise<void> {
    const [model, random] = [this.#model, this.#random];
    const isRemote = model.plan.nodes > 1;
    const steps = STEPS.filter((one) => isRemote || !REMOTE_STEPS.includes(one));
    const step = oneOf(random, steps);
    let skipped = random.below(3);
    let fault: Promise<void> | undefined;
    model.onStep = (reached, node) => {
      if (reached !== step || !model.hasFaults || (step !== "state read" && skipped-- > 0)) return;
      model.onStep = undefined;
      model.note(node.name, `at ${step}`);
      fault = this.#disturb(faults, this.#victim(node));
    };
    // These steps only follow a change.
    if (step === "initialization") void this.#operator.grow();
    if (step === "state read") faults.crash(this.#leader(TOPIC));
    for (let ms = 0; ms < WAIT_MS && fault === undefined; ms += POLL_MS) await model.sleep(POLL_MS);
    model.onStep = undefined;
    await fault;
  }

  /** Cuts a leader off from the share coordinator for so long that state writes fail. */
  async outage(faults: ClusterFaults): Promise<void> {
    if (!(await faults.rest(OUTAGE_DELAY_MS))) return;
    await this.#severCoordinator(faults, OUTAGE_MS);
  }

  #watch(node: Node, operation: string, path: string): void {
    const model = this.#model;
    if (operation === "rename" && path.includes(`/${TOPIC}-`) && path.endsWith(".log.cleaned")) {
      model.coverage.count("compactions");
    }
    if (!path.endsWith(".log") || !APPEND_OPERATIONS.has(operation)) return;
    if (path.includes("/dlq.")) model.onStep?.("dead-letter append", node);
    else if (path.includes(STATE_TOPIC)) model.onStep?.("state append", node);
    else if (path.includes(OFFSETS_TOPIC)) model.onStep?.("initialization", node);
  }

  #victim(node: Node): Node {
    const topic = oneOf(this.#random, [undefined, undefined, TOPIC, STATE_TOPIC, OFFSETS_TOPIC]);
    return (topic && this.#leader(topic)) || node;
  }

  #leader(topic: string): Node | undefined {
    const { nodes } = this.#model;
    const partition = this.#random.below(Math.max(1, nodes.partitionCount(topic)));
    return nodes.machines[this.#model.leaderOf(topic, partition) - 1];
  }

  async #disturb(faults: ClusterFaults, victim: Node): Promise<void> {
    const [model, random] = [this.#model, this.#random];
    if (random.below(3) === 0) await model.sleep(between(random, 0, 5));
    await weighted<() => void | Promise<void>>(random, [
      [3, () => faults.crash(victim)],
      [2, () => this.#cutConnections(faults, victim)],
      [model.plan.nodes > 1 ? 2 : 0, () => this.#isolate(faults, victim)],
      [model.plan.nodes > 1 ? 1 : 0, () => this.#severCoordinator(faults)],
    ])();
  }

  #cutConnections(faults: ClusterFaults, victim: Node): void {
    faults.noted(victim.name, "loses its connections");
    this.#model.world.network.cut((owners) => owners.some(isOf(victim)));
  }

  /** The leader and the share coordinator may both keep their roles while state writes fail. */
  async #severCoordinator(faults: ClusterFaults, fixedMs?: number): Promise<void> {
    const [leader, coordinator] = [this.#leader(TOPIC), this.#leader(STATE_TOPIC)];
    if (leader === undefined || coordinator === undefined || leader === coordinator) return;
    const ms = fixedMs ?? between(this.#random, 10_000, 25_000);
    // In one direction the writes are lost, and in the other only their responses.
    const isReversed = this.#random.below(2) === 0;
    const [source, target] = isReversed ? [coordinator, leader] : [leader, coordinator];
    faults.noted(source.name, `cannot send to ${target.name} for ${ms} ms`);
    faults.cutWays((from, to) => isOf(source)(from) && isOf(target)(to));
    await faults.rest(ms);
    faults.repairLinks();
  }

  /** Clients still reach the node, so it may serve them after it has been deposed. */
  async #isolate(faults: ClusterFaults, victim: Node): Promise<void> {
    const ms = between(this.#random, 1000, 15_000);
    const isVictim = isOf(victim);
    const isOther = (owner: string): boolean =>
      !isVictim(owner) && this.#model.nodes.machines.some((node) => isOf(node)(owner));
    faults.noted(victim.name, `is isolated from the other nodes for ${ms} ms`);
    faults.cutWays((from, to) => (isVictim(from) ? isOther(to) : isOther(from) && isVictim(to)));
    await faults.rest(ms);
    faults.repairLinks();
  }
}

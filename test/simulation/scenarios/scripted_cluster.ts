// One controller and some brokers in simulated time, for tests that script a single scenario.

import type { Replica } from "@odradek/broker/replica/replica";
import { Cluster } from "@odradek/client";
import type { MetadataFollower } from "@odradek/controller/controller";
import * as assert from "uvu/assert";
import type { NodeOptions, SimulatedNode } from "../node/composition.ts";
import { NodeSet } from "../node/node_set.ts";
import type { Properties } from "../node/properties.ts";
import type { Machine } from "../world/machine.ts";
import { World } from "../world/world.ts";

export const CONTROLLER = 9;
export const BROKERS = [1, 2, 3] as const;
const POLL_MS = 100;

export interface ClusterShape {
  readonly brokers?: readonly number[];
  /** The voters, which are not brokers. Default: `CONTROLLER` alone. */
  readonly controllers?: readonly number[];
  /** Settings of single nodes, read at each start. */
  readonly settingsOf?: (id: number) => Properties;
  /** Receives the committed metadata of every controller, again after each restart. */
  readonly follower?: MetadataFollower;
  readonly tieredOf?: (broker: number) => NodeOptions["tiered"];
}

export class ScriptedCluster {
  readonly world: World;
  /** The transcript. */
  readonly lines: string[] = [];
  /** What the nodes have logged at the levels info and debug. */
  readonly details: string[] = [];
  readonly #nodes: NodeSet;

  constructor(seed: number, settings: Properties, shape: ClusterShape = {}) {
    const { brokers = BROKERS, controllers = [CONTROLLER], settingsOf, follower, tieredOf } = shape;
    const world = new World(seed, (line) => this.lines.push(line));
    this.world = world;
    const detail = (line: unknown): void => void this.details.push(String(line));
    const timeouts = { "broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 500 };
    this.#nodes = new NodeSet(world, {
      brokers,
      controllers,
      propertiesOf: (id) => ({ ...timeouts, ...settings, ...settingsOf?.(id) }),
      hooksOf: (id) =>
        controllers.includes(id) ? { ...(follower && { follower }) } : { tiered: tieredOf?.(id) },
      logger: { info: detail, debug: detail },
    });
  }

  machine(id: number): Machine<SimulatedNode> {
    const machine = this.#nodes.machines[this.#nodes.ids.indexOf(id)];
    assert.ok(machine, `There is no node ${id}`);
    return machine;
  }

  /** Returns a broker's replica of partition 0 of a topic, if it has one. */
  replica(id: number, topic: string): Replica | undefined {
    const replicas = [...(this.machine(id).running?.partitions() ?? [])];
    return replicas.find((one) => one.topic === topic && one.partition === 0);
  }

  async start(id: number): Promise<void> {
    const machine = this.machine(id);
    machine.powerOn();
    await this.until(`node ${id} serves`, () => machine.program !== undefined);
  }

  /** Cuts a node's power. It restarts by itself unless it is lost. */
  crash(id: number, { isLost = false } = {}): void {
    if (isLost) this.machine(id).unsupervise();
    this.machine(id).crash("power loss");
  }

  connect(clientId: string): Cluster {
    const { clock, network } = this.world;
    const bootstrap = this.#nodes.addresses.slice(0, BROKERS.length);
    const transport = network.transport(clientId);
    return new Cluster({ bootstrap, transport, clock, random: this.world.chance(), clientId });
  }

  /** Lets time pass until a condition holds, and fails the test after `msMax`. */
  async until(
    what: string,
    holds: () => Promise<boolean> | boolean,
    msMax = 60_000,
  ): Promise<void> {
    const { clock } = this.world;
    const deadline = clock.monotonic() + msMax;
    while ((await this.within(Promise.resolve(holds()), msMax)) !== true) {
      if (clock.monotonic() >= deadline) assert.unreachable(this.#withLines(`Timed out: ${what}`));
      await this.world.runUntil(clock.monotonic() + POLL_MS);
    }
  }

  /** Lets time pass until a promise settles. Resolves with undefined after `msMax`. */
  async within<T>(promise: Promise<T>, msMax = 60_000): Promise<T | undefined> {
    let failure: unknown;
    const caught = promise.catch((error: unknown) => {
      failure = error;
      return undefined;
    });
    const result = await this.world.runFor(caught, msMax);
    const { violation } = this.world;
    if (violation !== undefined) assert.unreachable(this.#withLines(violation.message));
    if (failure !== undefined) throw failure;
    return result;
  }

  #withLines(message: string): string {
    return `${message}\n${this.lines.slice(-60).join("\n")}`;
  }
}

// A simulated cluster without random faults, for tests that inject one fault at a chosen moment.

import { Cluster } from "@odradek/client";
import { topicRecords } from "@odradek/metadata/testing/image_of";
import type { FirstMetadata } from "@odradek/node/formatting/format";
import * as assert from "uvu/assert";
import { type SimulatedNode, startNode } from "../../node/composition.ts";
import { transcriptLogger } from "../../world/log_lines.ts";
import { Machine } from "../../world/machine.ts";
import { World } from "../../world/world.ts";
import { CONTROLLER_PORT, hostOf } from "../properties.ts";

export const METADATA_DIRECTORY = "/data/__cluster_metadata-0";

export interface ControlPlaneOptions {
  readonly controllers: readonly number[];
  /** An id that is also in `controllers` is a combined node. */
  readonly brokers: readonly number[];
  readonly settings?: Readonly<Record<string, unknown>>;
  readonly firstOf?: (id: number) => FirstMetadata | undefined;
  readonly seed?: number;
}

export class ControlPlane {
  readonly world: World;
  readonly lines: string[] = [];
  /** By node id, the error that ended its last process. Such a node is not restarted. */
  readonly deaths = new Map<number, Error>();
  /** By node id, settings that its next process adds to the shared ones. */
  readonly overrides = new Map<number, Readonly<Record<string, unknown>>>();
  readonly #options: ControlPlaneOptions;
  readonly #machines = new Map<number, Machine<SimulatedNode>>();
  #topics = 0;

  constructor(options: ControlPlaneOptions) {
    this.#options = options;
    this.world = new World(options.seed ?? 1, (line) => this.lines.push(line));
    for (const id of new Set([...options.controllers, ...options.brokers])) this.replace(id);
  }

  /** Starts all nodes, and resolves when they serve. */
  static async started(options: ControlPlaneOptions): Promise<ControlPlane> {
    const cluster = new ControlPlane(options);
    await cluster.start(...cluster.#machines.keys());
    return cluster;
  }

  machine(id: number): Machine<SimulatedNode> {
    return this.#machines.get(id) as Machine<SimulatedNode>;
  }

  /** Gives a node a new machine with an empty disk. It does not start yet. */
  replace(id: number): void {
    this.#machines.get(id)?.crash("kill");
    const { world } = this;
    const machine: Machine<SimulatedNode> = new Machine({
      world,
      name: hostOf(id),
      start: (process) => {
        const fatal = (error: unknown): void => {
          if (!process.isAlive) return;
          this.deaths.set(id, error as Error);
          machine.crash("kill");
        };
        const logger = { ...transcriptLogger(world, process), info: this.#note.bind(this) };
        const properties = this.#propertiesOf(id);
        const first = this.#options.firstOf?.(id);
        return startNode(process, { properties, first, logger, fatal }).catch((error: unknown) => {
          fatal(error);
          throw error;
        });
      },
    });
    machine.unsupervise();
    this.#machines.set(id, machine);
  }

  powerOn(...ids: readonly number[]): void {
    for (const id of ids) {
      this.deaths.delete(id);
      this.machine(id).powerOn();
    }
  }

  async start(...ids: readonly number[]): Promise<void> {
    this.powerOn(...ids);
    await this.until("the nodes serve and a controller is active", () => {
      return this.active !== undefined && ids.every((id) => this.machine(id).program !== undefined);
    });
  }

  kill(...ids: readonly number[]): void {
    for (const id of ids) this.machine(id).crash("kill");
  }

  /** The id of the active controller; of several, the one with the highest epoch. */
  get active(): number | undefined {
    const epochOf = (id: number): number => this.machine(id).program?.controller.epoch ?? -1;
    return this.#options.controllers
      .filter((id) => this.machine(id).program?.controller.isActive)
      .sort((a, b) => epochOf(b) - epochOf(a))[0];
  }

  controller(id: number | undefined = this.active): SimulatedNode["controller"] {
    const program = id === undefined ? undefined : this.machine(id).program;
    if (program === undefined) throw new Error(this.explain(`Node ${id} does not serve`));
    return program.controller;
  }

  /** Proposes a topic with one partition on the brokers. Resolves to whether it was committed. */
  createTopic(name: string): Promise<boolean> {
    const records = topicRecords(name, ++this.#topics, [{ replicas: [...this.#options.brokers] }]);
    return this.controller()
      .decide(() => ({ records, reply: true }))
      .catch(() => false);
  }

  async createTopics(...names: readonly string[]): Promise<void> {
    for (const name of names) {
      assert.ok(await this.world.runFor(this.createTopic(name), 5000), this.explain(name));
    }
    await this.pass(1000);
  }

  /** A new client of the brokers. */
  connect(): Cluster {
    const { clock, network } = this.world;
    const bootstrap = this.#options.brokers.map((id) => ({ host: hostOf(id), port: 9092 }));
    const transport = network.transport("client");
    return new Cluster({ bootstrap, transport, clock, random: this.world.chance(), clientId: "c" });
  }

  /** Lets time pass until a promise settles. */
  async settle<T>(what: string, promise: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    await this.until(what, () => isSettled, 90_000);
    return await promise;
  }

  topicsOf(id: number): string[] {
    return [...this.controller(id).image.topics.values()].map(({ name }) => name).sort();
  }

  /** The log lines that match. */
  logged(pattern: RegExp): string[] {
    return this.lines.filter((line) => pattern.test(line));
  }

  async pass(ms: number): Promise<void> {
    await this.world.runUntil(this.world.clock.monotonic() + ms);
    assert.is(this.world.violation, undefined, this.explain(`${this.world.violation?.message}`));
  }

  async until(what: string, condition: () => boolean, msMax = 30_000): Promise<void> {
    const deadlineMs = this.world.clock.monotonic() + msMax;
    while (!condition()) {
      assert.ok(this.world.clock.monotonic() < deadlineMs, this.explain(`Timed out until ${what}`));
      await this.pass(100);
    }
  }

  /** A message followed by the fatal errors and the end of the transcript. */
  explain(message: string): string {
    const deaths = [...this.deaths].map(([id, error]) => `node ${id} died: ${error.message}`);
    return [message, ...deaths, ...this.lines.slice(-25)].join("\n");
  }

  #note(context: unknown, message?: unknown): void {
    this.lines.push(String(message ?? context));
  }

  #propertiesOf(id: number): string {
    const { controllers, brokers, settings } = this.#options;
    const roles = [
      ...(brokers.includes(id) ? [["broker", `PLAINTEXT://${hostOf(id)}:9092`]] : []),
      ...(controllers.includes(id) ? [["controller", `CONTROLLER://${addressOf(id)}`]] : []),
    ];
    const all = {
      "node.id": id,
      "process.roles": roles.map(([role]) => role).join(),
      listeners: roles.map(([, listener]) => listener).join(),
      "controller.listener.names": "CONTROLLER",
      "controller.quorum.voters": controllers.map((one) => `${one}@${addressOf(one)}`).join(),
      "cluster.id": "AAAAAAAAQACAAAAAAAAAAQ",
      "log.dirs": "/data",
      ...settings,
      ...this.overrides.get(id),
    };
    return Object.entries(all)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => `${key}=${value}`)
      .join("\n");
  }
}

export function addressOf(id: number): string {
  return `${hostOf(id)}:${CONTROLLER_PORT}`;
}

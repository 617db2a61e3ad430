// Writes that test whether partitions are available during faults (`checkers/availability.ts`).
// Each attempt is a new client that bootstraps from a healthy node, so that neither a client's
// stale metadata nor its backoff counts against the cluster.

import { type NodeId, type Random, reason } from "@odradek/base";
import { Cluster, Producer } from "@odradek/client";
import type { PartitionImage } from "@odradek/metadata";
import { checkAvailable } from "../../checkers/availability.ts";
import type { SimulatedNode } from "../../node/composition.ts";
import { originText, valueText } from "../../truth/stored.ts";
import { between, oneOf } from "../../workload/chances.ts";
import type { Machine } from "../../world/machine.ts";
import { CLIENT_PORT, idOf } from "../properties.ts";
import { type ClientSurroundings, rest } from "../surroundings.ts";

type Node = Machine<SimulatedNode>;

/** After this time a healthy node's metadata is current. */
const SETTLED_MS = 3000;
const ATTEMPT_MS = 2000;
const BACKOFF_MS = 1000;

interface Target {
  readonly topic: string;
  readonly state: PartitionImage;
  /** The healthy members of its ISR. */
  readonly healthy: readonly Node[];
}

export class Probes {
  readonly #surroundings: ClientSurroundings;
  readonly #machines: readonly Node[];
  readonly #random: Random;
  #attempts = 0;

  constructor(surroundings: ClientSurroundings, machines: readonly Node[]) {
    this.#surroundings = surroundings;
    this.#machines = machines;
    this.#random = surroundings.world.chance();
  }

  /** Probes one partition at a time while a node is unhealthy, preferably one that it leads. */
  async run(): Promise<void> {
    while (await rest(this.#surroundings, between(this.#random, 2000, 10_000))) {
      const targets = this.#targets().filter(({ healthy }) => healthy.length === 2);
      const orphans = targets.filter(
        ({ state, healthy }) => !healthy.some(({ name }) => idOf(name) === state.leader),
      );
      if (targets.length === 0) continue;
      await this.#probe(oneOf(this.#random, orphans.length > 0 ? orphans : targets));
    }
  }

  /** Resolves when each partition that must be available has accepted a write. */
  async probeAll(): Promise<void> {
    await Promise.all(this.#targets().map((target) => this.#probe(target)));
  }

  #targets(): Target[] {
    const { world, topics } = this.#surroundings;
    const settledMs = world.clock.monotonic() - SETTLED_MS;
    const nodes = this.#machines.filter((one) => isHealthySince(one, settledMs));
    const [image] = nodes
      .flatMap(({ program }) => program?.controller.image ?? [])
      .sort((a, b) => b.endOffset - a.endOffset);
    return [...(image?.topics.values() ?? [])]
      .filter(({ name }) => topics.some((topic) => topic.name === name))
      .flatMap(({ name: topic, partitions }) =>
        partitions.map((state) => {
          const healthy = nodes.filter(({ name }) => state.isr.includes(idOf(name) as NodeId));
          return { topic, state, healthy };
        }),
      )
      .filter(({ healthy }) => healthy.length >= 2);
  }

  async #probe({ topic, state: { partition }, healthy }: Target): Promise<void> {
    const { world, coverage } = this.#surroundings;
    const sinceMs = world.clock.monotonic();
    const name = `${topic}-${partition}`;
    let left = healthy;
    for (let attempt = 1; world.violation === undefined; attempt++) {
      const failure = await this.#write(oneOf(this.#random, left), { topic, partition });
      left = left.filter((one) => isHealthySince(one, sinceMs));
      if (left.length < 2) return;
      if (failure === undefined) {
        coverage.count(attempt === 1 ? "probes accepted at once" : "probes accepted after retries");
        const waitedMs = Math.round(world.clock.monotonic() - sinceMs);
        return world.transcript.note("probe", "accepted", `${name} after ${waitedMs} ms`);
      }
      checkAvailable(world, { name, nodes: left.map((one) => one.name), sinceMs }, failure);
      if (!(await rest(this.#surroundings, BACKOFF_MS))) return;
    }
  }

  /** Returns why the write failed, or undefined. */
  async #write(
    { name: host }: Node,
    place: { readonly topic: string; readonly partition: number },
  ): Promise<string | undefined> {
    const { world, history, witness } = this.#surroundings;
    const process = `probe.${++this.#attempts}`;
    const cluster = new Cluster({
      bootstrap: [{ host, port: CLIENT_PORT }],
      transport: world.network.transport(process),
      clock: world.clock,
      random: this.#random,
      clientId: process,
      requestTimeoutMs: ATTEMPT_MS,
      connectTimeoutMs: ATTEMPT_MS,
      callTimeoutMs: ATTEMPT_MS,
    });
    const producer = new Producer(cluster, {
      acks: -1,
      deliveryTimeoutMs: ATTEMPT_MS,
      replicationTimeoutMs: ATTEMPT_MS,
      topicTimeoutMs: ATTEMPT_MS,
    });
    const origin = { producer: process, number: 0 };
    const value = originText(origin);
    const operation = { process, op: "produce", topic: place.topic, value } as const;
    history.add({ ...operation, type: "invoke" });
    try {
      const { partition, offset } = await producer.send({ ...place, value: valueText(origin, 20) });
      history.add({ ...operation, type: "ok", partition, offset });
      witness.acknowledged({ ...place, offset }, value);
      return undefined;
    } catch (error) {
      history.add({ ...operation, type: "info" });
      return reason(error);
    } finally {
      await producer.close();
      cluster.close();
    }
  }
}

function isHealthySince({ healthySinceMs, program }: Node, ms: number): boolean {
  return healthySinceMs <= ms && program?.hasOfflineDirectory() === false;
}

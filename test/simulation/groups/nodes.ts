// One or three real nodes, and the newest cluster metadata that any of them has committed. The
// metadata is not under test here, so members and checkers read it directly.

import type { Address, Random } from "@odradek/base";
import { type ClusterImage, type TopicImage, topicNamed } from "@odradek/metadata";
import { CLIENT_PORT, hostOf, rackOf } from "../cluster/properties.ts";
import { type SimulatedNode, startNode } from "../node/composition.ts";
import type { OnRelease } from "../node/threaded_reactor.ts";
import { between, oneOf } from "../workload/chances.ts";
import { transcriptLogger } from "../world/log_lines.ts";
import { Machine } from "../world/machine.ts";
import type { World } from "../world/world.ts";

export const OFFSETS_TOPIC = "__consumer_offsets";

export type Properties = Readonly<Record<string, string | number | boolean>>;

export interface NodesOptions {
  readonly nodes: number;
  readonly reactors: number;
  /** Added to the configuration of every node. */
  readonly properties: Properties;
  /** Called when a node whose offsets topic was compacted becomes leader. */
  readonly onCompactedLoad?: () => void;
  readonly onRelease?: OnRelease;
}

export class Nodes {
  readonly ids: readonly number[];
  readonly machines: readonly Machine<SimulatedNode>[];
  readonly addresses: readonly Address[];
  #newest: ClusterImage | undefined;

  constructor(world: World, options: NodesOptions) {
    const { onRelease = () => undefined } = options;
    this.ids = Array.from({ length: options.nodes }, (_, i) => i + 1);
    this.addresses = this.ids.map((id) => ({ host: hostOf(id), port: CLIENT_PORT }));
    const shared = {
      ...clusterProperties(options, this.ids),
      ...options.properties,
      ...compactionProperties(options, world.chance()),
    };
    this.machines = this.ids.map(
      (id) =>
        new Machine({
          world,
          name: hostOf(id),
          start: (process, fatal) => {
            const logger = transcriptLogger(world, process);
            const properties = propertiesText(id, shared);
            return startNode(process, { properties, logger, fatal, onRelease });
          },
        }),
    );
    for (const machine of this.machines) this.#watch(machine, options);
  }

  get areServing(): boolean {
    return this.machines.every(({ program }) => program !== undefined);
  }

  /** The id of the node that coordinates all groups; -1 if there is none. */
  get coordinator(): number {
    return this.topic(OFFSETS_TOPIC)?.partitions[0]?.leader ?? -1;
  }

  topic(name: string): TopicImage | undefined {
    this.#refresh();
    return this.#newest && topicNamed(this.#newest, name);
  }

  /** 0 if the topic does not exist. */
  partitionCount(topic: string): number {
    return this.topic(topic)?.partitions.length ?? 0;
  }

  #refresh(): void {
    for (const { running } of this.machines) {
      const image = running?.controller.image;
      if ((image?.endOffset ?? -1) > (this.#newest?.endOffset ?? -1)) this.#newest = image;
    }
  }

  #watch(machine: Machine<SimulatedNode>, { onCompactedLoad }: NodesOptions): void {
    let isCompacted = false;
    machine.watchers.push({
      ending: () => this.#refresh(),
      operation: (operation, path) => {
        isCompacted ||= operation === "rename" && path.endsWith(".log.cleaned");
      },
      ready: () => {
        if (isCompacted && machine.name === hostOf(this.coordinator)) onCompactedLoad?.();
      },
    });
  }
}

function propertiesText(id: number, shared: Properties): string {
  const own = {
    "node.id": id,
    "broker.rack": rackOf(id),
    listeners: `PLAINTEXT://${hostOf(id)}:${CLIENT_PORT},CONTROLLER://${hostOf(id)}:9093`,
  };
  return Object.entries({ ...shared, ...own })
    .map(([key, value]) => `${key}=${value}`)
    .join("\n");
}

function clusterProperties({ nodes, reactors }: NodesOptions, ids: readonly number[]): Properties {
  return {
    "process.roles": "broker,controller",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": ids.map((id) => `${id}@${hostOf(id)}:9093`).join(","),
    "cluster.id": "AAAAAAAAQACAAAAAAAAAAQ",
    "log.dirs": "/data",
    "auto.create.topics.enable": false,
    "min.insync.replicas": Math.min(2, nodes),
    "offsets.topic.num.partitions": 1,
    "offsets.topic.replication.factor": nodes,
    "replica.lag.time.max.ms": 6000,
    // Any node may lose power at any time.
    "odradek.fsync": "always",
    "odradek.reactors": reactors,
    // Long idle intervals keep a seed cheap.
    "controller.quorum.retry.backoff.ms": 200,
    "replica.fetch.wait.max.ms": 4000,
    "metadata.max.idle.interval.ms": 10_000,
  };
}

function compactionProperties({ nodes }: NodesOptions, random: Random): Properties {
  return {
    "log.roll.ms": between(random, 8000, 30_000),
    "log.cleaner.backoff.ms": between(random, 3000, 8000),
    "log.cleaner.min.cleanable.ratio": 0.1,
    "log.cleaner.dedupe.buffer.size": 65_536,
    "log.cleaner.io.buffer.size": 65_536,
    // A follower that is offline for longer than this would miss tombstones.
    "log.cleaner.delete.retention.ms": nodes === 1 ? oneOf(random, [1000, 600_000]) : 600_000,
  };
}

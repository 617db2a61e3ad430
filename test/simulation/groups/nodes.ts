// One or three real nodes, and the newest cluster metadata that any of them has committed. The
// metadata is not under test here, so members and checkers read it directly.

import type { Random } from "@odradek/base";
import { type ClusterImage, type TopicImage, topicNamed } from "@odradek/metadata";
import { hostOf, rackOf } from "../cluster/properties.ts";
import type { SimulatedNode } from "../node/composition.ts";
import { NodeSet } from "../node/node_set.ts";
import type { Properties } from "../node/properties.ts";
import type { OnRelease } from "../node/threaded_reactor.ts";
import { between, oneOf } from "../workload/chances.ts";
import type { Machine } from "../world/machine.ts";
import type { World } from "../world/world.ts";

export const OFFSETS_TOPIC = "__consumer_offsets";

export interface NodesOptions {
  readonly nodes: number;
  readonly reactors: number;
  /** Added to the configuration of every node. */
  readonly properties: Properties;
  /** Called when a node whose offsets topic was compacted becomes leader. */
  readonly onCompactedLoad?: () => void;
  readonly onRelease?: OnRelease;
}

export class Nodes extends NodeSet {
  #newest: ClusterImage | undefined;

  constructor(world: World, options: NodesOptions) {
    const { onRelease = () => undefined } = options;
    const shared = {
      ...clusterProperties(options),
      ...options.properties,
      ...compactionProperties(options, world.chance()),
    };
    super(world, {
      brokers: options.nodes,
      propertiesOf: (id) => ({ ...shared, "broker.rack": rackOf(id) }),
      hooksOf: () => ({ onRelease }),
    });
    for (const machine of this.machines) this.#watch(machine, options);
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

function clusterProperties({ nodes, reactors }: NodesOptions): Properties {
  return {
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

// The memory in which the threads of a node share counters and bounds, and the metrics that are
// made of it.

import { MetadataProgress } from "@odradek/broker";
import { QuorumGauges } from "@odradek/controller";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import { type NodeBounds, ThreadCounters } from "@odradek/network";
import { type Hosts, initialReactorCount } from "./hosts.ts";
import type { MemoryPlan } from "./memory/plan.ts";
import { NodeMetrics } from "./metrics/node_metrics.ts";
import { type Prepared, storedReplicas } from "./prepare.ts";
import { nodeBounds } from "./resources.ts";
import { threadNames } from "./threads.ts";

/** The memory that all threads share, and the metrics of the node. */
export interface Told {
  readonly progress: MetadataProgress;
  readonly counters: ReadonlyMap<string, ThreadCounters>;
  /** The bounds for the clients of the broker, and for those of the controller. */
  readonly bounds: Readonly<Record<"broker" | "controller", NodeBounds>>;
  readonly gauges: QuorumGauges;
  readonly metrics: NodeMetrics;
}

export interface ToldOptions {
  readonly hosts: Hosts;
  readonly reactors: number;
  readonly memory: MemoryPlan;
}

export function toldOf(
  node: NodeConfig,
  { incarnationId, places, opened }: Prepared,
  { hosts, reactors, memory: { parts } }: ToldOptions,
): Told {
  const { roles, config } = node;
  const initialCount = initialReactorCount(node, reactors, storedReplicas(opened));
  const progress = MetadataProgress.of(reactors, initialCount);
  const counters = new Map(threadNames(reactors).map((name) => [name, new ThreadCounters()]));
  // As in Kafka, the controller has bounds of its own, so that a flood at the broker spares it.
  const bounds = {
    broker: nodeBounds(config, { requestBytes: parts.requests, responseBytes: parts.responses }),
    controller: nodeBounds(config, {
      requestBytes: parts.controllerRequests,
      responseBytes: parts.controllerResponses,
    }),
  };
  const gauges = new QuorumGauges();
  const metrics = new NodeMetrics({
    node,
    incarnationId,
    counters,
    bounds: new Map(Object.entries(bounds).filter(([role]) => roles[role as keyof typeof bounds])),
    gauges,
    listeners: {
      broker: places.brokers.map(({ name }) => name),
      controller: places.controllers.map(({ name }) => name),
    },
    worker: (thread) => hosts.worker(thread),
    directoriesOf: (thread) => {
      if (thread === "main") return [];
      return thread === "quorum"
        ? [opened.metadata.directory.path]
        : opened.logs.map(({ path }) => path);
    },
    appliedEndOffset: () => progress.lowest,
  });
  return { progress, counters, bounds, gauges, metrics };
}

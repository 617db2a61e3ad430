// The interfaces between the parts of a node, which may run on one thread or on several.

import type { Fault, Socket } from "@odradek/base";
import type {
  BrokerEpoch,
  CheckpointEntry,
  MetadataProgress,
  ReactorHandle,
} from "@odradek/broker";
import type { MetadataFollower } from "@odradek/controller/controller";
import type { MetadataSnapshot } from "@odradek/metadata";
import type { InheritedConfig, LookUp, NodeConfig } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import type { NodePorts } from "./ports.ts";
import type { Prepared } from "./prepare.ts";
import type { DeviceActivity } from "./watchdog/directory_progress.ts";
import type { ProgressSource } from "./watchdog/watchdog.ts";

/** The parts of a node that run beside the broker. */
export interface NodeThreads {
  readonly quorum: { start(): Promise<void>; stop(): Promise<void> };
  /** Empty if the node is no broker. Grows when spare reactors are created. */
  readonly reactors: readonly ReactorHandle[];
  /** The reactors that do not start with the node: see `spare_reactors.ts`. */
  readonly spares: {
    /** Loads their code, and queues metadata for them from the returned offset on. */
    load(): Promise<number>;
    /** `metadata` reaches at least to that offset. */
    create(metadata: MetadataSnapshot): void;
  };
  /** Opens a connection to this node's replica of the quorum. */
  connectController(): Promise<Socket>;
  /** Hands committed metadata to the broker. Called before the quorum starts. */
  follow(broker: MetadataFollower): void;
}

/** The calls of other threads on the main thread. */
export interface MainCalls {
  /** Called by reactors that create a replica: see `Broker.forget`. */
  forget(entry: CheckpointEntry): Promise<void>;
  /** Called by reactor 0 when it needs the others: see `SpareReactors.start`. */
  readonly startSpares: (config: InheritedConfig) => Promise<boolean>;
  /** Reads what references stand for that were set while the node runs. */
  readonly lookUp: LookUp;
}

/** What the watchdog can see and do only in a node with threads, disks and sockets of its own. */
export interface WatchdogHost {
  deviceActivityOf(path: string): () => DeviceActivity | undefined;
  /** Closes all connections to the broker's listeners, even those of a blocked reactor. */
  disconnectClients(): void;
  readonly rings: readonly ProgressSource[];
}

/** The parts from which a broker is made, apart from the threads. */
export interface NodeParts {
  readonly node: NodeConfig;
  readonly prepared: Prepared;
  readonly ports: NodePorts;
  readonly logger: Logger;
  /** The offset up to which the reactors have applied the metadata. */
  readonly progress: MetadataProgress;
  readonly brokerEpoch: BrokerEpoch;
  /** Describes a thread whose pulse is missing; undefined if there is none. */
  readonly standstill: () => string | undefined;
  readonly host?: WatchdogHost;
  /** False: the watchdog sets no timer. For a node without threads or disks. Default: true. */
  readonly detectsStalls?: boolean;
  /** Called when the node cannot continue and the process must end. */
  readonly halted: (cause: Fault) => void;
}

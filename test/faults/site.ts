// A site is one cluster as a scenario sees it. A deployment is a site, with whatever else its
// faults need: a mirror, a bucket, network links, volumes.

import { type Cluster, connect } from "@odradek/client";
import type { TestCluster } from "../harness/cluster.ts";

export interface Endpoint {
  readonly addresses: string;
  readonly options?: Parameters<typeof connect>[1];
}

export interface Site {
  /** For the workloads. */
  readonly application: Endpoint;
  /** For administration and checks. It has all permissions. */
  readonly operator: Endpoint;
}

/** What faults do to nodes. `TestCluster` implements it for processes. */
export interface Nodes {
  readonly ids: readonly number[];
  readonly brokers: readonly number[];
  readonly unexpectedExits: readonly string[];
  /** Resolves when the node serves requests. */
  start(id: number): Promise<void>;
  /** Sends SIGTERM. Returns the exit status, if it is known. */
  stop(id: number): Promise<{ readonly code: number | null } | undefined>;
  kill(id: number): Promise<void>;
  signal(id: number, signal: "SIGSTOP" | "SIGCONT"): void | Promise<void>;
  pidOf(id: number): number | Promise<number>;
  /** The node's folder on this machine. */
  folderOf(id: number): string | Promise<string>;
  /** What the node has logged, across restarts. */
  logOf(id: number): string | Promise<string>;
}

export interface NodeSite<N extends Nodes = Nodes> extends Site {
  readonly nodes: N;
  /** Default: `nodes.folderOf`. */
  logDirectoryOf?(id: number): string;
}

export type ProcessSite = NodeSite<TestCluster>;

/** A paused node accepts connections and never responds, so clients time out early. */
const APPLICATION = { requestTimeoutMs: 5000 };
const OPERATOR = { requestTimeoutMs: 10_000, connectTimeoutMs: 5000 };

export function connectTo({ addresses, options }: Endpoint): Cluster {
  return connect(addresses, options);
}

/** The endpoints of a cluster whose `addresses` need no credentials. */
export function plainSite(addresses: string): Site {
  return {
    application: { addresses, options: APPLICATION },
    operator: { addresses, options: OPERATOR },
  };
}

export async function logDirectoryOf(site: NodeSite, id: number): Promise<string> {
  return site.logDirectoryOf?.(id) ?? (await site.nodes.folderOf(id));
}

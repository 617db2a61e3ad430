// The brokers that are measured: nodes of ours, started for the run, and any other that runs.

import { join } from "node:path";
import type { Address } from "@odradek/base";
import { parseAddresses } from "@odradek/client";
import { startCluster } from "../../harness/cluster.ts";
import { root } from "../../harness/folders.ts";
import type { ClusterOptions, NodeSpec } from "../../harness/layout.ts";
import { LAZY_REACTORS } from "../../harness/processes.ts";
import { kafkaWith } from "../../harness/software.ts";
import type { BesideOptions, Options } from "./options.ts";

export interface Subject {
  readonly name: string;
  /** One a node, in the order of their ids; `pids` has their processes in the same order. */
  readonly addresses: readonly [Address, ...Address[]];
  /** Where loads go over TLS. Absent: they go to `addresses`. */
  readonly tls?: Address | undefined;
  readonly pids: readonly number[];
  /** Contains the log directories. Absent for a broker that the bench has not started. */
  readonly folder?: string;
  end(): Promise<void>;
}

/**
 * The memory of a topic that is deleted is there for the next one. Where the host of a virtual
 * machine takes back what is free, fresh memory can cost more than all that a broker does.
 */
export const DELETE_MS = 100;

/** @odradek/cli as `npm run build` leaves it, with the layout of an installed package. */
export const BUILT_CLI: string = join(root, "dist/package/node_modules/@odradek/cli");

/** One or three nodes with so many reactors each, over folders of their own. */
export async function ownSubject(
  reactors: number,
  options: Pick<Options, "nodes" | "isTls"> & { readonly overrides?: readonly string[] },
): Promise<Subject> {
  const { nodes, isTls, overrides = [] } = options;
  const name = reactors === 1 ? "1 reactor" : `${reactors} reactors`;
  const config = [`odradek.reactors=${reactors}`, LAZY_REACTORS, ...overrides];
  // The TLS rows measure encryption alone.
  if (isTls) config.push("authorizer.class.name=", "listener.name.ssl.ssl.client.auth=none");
  return { ...(await startSubject({ nodes, isSecure: isTls, config })), name };
}

/** The heap size and collector settings with which Kafka's start script runs a broker. */
export const KAFKA_JVM =
  "-Xms1G -Xmx1G -XX:+UseG1GC -XX:MaxGCPauseMillis=20 " +
  "-XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent";

export function kafkaSubject(
  nodes: number | readonly NodeSpec[],
  options: Pick<ClusterOptions, "isSecure" | "config"> = {},
): Promise<Subject> {
  const jvm = (process.env["KAFKA_HEAP_OPTS"] ?? KAFKA_JVM).split(" ");
  const config = [`log.cleaner.dedupe.buffer.size=${128 << 20}`, ...(options.config ?? [])];
  return startSubject({ ...options, nodes, software: kafkaWith({ jvm }), config });
}

export async function startSubject(options: ClusterOptions): Promise<Subject> {
  const config = [`log.segment.delete.delay.ms=${DELETE_MS}`, ...(options.config ?? [])];
  const nodes = await startCluster({ ...options, config });
  return {
    name: nodes.origin.name,
    addresses: addressesIn(nodes.addresses),
    tls: options.isSecure ? addressesIn(nodes.addressOf(1, "SSL"))[0] : undefined,
    pids: nodes.ids.map((id) => nodes.pidOf(id)),
    folder: nodes.folder,
    end: () => nodes[Symbol.asyncDispose](),
  };
}

/** One that runs already, whatever it is. */
export function besideSubject({ hostPorts, pids, tls: hostPort }: BesideOptions): Subject {
  const addresses = addressesIn(hostPorts);
  const tls = hostPort === undefined ? undefined : addressesIn(hostPort)[0];
  const end = () => Promise.resolve();
  return { name: "beside", addresses, tls, pids, end };
}

function addressesIn(hostPorts: string): Subject["addresses"] {
  const [first, ...others] = parseAddresses(hostPorts);
  if (first === undefined) throw new Error(`--beside needs HOST:PORT, not "${hostPorts}"`);
  return [first, ...others];
}

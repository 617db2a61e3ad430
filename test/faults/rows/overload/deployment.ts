// Three nodes in memory cgroups, with MinIO. All limits and timeouts have their defaults.

import { readFileSync } from "node:fs";
import { type MemoryCgroup, MemoryCgroups } from "../../../harness/faults/cgroups.ts";
import { untilHealthy } from "../../../harness/health.ts";
import { startMinio } from "../../../harness/minio.ts";
import { freePorts, LOOPBACK } from "../../../harness/ports.ts";
import { pemFile, REPLICATION_OVER_TLS, SECURE_LISTENERS } from "../../../harness/security.ts";
import type { LoadAddress } from "../../../measure/bench/raw_connection.ts";
import type { RunState } from "../../run_state.ts";
import type { ProcessSite } from "../../site.ts";
import { formatSite } from "../../start_site.ts";
import { REQUEST_TIMEOUT_MS } from "./clients/raw_client.ts";

export interface Variant {
  readonly memoryMib: number;
  /** For clients, replication and the quorum. */
  readonly isTls: boolean;
}

export interface OverloadSite extends ProcessSite, Variant {
  /** In the order of the nodes. */
  readonly cgroups: readonly MemoryCgroup[];
  /** The sum of a node's samples that begin with `prefix`. */
  metric(id: number, prefix: string): Promise<number>;
}

export const LEADERS = [1, 2] as const;
/** It leads no partition and not the quorum, so its pause requires no election. */
export const FOLLOWER = 3;

const PROTOCOLS = ["PLAINTEXT", ...Object.keys(SECURE_LISTENERS)].map((name) => `${name}:${name}`);
const TLS_CONFIG = [
  ...REPLICATION_OVER_TLS,
  `listener.security.protocol.map=CONTROLLER:SSL,${PROTOCOLS}`,
];
const PROMPT_TASKS = [
  "remote.log.manager.task.interval.ms",
  "log.retention.check.interval.ms",
  "log.cleaner.backoff.ms",
  "log.segment.delete.delay.ms",
].map((key) => `${key}=1000`);

export async function deploy(run: RunState, variant: Variant): Promise<OverloadSite> {
  const { memoryMib, isTls } = variant;
  const ids = [...LEADERS, FOLLOWER];
  const parent = run.cleanup.use(new MemoryCgroups());
  const cgroups = ids.map((id) => parent.create(`${id}`, memoryMib * 2 ** 20));
  const minio = run.cleanup.use(await startMinio());
  const firstPort = await freePorts(ids.length);
  const metricsOf = (id: number): string => `${LOOPBACK}:${firstPort + ids.indexOf(id)}`;
  const { nodes } = await formatSite(run, {
    nodes: cgroups.map(({ through }) => ({ through })),
    isSecure: isTls,
    config: [...minio.config, ...PROMPT_TASKS, ...(isTls ? TLS_CONFIG : [])],
    configOf: (id) => [`odradek.metrics.listener=${metricsOf(id)}`],
  });
  await Promise.all(LEADERS.map((id) => nodes.start(id)));
  await nodes.start(FOLLOWER);
  await untilHealthy(nodes, ids.length);
  const endpoint = {
    addresses: LEADERS.map((id) => nodes.addressOf(id, isTls ? "SSL" : "PLAINTEXT")).join(),
    options: {
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      ...(isTls && { tls: { ca: readFileSync(pemFile("ca")) } }),
    },
  };
  const metric = async (id: number, prefix: string): Promise<number> => {
    const text = await (await fetch(`http://${metricsOf(id)}/metrics`)).text();
    const lines = text.split("\n").filter((line) => line.startsWith(prefix));
    return lines.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
  };
  return { ...variant, application: endpoint, operator: endpoint, nodes, cgroups, metric };
}

export function addressOf({ nodes, isTls }: OverloadSite, id: number): LoadAddress {
  return { host: LOOPBACK, port: nodes.portOf(id, isTls ? "SSL" : "PLAINTEXT"), isTls };
}

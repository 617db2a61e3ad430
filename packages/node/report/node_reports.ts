// The reports that a running node tells its callers. What makes them is loaded for the first one.

import { pooledJobs } from "@odradek/broker/reactors/jobs";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import type { TellReport } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import type { Hosts } from "../hosts.ts";
import type { NodePorts } from "../ports.ts";
import type { Told } from "../told.ts";
import { Reports } from "./reports.ts";

export interface NodeReports {
  readonly tell: TellReport;
  close(): Promise<void>;
}

export interface NodeReportsOptions {
  readonly node: NodeConfig;
  readonly ports: Pick<NodePorts, "clock" | "files">;
  readonly told: Told;
  readonly hosts: Pick<Hosts, "worker">;
}

const HEAP_KEY = "odradek.report.heap.enable";

export function reportsOf({ node, ports, told, hosts }: NodeReportsOptions): NodeReports {
  const jobs = pooledJobs({ threadsMax: 1 });
  const reports = new Reports({
    clock: ports.clock,
    open: async function* (section, partition, windowMs) {
      const { sectionOf } = await import("./sections.ts");
      const worker = (thread: string) => hosts.worker(thread);
      const started = [...told.counters].filter(([name]) => name === "main" || worker(name));
      const threads = { ...told, counters: new Map(started), worker };
      yield* sectionOf(section, { node, ...ports, ...threads, jobs, partition, windowMs });
    },
  });
  const tell: TellReport = async (request) => {
    if (request.section !== "heap" || node.config.value(HEAP_KEY)) return reports.tell(request);
    const errorMessage =
      "Heap snapshots are disabled, since they contain passwords and private keys; " +
      `start the node with ${HEAP_KEY}=true`;
    return { errorCode: errors.CLUSTER_AUTHORIZATION_FAILED.code, errorMessage, parts: [] };
  };
  return { tell, close: () => jobs.close() };
}

// Runs a crowd of raw clients as a workload, and judges what its clients have seen.

import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { type NewTopic, unwrap } from "@odradek/client";
import { eventually } from "../../../harness/wait.ts";
import { endOffsets } from "../../checks/offsets.ts";
import { connectTo } from "../../site.ts";
import type { Load, Workload } from "../../workloads/workload.ts";
import type { CrowdOptions, CrowdReport } from "./clients/crowd.ts";
import type { Behaviour } from "./clients/thread.ts";
import { addressOf, type OverloadSite } from "./deployment.ts";

export interface CrowdWorkload {
  readonly name: string;
  /** It exists already, and no other workload writes to it. */
  readonly topic: NewTopic;
  /** For each node. */
  readonly connections: number;
  readonly behaviour: Behaviour;
  /** Whether clients also connect to followers. */
  readonly usesFollowers?: boolean;
}

const THREAD = new URL("./clients/thread.ts", import.meta.url);
/** The high watermark follows acknowledgements with acks=1. */
const REPLICATION_MS_MAX = 60_000;

export function crowd(site: OverloadSite, workload: CrowdWorkload): Workload {
  const { name, topic, connections, behaviour, usesFollowers } = workload;
  const start = async (load: Load) => {
    await using cluster = connectTo(site.operator);
    const described = unwrap((await cluster.admin.describeTopics([topic.name])).get(topic.name));
    const targets = site.nodes.ids.flatMap((id) => {
      const partitions = described.partitions
        .filter(({ leader, replicas }) => (usesFollowers ? replicas.includes(id) : leader === id))
        .map(({ partition }) => partition);
      return partitions.length > 0 ? [{ address: addressOf(site, id), partitions }] : [];
    });
    const options: CrowdOptions = {
      topic: topic.name,
      topicId: described.topicId,
      targets,
      connections,
    };
    const storedBefore = behaviour.kind === "producers" ? await stored(site, topic) : undefined;
    const worker = new Worker(THREAD, { workerData: { ...options, ...behaviour } });
    let report: CrowdReport | undefined;
    worker.on("message", (latest: CrowdReport) => (report = latest));
    void load.wait().then(() => worker.postMessage("stop"));
    const finish = async (): Promise<void> => {
      await once(worker, "exit");
      if (report === undefined) throw new Error("The thread exited without a report");
      judge(load, name, report);
      if (storedBefore === undefined) return;
      const acknowledged = report.records;
      let count = 0;
      const isComplete = async (): Promise<void> => {
        count = (await stored(site, topic)) - storedBefore;
        if (count < acknowledged) throw new Error(`${name}: ${count} of ${acknowledged} records`);
      };
      await eventually(isComplete, REPLICATION_MS_MAX);
      const seen = `${count} stored, ${acknowledged} acknowledged`;
      load.run.verdicts.add(`${name}: no record is stored twice`, count === acknowledged, seen);
    };
    return { finished: finish(), progress: () => report?.responses ?? 0 };
  };
  return { name, topics: [], start };
}

function judge({ run }: Load, name: string, report: CrowdReport): void {
  const { responses, bytes, longestMs, failures } = report;
  const volume = `${responses} requests, ${Math.round(bytes / 1e6)} MB`;
  run.log(`${name}: ${volume}, the slowest in ${Math.round(longestMs)} ms`);
  const problems = [...failures].map(([failure, count]) => `${count} times: ${failure}`);
  run.verdicts.none(`${name}: no connection is closed, and no request fails`, problems);
}

/** Includes the records that retention and compaction have removed. */
async function stored(site: OverloadSite, topic: NewTopic): Promise<number> {
  await using cluster = connectTo(site.operator);
  const ends = await endOffsets(cluster, [{ ...topic, partitions: topic.replicas?.length }]);
  return ends.reduce((sum, end) => sum + end, 0);
}

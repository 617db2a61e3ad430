// What the nodes must show after the overload.

import { unwrap } from "@odradek/client";
import { until } from "../../../harness/wait.ts";
import type { Run } from "../../run.ts";
import { connectTo } from "../../site.ts";
import { STALLED_ADDRESS } from "./clients/consumers.ts";
import { LEADERS, type OverloadSite } from "./deployment.ts";

const SAMPLE_MS = 250;

/** The leader and epoch of the quorum and of each partition. */
export async function leadersOf(site: OverloadSite, topics: readonly string[]) {
  await using cluster = connectTo(site.operator);
  const quorum = await cluster.admin.describeQuorum();
  const leaders = new Map([["the quorum", `${quorum.leaderId} in epoch ${quorum.leaderEpoch}`]]);
  for (const [name, outcome] of await cluster.admin.describeTopics(topics)) {
    for (const { partition, leader, leaderEpoch } of unwrap(outcome).partitions) {
      leaders.set(`${name}-${partition}`, `${leader} in epoch ${leaderEpoch}`);
    }
  }
  return leaders;
}

export function elections(before: Map<string, string>, after: Map<string, string>): string[] {
  return [...before]
    .filter(([name, leader]) => after.get(name) !== leader)
    .map(([name, leader]) => `the leader of ${name} was ${leader}, and is ${after.get(name)}`);
}

/** Samples the nodes' memory until the teardown, which reports it even if the run has failed. */
export function watchMemory(run: Run<OverloadSite>): void {
  const { deployment, cleanup, verdicts } = run;
  const { cgroups, memoryMib } = deployment;
  let peaks = cgroups.map(() => 0);
  const timer = setInterval(() => {
    const sizes = cgroups.map((cgroup) => Math.round(cgroup.anonymousBytes() / 2 ** 20));
    peaks = sizes.map((mib, i) => Math.max(peaks[i] ?? 0, mib));
    run.append("memory.tsv", [(run.elapsedMs / 1000).toFixed(1), ...sizes].join("\t"));
  }, SAMPLE_MS);
  cleanup.defer(() => {
    clearInterval(timer);
    const kills = cgroups.reduce((sum, cgroup) => sum + cgroup.oomKills(), 0);
    const seen = `${kills} kills, with peaks of ${peaks.join(", ")} of ${memoryMib} MiB`;
    verdicts.add("the kernel kills no node", kills === 0, seen);
  });
}

/** Covers the clients that reconnect by themselves, and the nodes' connections to each other. */
export async function onlyStalledAreClosed({ deployment, verdicts }: Run<OverloadSite>) {
  const { nodes } = deployment;
  const closed = nodes.ids
    .flatMap((id) => nodes.logOf(id).match(/Closing connection[^"]*/g) ?? [])
    .filter((line) => !line.includes(STALLED_ADDRESS));
  verdicts.none("the nodes log the closing of stalled clients only", closed);
}

/** A run proves nothing unless the load has reached these mechanisms. */
export async function leadersWereOverloaded({ deployment, verdicts }: Run<OverloadSite>) {
  const counters = {
    "requests waited for memory": 'odradek_bounds_met_total{role="broker",bound="queued.max.req',
    // With 1 GiB, a leader maps most partitions, and the copies of the others fit.
    ...(deployment.memoryMib < 1024 && {
      "fetches were shortened": 'odradek_bounds_met_total{role="broker",bound="response_memory',
    }),
    "tiered bytes were read": "kafka_server_brokertopicmetrics_remotefetchbytes_total",
  };
  for (const [what, prefix] of Object.entries(counters)) {
    const counts = await Promise.all(LEADERS.map((id) => deployment.metric(id, prefix)));
    verdicts.add(what, counts.every(Boolean), counts.join(" and "));
  }
  for (const id of LEADERS) {
    const hasCompacted = async () =>
      (await deployment.metric(id, "kafka_log_logcleaner_max_clean_time_secs")) > 0;
    await until(`node ${id} has compacted a log`, hasCompacted);
  }
}

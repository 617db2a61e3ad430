// Section "metrics": two samples of each node, since most metrics are counters.

import { readReport } from "@odradek/client/admin/report";
import type { ReportStep } from "./step.ts";
import { type LiveCluster, nodeName, nodeSource, onLink } from "./live_cluster.ts";

/** The node takes them ten seconds apart. */
const LIMIT_MS = 30_000;

export function metricSteps(live: LiveCluster): ReportStep[] {
  return live.nodes.map((node) => ({
    section: "metrics",
    name: nodeName(node),
    folder: `metrics/${node.id}/`,
    source: nodeSource(node),
    limitMs: LIMIT_MS,
    collect: (save, signal) =>
      onLink(live, node, async (link) => {
        const section = live.isBrief ? "health-metrics" : "metrics";
        for await (const { name, bytes } of readReport(link, section, { signal })) {
          await save(`metrics/${node.id}/${name}`, bytes);
        }
      }),
  }));
}

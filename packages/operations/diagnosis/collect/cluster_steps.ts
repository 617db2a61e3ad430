// Section "cluster": who belongs to it and how a client of this machine finds them, the quorum, the
// features, and what each node understands.

import { reason } from "@odradek/base";
import { apiName } from "@odradek/protocol/apis";
import type { ReportStep } from "./step.ts";
import { document } from "./lines.ts";
import { type LiveCluster, nodeName, nodeSource, onLink } from "./live_cluster.ts";

const LIMIT_MS = 15_000;

export function clusterSteps(live: LiveCluster): ReportStep[] {
  const { admin, servers, isReached, way, nodes } = live;
  const common = { section: "cluster", folder: "cluster/", source: servers, limitMs: LIMIT_MS };
  const ofNodes: ReportStep = {
    ...common,
    name: isReached ? "nodes" : `no response from ${servers}`,
    state: { subjects: ["brokers"] },
    async collect(save) {
      await save("cluster/nodes.json", document({ servers, way, nodes }));
    },
  };
  if (!isReached) return [ofNodes];
  return [
    ofNodes,
    {
      ...common,
      name: "quorum",
      state: { subjects: ["controllers"], needs: ["Describe"], isForwarded: true },
      async collect(save) {
        const askedMs = live.cluster.clock.now();
        // A failure is kept: the report is there to tell that none leads.
        const quorum = await admin
          .describeQuorum()
          .catch((error: unknown) => ({ trouble: reason(error) }));
        await save("cluster/quorum.json", document({ askedMs, ...quorum }));
      },
    },
    ...nodes.map(
      (node): ReportStep => ({
        ...common,
        name: `versions of ${nodeName(node)}`,
        source: nodeSource(node),
        async collect(save) {
          const { versions, ...features } = await onLink(live, node, async ({ offer }) => offer);
          const apis = [...versions].map(([number, [min, max]]) => ({
            number,
            name: apiName(number),
            min,
            max,
          }));
          await save(`cluster/versions-${node.id}.json`, document({ ...features, apis }));
        },
      }),
    ),
  ];
}

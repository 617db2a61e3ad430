// Lists the log directories of each broker, which shows stray directories and lost records.
// A report gets the same file from the node's storage section.

import { RESOURCE_TYPES } from "@odradek/client/admin/configs";
import { readReport } from "@odradek/client/admin/report";
import type { Link } from "@odradek/client/cluster/link";
import { throwIfRefused } from "@odradek/client/refused";
import { LOSS_MARK_PREFIX } from "@odradek/metadata/directories";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { isOdradekConfig, ODRADEK_KEY } from "../../snapshot/software.ts";
import { type LiveCluster, nodeName, nodeSource, onLink } from "./live_cluster.ts";
import type { ReportStep } from "./step.ts";

const LIMIT_MS = 10_000;
const FILE = "directories.json";

export function directorySteps(live: LiveCluster): ReportStep[] {
  const brokers = live.nodes.filter(({ role }) => role === "broker");
  return brokers.map((node) => ({
    section: "nodes",
    name: `directories of ${nodeName(node)}`,
    folder: `nodes/${node.id}/storage/`,
    source: nodeSource(node),
    limitMs: LIMIT_MS,
    state: {
      subjects: ["stray directories", "lost records"],
      needs: ["Describe", "DescribeConfigs"],
    },
    collect: (save) =>
      onLink(live, node, async (link) => {
        // Kafka would log an error for the unknown request.
        if (!(await runsOdradek(link, node.id))) return;
        const bytes = await readListing(link);
        await save(`nodes/${node.id}/storage/${FILE}`, bytes);
        const marked = await markedPartitions(live, bytes);
        if (marked !== "") await save(`topics/marked-${node.id}.jsonl`, Buffer.from(marked));
      }),
  }));
}

/** A loss mark has only the topic's id, and a health check lists no topic that looks healthy. */
async function markedPartitions(live: LiveCluster, listing: Uint8Array): Promise<string> {
  const [, ...marks] = new TextDecoder().decode(listing).split(`"${LOSS_MARK_PREFIX}`);
  if (marks.length === 0) return "";
  const ids = new Set<string | undefined>(marks.map((mark) => mark.split(".", 1)[0]));
  return (await live.topics())
    .filter(({ topicId }) => ids.has(topicId))
    .flatMap(({ name: topic, topicId, partitions }) =>
      partitions.map((one) => `${JSON.stringify({ topic, topicId, ...one })}\n`),
    )
    .join("");
}

async function runsOdradek(link: Link, id: number): Promise<boolean> {
  const resource = { resourceType: RESOURCE_TYPES.broker, resourceName: `${id}` };
  const resources = [{ ...resource, configurationKeys: [ODRADEK_KEY] }];
  const [result] = (await link.ask(DescribeConfigs, { resources })).results;
  throwIfRefused(result?.errorCode ?? 0, result?.errorMessage);
  return isOdradekConfig(result?.configs ?? []);
}

async function readListing(link: Link): Promise<Uint8Array> {
  for await (const { name, bytes } of readReport(link, "directories", { timeoutMs: LIMIT_MS })) {
    if (name === FILE) return bytes;
  }
  throw new Error(`The node's directories section has no ${FILE}`);
}

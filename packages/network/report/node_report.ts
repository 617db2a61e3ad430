// NodeReport: what callers get of a node's log, directories and threads. The main thread makes it,
// so a listener only checks the right to it and hands the request on.

import { METADATA_TOPIC } from "@odradek/base";
import {
  NodeReport,
  type NodeReportRequest,
  type NodeReportResponse,
  REPORT_SECTIONS,
  type ReportSection,
} from "@odradek/protocol/messages/odradek/node_report";
import { Refusal } from "@odradek/protocol/refusal";
import {
  CLUSTER,
  type Hooks,
  type Operation,
  type RequestContext,
  type Resource,
} from "../context.ts";
import { type Endpoint, endpoint } from "../endpoint.ts";

/** Sends the request to the main thread. Failures are returned as error codes, not thrown. */
export type TellReport = (asked: NodeReportRequest) => Promise<NodeReportResponse>;

/** Sections that hold up the threads, or show their memory. */
const INTIMATE: ReadonlySet<ReportSection> = new Set(["profile", "heap"]);

/**
 * A report shows settings, but also principals, groups, log directories and the quorum, which Kafka
 * shows only with Describe.
 */
const READING: readonly Operation[] = ["DescribeConfigs", "Describe"];

/**
 * `tell`: absent where there is no main thread, as in simulations. `configured`: the topics and
 * groups that have dynamic configs.
 */
export function nodeReportEndpoint(
  tell: TellReport | undefined,
  hooks: Hooks,
  configured: () => Iterable<Resource>,
): Endpoint {
  return endpoint(NodeReport, {
    // Several sections may be read on one connection.
    overlaps: true,
    handle(request, context) {
      const section = REPORT_SECTIONS.find((one) => one === request.section);
      const isIntimate = section !== undefined && INTIMATE.has(section);
      const operations: readonly Operation[] = isIntimate ? ["Alter"] : READING;
      if (!operations.every((operation) => hooks.authorize(context, operation, CLUSTER))) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      if (section === undefined) {
        const known = REPORT_SECTIONS.join(", ");
        const what = `There is no section "${request.section}" in a report: ${known}`;
        throw new Refusal("INVALID_REQUEST", what);
      }
      if (section === "heap") checkMemory(context);
      if (section === "partition" && !request.isEnd) checkTopic(request.partition, context, hooks);
      if (section === "metadata" && !request.isEnd) checkConfigs(configured(), context, hooks);
      if (tell === undefined)
        throw new Refusal("UNSUPPORTED_VERSION", "This node does not serve reports");
      return tell(request);
    },
    refuse: (_, { code: errorCode, detail: errorMessage = null }) => ({
      errorCode,
      errorMessage,
      parts: [],
    }),
  });
}

/**
 * Batch headers show offsets, timestamps and producers, for which Kafka needs Read on the topic.
 */
function checkTopic(partition: string, context: RequestContext, hooks: Hooks): void {
  const name = partition.replace(/-\d+$/, "");
  if (name === METADATA_TOPIC || hooks.authorize(context, "Read", { type: "Topic", name })) return;
  throw new Refusal("TOPIC_AUTHORIZATION_FAILED");
}

/**
 * The metadata section shows the configs of topics and groups. Kafka needs DescribeConfigs on each
 * of them, or ClusterAction, with which a client can fetch the whole metadata log.
 */
function checkConfigs(resources: Iterable<Resource>, context: RequestContext, hooks: Hooks): void {
  if (hooks.allows(context, "ClusterAction", CLUSTER)) return;
  for (const resource of resources) {
    if (hooks.authorize(context, "DescribeConfigs", resource)) continue;
    const isTopic = resource.type === "Topic";
    throw new Refusal(
      isTopic ? "TOPIC_AUTHORIZATION_FAILED" : "GROUP_AUTHORIZATION_FAILED",
      `The metadata section needs DescribeConfigs on all ${isTopic ? "topics" : "groups"}`,
    );
  }
}

/**
 * The main thread takes heap snapshots only with `odradek.report.heap.enable`. This check narrows
 * that further, but cannot stand alone: a client behind a local proxy passes it.
 */
function checkMemory({ connection }: RequestContext): void {
  if (connection.clientAddress === connection.localHost) return;
  const why =
    "Heap snapshots are available only to local clients: run the report on the node's machine";
  throw new Refusal("CLUSTER_AUTHORIZATION_FAILED", why);
}

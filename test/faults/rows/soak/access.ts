// The ACLs of the loads and of the link. The mirror and restored clusters only have copies of them.

import { connect, OFFSET_TIMES, unwrap } from "@odradek/client";
import { rejects } from "node:assert/strict";
import type { TestCluster } from "../../../harness/cluster.ts";
import { grantReading } from "../../../mirroring/links.ts";
import { odradek } from "../../commands.ts";
import { CHURN_PREFIX } from "../../workloads/churn.ts";
import { TRANSACTIONAL_ID } from "../../workloads/transactions.ts";
import { APPLICATION_USER, connectUser } from "./connection.ts";
import { GROUP_TOPIC } from "./workloads.ts";

export async function grantAccess(nodes: TestCluster, topics: readonly string[]): Promise<void> {
  const churned = `${CHURN_PREFIX} --resource-pattern-type prefixed`;
  const grants = {
    [`--topic ${topics.join(" --topic ")}`]: ["Read", "Write"],
    [`--group ${GROUP_TOPIC.name}`]: ["Read"],
    [`--transactional-id ${TRANSACTIONAL_ID}`]: ["Write"],
    [`--topic ${churned}`]: ["Create", "Read", "Write", "Delete"],
    [`--group ${churned}`]: ["Read", "Delete"],
  };
  for (const [resources, operations] of Object.entries(grants)) {
    const flags = [resources, ...operations].join(" --operation ");
    await odradek(nodes, `acls --add --allow-principal User:${APPLICATION_USER} ${flags}`);
  }
  await using cluster = connect(nodes.addresses);
  await grantReading(cluster, "User:mirror");
}

/** Rejects unless the cluster denies access to a user without ACLs. */
export async function verifyDenial(nodes: TestCluster): Promise<void> {
  await using cluster = connectUser(nodes, "bob");
  const query = { topic: GROUP_TOPIC.name, partition: 0, timestamp: OFFSET_TIMES.latest };
  const list = async () => unwrap((await cluster.admin.listOffsets([query])).get(query));
  await rejects(list, { error: "TOPIC_AUTHORIZATION_FAILED" });
}

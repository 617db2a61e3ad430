// The configuration and link state of an archived node that mirrors another.

import { connect } from "@odradek/client";
import { describeLinks } from "@odradek/operations/mirroring/requests";
import type { TestCluster } from "../harness/cluster.ts";
import type { ClusterOptions } from "../harness/layout.ts";
import { OTHER_CLUSTER_ID } from "./layout.ts";

export function mirrorLayout(source: TestCluster): ClusterOptions {
  const bootstrap = `odradek.mirror.old.bootstrap.servers=${source.addresses}`;
  return {
    quorum: "static",
    configOf: () => [OTHER_CLUSTER_ID, "odradek.mirror.links=old", bootstrap],
  };
}

/** The parts of each link's status that come from stored state. */
export async function readLinkState(cluster: TestCluster) {
  await using client = connect(cluster.addresses);
  const links = await describeLinks(client);
  return links.map(({ name, settings, isPaused, isClosed, promotedTopics, partitions }) => ({
    name,
    settings,
    isPaused,
    isClosed,
    promotedTopics: promotedTopics.toSorted(),
    partitions: partitions.map((one) => `${one.topic}-${one.partition} ${one.state}`).sort(),
    haltReasons: partitions.filter(({ state }) => state === "halted").map(({ problem }) => problem),
  }));
}

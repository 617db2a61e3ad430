// Starts a source of each kind, and the Odradek cluster that mirrors it.

import { SETTINGS } from "../../../exactly_once/settings.ts";
import { NODES } from "../../../harness/cluster.ts";
import { releaseClasses } from "../../../harness/java/kafka.ts";
import { startZooKeeper } from "../../../harness/java/zookeeper.ts";
import type { ClusterOptions } from "../../../harness/layout.ts";
import { kafkaWith, softwareOf } from "../../../harness/software.ts";
import {
  grantReading,
  linkConfig,
  MIRROR_CLUSTER_ID,
  plaintextLinkConfig,
} from "../../../mirroring/links.ts";
import type { RunState } from "../../run_state.ts";
import { connectTo, type ProcessSite } from "../../site.ts";
import { formatSite, startSite } from "../../start_site.ts";

/** The deployment is the source, with an operator that can create topics. */
export interface MigrationSites extends ProcessSite {
  readonly source: ProcessSite;
  readonly mirror: ProcessSite;
  readonly link: string;
}

const CONFIG = [
  ...SETTINGS,
  "offsets.topic.num.partitions=3",
  "transaction.state.log.num.partitions=3",
  "log.cleaner.backoff.ms=1000",
];

export async function startMigrationSites(run: RunState, kind: string): Promise<MigrationSites> {
  const isSecure = kind !== "zookeeper";
  const source = await (isSecure ? startSecured(run, kind) : startWithZooKeeper(run));
  const link = isSecure ? "scram512" : "old";
  const links = isSecure
    ? await linkConfig(source.nodes)
    : plaintextLinkConfig(link, source.nodes.addresses);
  const mirror = await startSite(run, { config: [...CONFIG, ...links, MIRROR_CLUSTER_ID] });
  // With ZooKeeper only the controller creates topics, and a client keeps its first connection.
  const operator = { ...source.operator, addresses: source.nodes.addressOf(1) };
  return { ...source, ...(!isSecure && { operator }), source, mirror, link };
}

async function startSecured(run: RunState, kind: string): Promise<ProcessSite> {
  const site = await startSite(run, { software: softwareOf(kind), isSecure: true, config: CONFIG });
  await using cluster = connectTo(site.operator);
  await grantReading(cluster);
  return site;
}

async function startWithZooKeeper(run: RunState): Promise<ProcessSite> {
  const classes = await releaseClasses("2.8.2");
  const { address, kill } = await startZooKeeper(classes, run.folder);
  run.cleanup.defer(kill);
  const { storage: _, ...software } = kafkaWith({ classes });
  const config = ["process.roles=", "controller.listener.names=", `zookeeper.connect=${address}`];
  const options: ClusterOptions = {
    software,
    quorum: "static",
    nodes: NODES.map((id) => ({ id, role: "broker" })),
    config: [...CONFIG, ...config],
    configOf: (id) => [`broker.id=${id}`],
  };
  const site = await formatSite(run, options);
  // The first broker to start becomes the controller.
  await site.nodes.start(1);
  await site.nodes.startAll();
  return site;
}

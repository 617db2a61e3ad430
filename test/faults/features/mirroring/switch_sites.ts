// Two secured clusters of three nodes that take backups, each with a link to the other. Links and
// commands use SASL_SSL, through proxies that count the bytes.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { backupConfig } from "../../../backup/bucket.ts";
import { SETTINGS } from "../../../exactly_once/settings.ts";
import type { TestCluster } from "../../../harness/cluster.ts";
import { startMinio } from "../../../harness/minio.ts";
import { pemFile, USERS } from "../../../harness/security.ts";
import { grantReading, MIRROR_CLUSTER_ID, PASSWORD } from "../../../mirroring/links.ts";
import type { RunState } from "../../run_state.ts";
import { connectTo, type ProcessSite } from "../../site.ts";
import { formatSite } from "../../start_site.ts";
import { type CountingProxy, startCountingProxy } from "./counting_proxy.ts";

export const LINK = "peer";

/** The traffic of its endpoints is not counted. */
export interface SwitchSite extends ProcessSite {
  readonly name: string;
  readonly proxies: readonly CountingProxy[];
  /** The flags that connect a command through the proxies. */
  readonly connection: readonly string[];
}

/** The deployment is the first primary. */
export interface SwitchSites extends SwitchSite {
  readonly peer: SwitchSite;
}

export async function startSwitchSites(run: RunState): Promise<SwitchSites> {
  const store = run.cleanup.use(await startMinio());
  const [east, west] = [await prepare(run, "east"), await prepare(run, "west")];
  for (const site of [east, west]) {
    const servers = addressesOf((site === east ? west : east).nodes, "SSL");
    const properties = [`bootstrap.servers=${servers}`, ...securityOf("mirror", PASSWORD)];
    const lines = [
      ...backupConfig(store, site.name),
      `odradek.mirror.links=${LINK}`,
      ...properties.map((line) => `odradek.mirror.${LINK}.${line}`),
    ];
    const { nodes } = site;
    for (const id of nodes.ids) nodes.addConfig(id, [...listenersOf(nodes, id), ...lines]);
    await nodes.startAll();
    await using cluster = connectTo(site.operator);
    await grantReading(cluster);
  }
  return { ...east, peer: west };
}

async function prepare(run: RunState, name: string): Promise<SwitchSite> {
  const config = [
    ...SETTINGS,
    ...(name === "west" ? [MIRROR_CLUSTER_ID] : []),
    "offsets.topic.num.partitions=3",
    "transaction.state.log.num.partitions=3",
    "auto.create.topics.enable=false",
  ];
  const { nodes } = await formatSite(run, { config, isSecure: true });
  const proxies: CountingProxy[] = [];
  for (const id of nodes.ids) {
    const proxy = await startCountingProxy(nodes.portOf(id, "SSL"), nodes.portOf(id, "SASL_SSL"));
    proxies.push(run.cleanup.use(proxy));
  }
  const file = join(nodes.folder, "admin.properties");
  await writeFile(file, securityOf("admin", USERS.admin).join("\n"));
  const connection = ["--bootstrap-server", addressesOf(nodes, "SSL"), "--command-config", file];
  const sasl = { mechanism: "SCRAM-SHA-512", username: "admin", password: USERS.admin } as const;
  const operator = { addresses: addressesOf(nodes, "SASL_PLAINTEXT"), options: { sasl } };
  return { name, nodes, proxies, connection, operator, application: operator };
}

function addressesOf(nodes: TestCluster, listener: "SSL" | "SASL_PLAINTEXT"): string {
  return nodes.ids.map((id) => nodes.addressOf(id, listener)).join();
}

/** A node's proxy has the port that its SSL listener would have. */
function listenersOf(nodes: TestCluster, id: number): string[] {
  const direct = (["PLAINTEXT", "CONTROLLER", "SASL_PLAINTEXT"] as const).map(
    (name) => `${name}://${nodes.addressOf(id, name)}`,
  );
  return [
    `listeners=${direct},SASL_SSL://${nodes.addressOf(id, "SASL_SSL")}`,
    `advertised.listeners=${direct},SASL_SSL://${nodes.addressOf(id, "SSL")}`,
  ];
}

function securityOf(user: string, password: string): string[] {
  const module = "org.apache.kafka.common.security.scram.ScramLoginModule";
  return [
    "security.protocol=SASL_SSL",
    "sasl.mechanism=SCRAM-SHA-512",
    `sasl.jaas.config=${module} required username="${user}" password="${password}";`,
    "ssl.truststore.type=PEM",
    `ssl.truststore.location=${pemFile("ca")}`,
  ];
}

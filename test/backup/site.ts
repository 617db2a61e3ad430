// One cluster of the drill, with an authorizer, a SASL listener and a schema registry.

import { type Cluster, connect, unwrap } from "@odradek/client";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";
import { freePort, LOOPBACK } from "../harness/ports.ts";
import { eventually } from "../harness/wait.ts";
import { registry } from "../released/layout.ts";
import { PROMPT_TIERING } from "../tiered/brokers.ts";
import { GROUP_TOPIC } from "./groups.ts";

export interface Site extends AsyncDisposable {
  readonly nodes: TestCluster;
  readonly cluster: Cluster;
  readonly registryAddress: string;
}

/** The harness does not format clusters with this user. */
const USER = { mechanism: "SCRAM-SHA-256", username: "carol", password: "carol-secret" } as const;
const CONFIG = [
  ...PROMPT_TIERING,
  "log.cleaner.backoff.ms=200",
  "log.segment.delete.delay.ms=100",
  "group.initial.rebalance.delay.ms=0",
  "transaction.state.log.num.partitions=2",
];

export async function startSite(count: number, config: readonly string[]): Promise<Site> {
  const registryAddress = `${LOOPBACK}:${await freePort()}`;
  const registryConfig = [`listener=${registryAddress}`, "security.listener=PLAINTEXT"];
  const nodes = await startCluster({
    nodes: count,
    isSecure: true,
    config: [
      ...CONFIG,
      `default.replication.factor=${Math.min(count, 3)}`,
      `offsets.topic.num.partitions=${count + 1}`,
      ...config,
    ],
    configOf: (id) => (id > 1 ? [] : registryConfig.map((one) => `odradek.schema.registry.${one}`)),
  });
  const cluster = connect(nodes.addresses, { onWarning: () => undefined });
  const dispose = async (): Promise<void> => {
    await cluster.close();
    await nodes[Symbol.asyncDispose]();
    if (nodes.unexpectedExits.length > 0) throw new Error(nodes.ids.map(nodes.logOf, nodes).join());
  };
  return { nodes, cluster, registryAddress, [Symbol.asyncDispose]: dispose };
}

export async function addUserAndSchemas({ nodes, cluster, registryAddress }: Site): Promise<void> {
  const credential = `${USER.mechanism}=[password=${USER.password}]`;
  const alter = ["--alter", "--user", USER.username, "--add-config", credential];
  await textOf("configs", ...alter, "--bootstrap-server", nodes.addresses);
  const resource = { resourceType: "topic", resourceName: GROUP_TOPIC } as const;
  const grant = { principal: `User:${USER.username}`, permission: "allow" } as const;
  (await cluster.admin.createAcls([{ ...resource, ...grant, operation: "read" }])).forEach(unwrap);
  for (const type of ["string", "long"]) {
    const request = `POST /subjects/${type}/versions`;
    await eventually(() => registry(request, { schema: `"${type}"` }, registryAddress));
  }
}

/** The topics that the user may see, and the schemas by id. */
export function readUserAndSchemas({ nodes, registryAddress }: Site): Promise<string> {
  const schemaOf = (id: number) => registry(`GET /schemas/ids/${id}`, undefined, registryAddress);
  return eventually(async () => {
    await using user = connect(nodes.addressOf(1, "SASL_PLAINTEXT"), { sasl: USER });
    const topics = (await user.admin.listTopics()).map(({ name }) => name);
    return JSON.stringify([topics, await schemaOf(1), await schemaOf(2)]);
  }, 30_000);
}

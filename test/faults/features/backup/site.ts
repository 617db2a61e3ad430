// One cluster of the drill, with an authorizer, a SASL listener and a schema registry.

import { connect, unwrap } from "@odradek/client";
import { textOf } from "../../../harness/commands.ts";
import { freePort, LOOPBACK } from "../../../harness/ports.ts";
import { eventually } from "../../../harness/wait.ts";
import { registry } from "../../../released/layout.ts";
import { PROMPT_TIERING } from "../../../tiered/brokers.ts";
import type { RunState } from "../../run_state.ts";
import { connectTo, type ProcessSite } from "../../site.ts";
import { startSite } from "../../start_site.ts";
import { ORDERS } from "./loads.ts";

export interface BackupSite extends ProcessSite {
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

export async function startBackupSite(
  run: RunState,
  count: number,
  config: readonly string[],
): Promise<BackupSite> {
  const registryAddress = `${LOOPBACK}:${await freePort()}`;
  const registryConfig = [`listener=${registryAddress}`, "security.listener=PLAINTEXT"];
  const site = await startSite(run, {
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
  return { ...site, registryAddress };
}

export async function addUserAndSchemas(site: BackupSite): Promise<void> {
  const { nodes, registryAddress } = site;
  await using cluster = connectTo(site.operator);
  const credential = `${USER.mechanism}=[password=${USER.password}]`;
  const alter = ["--alter", "--user", USER.username, "--add-config", credential];
  await textOf("configs", ...alter, "--bootstrap-server", nodes.addresses);
  const resource = { resourceType: "topic", resourceName: ORDERS.name } as const;
  const grant = { principal: `User:${USER.username}`, permission: "allow" } as const;
  (await cluster.admin.createAcls([{ ...resource, ...grant, operation: "read" }])).forEach(unwrap);
  for (const type of ["string", "long"]) {
    const request = `POST /subjects/${type}/versions`;
    await eventually(() => registry(request, { schema: `"${type}"` }, registryAddress));
  }
}

/** The topics that the user may see, and the schemas by id. */
export function readUserAndSchemas({ nodes, registryAddress }: BackupSite): Promise<string> {
  const schemaOf = (id: number) => registry(`GET /schemas/ids/${id}`, undefined, registryAddress);
  return eventually(async () => {
    await using user = connect(nodes.addressOf(1, "SASL_PLAINTEXT"), { sasl: USER });
    const topics = (await user.admin.listTopics()).map(({ name }) => name);
    return JSON.stringify([topics, await schemaOf(1), await schemaOf(2)]);
  }, 30_000);
}

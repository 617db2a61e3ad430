// One node with users, ACLs, a registry and a console, and the clients of its super user.

import { type Cluster, type ProducerRecord, unwrap } from "@odradek/client";
import type { SchemaRegistryClient } from "@odradek/serdes";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePorts } from "../../harness/ports.ts";
import { type NodeProcess, startProcess } from "../../harness/processes.ts";
import { until } from "../../harness/wait.ts";
import {
  ConsoleClient,
  connectAsAdmin,
  consoleUrlOf,
  PASSWORDS,
  registryAsAdmin,
  securedSettings,
  sendEach,
} from "../secured.ts";

export interface SecuredNode {
  readonly node: NodeProcess;
  readonly cluster: Cluster;
  readonly registry: SchemaRegistryClient;
  readonly api: ConsoleClient;
  /** The topic has two partitions. */
  createTopic(
    name: string,
    records: readonly Omit<ProducerRecord, "topic">[],
    cleanupPolicy?: string,
  ): Promise<void>;
  /** Waits for an audit event of the console that contains `text`. */
  isAudited(text: string): Promise<unknown>;
}

export async function startSecuredNode(
  cleanup: AsyncDisposableStack,
  settings: readonly string[] = [],
): Promise<SecuredNode> {
  const port = await freePorts(3);
  const dataDir = cleanup.adopt(await temporaryFolder("console-actions"), removeFolder);
  const overrides = [
    ...securedSettings([`PLAINTEXT://127.0.0.1:${port}`, `USERS://127.0.0.1:${port + 1}`]),
    `odradek.schema.registry.listener=127.0.0.1:${port + 2}`,
    "offsets.topic.num.partitions=1",
    "odradek.cluster.name=shop",
    ...settings,
  ];
  const node = await startProcess({ port, dataDir, overrides });
  cleanup.defer(() => node.kill());
  const cluster = cleanup.use(connectAsAdmin(`127.0.0.1:${port + 1}`));
  const events = () => node.output().match(/^.*"api":"console .*"User:admin".*$/gm) ?? [];
  return {
    node,
    cluster,
    registry: registryAsAdmin(port + 2),
    api: await ConsoleClient.signedIn(consoleUrlOf(node.output()), "admin", PASSWORDS.admin),
    isAudited: (text) => until(text, () => events().some((line) => line.includes(text))),
    async createTopic(name, records, cleanupPolicy = "delete") {
      const request = { name, partitions: 2, configs: { "cleanup.policy": cleanupPolicy } };
      unwrap((await cluster.admin.createTopics([request])).get(request));
      await using producer = cluster.producer();
      await sendEach(
        producer,
        records.map((record) => ({ ...record, topic: name })),
      );
    },
  };
}

// Uses each feature that leaves state in a cluster, as an operator would.

import assert from "node:assert/strict";
import { openBucket } from "@odradek/cli/flags/bucket";
import { openBackup } from "@odradek/cli/restore/backup_source";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { type Cluster, text, topic as topicOf, unwrap } from "@odradek/client";
import { ShareConsumer } from "@odradek/client/queue/share_consumer";
import { executeRestore } from "@odradek/operations/restore/execute";
import { readTieredStatus } from "@odradek/operations/tiered/status";
import type { TestCluster } from "../../harness/cluster.ts";
import { textOf } from "../../harness/commands.ts";
import { CLUSTER_ID } from "../../harness/layout.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { eventually, until } from "../../harness/wait.ts";
import { registry } from "../../released/layout.ts";

export interface RollbackSite {
  readonly nodes: TestCluster;
  readonly cluster: Cluster;
  /** The source of the link "old". */
  readonly source: Cluster;
  readonly registryAddress: string;
}

export const [GROUP, SHARE_GROUP] = ["readers", "workers"];
const NOTICE = /blocks a rollback to Kafka/;

/** Runs a command, which must succeed, and returns its output. */
export async function odradek({ nodes }: RollbackSite, line: string): Promise<string> {
  const output = await textOf(...line.split(" "), "--bootstrap-server", nodes.addresses);
  assert.doesNotMatch(output, /^exit \d+$/m, `odradek ${line}\n${output}`);
  return output;
}

export function restore(site: RollbackSite, as: string): Promise<string> {
  return odradek(
    site,
    `restore --config ${site.nodes.fileOf(1)} --topic orders --as ${as} --execute`,
  );
}

/** Writes 20 records, a committed transaction and an aborted one, and deletes the first five. */
async function fill(cluster: Cluster, topic: string): Promise<void> {
  await ensureTopics(cluster.admin, [{ name: topic, partitions: 1 }]);
  await using producer = cluster.producer();
  for (let i = 0; i < 20; i++) await producer.send({ topic, key: `${i}`, value: `${topic} ${i}` });
  await using transactional = cluster.producer({ transactionalId: topic });
  await transactional.transaction(({ send }) => send({ topic, value: "committed" }));
  const aborted = transactional.transaction(async ({ send }) => {
    await send({ topic, value: "aborted" });
    throw new Error("Abort");
  });
  await assert.rejects(aborted, /Abort/);
  (await cluster.admin.deleteRecords([{ topic, partition: 0, offset: 5 }])).forEach(unwrap);
}

export async function useGroups(site: RollbackSite): Promise<void> {
  const { cluster } = site;
  await fill(cluster, "orders");
  const offsets = [{ topic: "orders", partition: 0, offset: 12 }];
  (await cluster.admin.alterGroupOffsets(GROUP, offsets)).forEach(unwrap);
  const configs = "share.auto.offset.reset=earliest,odradek.share.key.order.enable=true";
  await odradek(
    site,
    `configs --alter --entity-type groups --entity-name ${SHARE_GROUP} --add-config ${configs}`,
  );
  const stop = new AbortController();
  await new ShareConsumer(cluster, SHARE_GROUP).run(
    topicOf("orders", { value: text }),
    ({ offset }) => {
      if (offset >= 10) stop.abort();
    },
    { signal: stop.signal },
  );
}

export async function useRegistry(site: RollbackSite): Promise<void> {
  const schema = { schema: '"string"' };
  await eventually(() =>
    registry("POST /subjects/typed-value/versions", schema, site.registryAddress),
  );
  await odradek(
    site,
    "topics --create --topic typed --config confluent.value.schema.validation=true",
  );
}

export async function useTiering(site: RollbackSite): Promise<void> {
  const configs = [
    "remote.storage.enable=true",
    "local.retention.bytes=1",
    "segment.bytes=1048576",
  ];
  const flags = configs.map((one) => `--config ${one}`).join(" ");
  assert.match(await odradek(site, `topics --create --topic tiered ${flags}`), NOTICE);
  await using producer = site.cluster.producer({ compression: "none" });
  for (let i = 0; i < 8; i++)
    await producer.send({ topic: "tiered", value: `${i}`.repeat(300_000) });
  await until("some records are only in the bucket", async () => {
    const { partitions } = await readTieredStatus(site.cluster);
    return partitions.some(({ localStartOffset }) => localStartOffset >= 6);
  });
}

/** Completes the topic "restored", and leaves "resumed" and "abandoned" incomplete. */
export async function useBackups(site: RollbackSite): Promise<void> {
  await odradek(site, "backup create");
  assert.match(await restore(site, "restored"), NOTICE);
  using bucket = await openBucket({ config: site.nodes.fileOf(1) }, new MemoryTerminal());
  const source = await openBackup(bucket, {
    clusterId: CLUSTER_ID,
    topic: "orders",
    warn: console.log,
  });
  for (const as of ["resumed", "abandoned"]) {
    // The first event follows the creation of the topic.
    const stop = new AbortController();
    const context = { cluster: site.cluster, signal: stop.signal, report: () => stop.abort() };
    await assert.rejects(executeRestore(context, { source, topic: "orders", as }), /aborted/);
  }
}

/** Promotes the topic "promoted" and writes to it, and leaves "mirrored" a mirror. */
export async function useMirroring(site: RollbackSite): Promise<void> {
  for (const topic of ["mirrored", "promoted"]) await fill(site.source, topic);
  const quota = { entity: { user: "alice" }, set: { producer_byte_rate: 1_000_000 } };
  (await site.source.admin.alterQuotas([quota])).forEach(unwrap);
  assert.match(await odradek(site, "mirror create --link old --quotas --execute"), NOTICE);
  await eventually(() => odradek(site, "mirror promote --link old --topic promoted --execute"));
  await fill(site.cluster, "promoted");
}

export async function useClusterConfigs(site: RollbackSite): Promise<void> {
  const configs = "odradek.balancing.enable=true,odradek.topic.policies=orders:deletion=deny";
  await odradek(
    site,
    `configs --alter --entity-type brokers --entity-default --add-config ${configs}`,
  );
  await eventually(() => odradek(site, "maintenance on 3 --execute"));
}

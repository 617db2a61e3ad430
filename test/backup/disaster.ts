// Backs up three nodes under load while a leader is killed, and restores a deleted topic. Then all
// disks are deleted, and the backup is restored into new clusters.

import { once } from "node:events";
import { unwrap } from "@odradek/client";
import { describeBackups } from "@odradek/operations/backup/backups";
import { fetchLog, recordsOf } from "../harness/wire/partition_log.ts";
import { untilHealthy } from "../harness/health.ts";
import { CLUSTER_ID } from "../harness/layout.ts";
import { ensureTopics } from "../harness/topics.ts";
import type { Verdicts } from "../harness/verdicts.ts";
import { pause, until } from "../harness/wait.ts";
import { readWithClient } from "../tiered/faults/readers.ts";
import { PARTITIONS, TOPIC, TransactionWriter } from "../tiered/faults/writer.ts";
import { MB, megabytes, progress } from "../tiered/progress.ts";
import {
  backUp,
  backupConfig,
  bucketFlags,
  limitRate,
  NEW_CLUSTER_ID,
  restore,
  type Store,
  verify,
} from "./bucket.ts";
import { GROUP_TOPIC, type Group, HALF, readFirstHalf, readSecondHalf } from "./groups.ts";
import { KEYED_TOPIC, KeyedWriter } from "./keyed_writer.ts";
import { LARGE_TOPIC, largeSegmentDifferences, writeLargeSegment } from "./large_segment.ts";
import { addUserAndSchemas, readUserAndSchemas, type Site, startSite } from "./site.ts";
import type { StoreProxy } from "./store_proxy.ts";

export interface DisasterOptions {
  readonly store: Store;
  /** It is the `store`, if the drill imitates the behaviours of other stores. */
  readonly proxy: StoreProxy | undefined;
  readonly verdicts: Verdicts;
  readonly groups: readonly Group[];
  /** The size of the transactions before the second backup. */
  readonly bytes: number;
  /** The number of nodes of each new cluster. */
  readonly targets: readonly number[];
}

const OPEN_TOPIC = "unfinished";
const READ_TIMEOUT_MS = 1_200_000;
/** The load writes the initial size again in this time. */
const DOUBLING_MS = 200_000;
/** The quota stretches the second backup to about this time, so that the kill interrupts it. */
const BACKUP_SECONDS = 5;

export async function drillDisaster(options: DisasterOptions): Promise<void> {
  const config = backupConfig(options.store, "disaster");
  let drill: Drill;
  {
    await using source = await startSite(3, config);
    drill = new Drill(source, { ...options, config });
    await drill.prepare();
    await drill.runUnderLoad();
    progress("killing all nodes and deleting their disks");
  }
  for (const count of options.targets) await drill.restoreCluster(count);
}

class Drill {
  readonly #source: Site;
  readonly #options: DisasterOptions & { readonly config: readonly string[] };
  readonly #writer: TransactionWriter;
  readonly #keyed: KeyedWriter;
  /** What clients had seen when the second backup began. */
  #before = { committed: new Set<string>(), keyedEnd: 0, userAndSchemas: "" };

  constructor(source: Site, options: DisasterOptions & { readonly config: readonly string[] }) {
    this.#source = source;
    this.#options = options;
    this.#writer = new TransactionWriter(source.cluster);
    this.#keyed = new KeyedWriter(source.cluster);
  }

  async prepare(): Promise<void> {
    const { nodes, cluster } = this.#source;
    const { groups, bytes, proxy, verdicts } = this.#options;
    const segmentBytes = Math.max(MB, Math.floor(bytes / PARTITIONS / 16));
    const configs = {
      "remote.storage.enable": "true",
      "segment.bytes": `${segmentBytes}`,
      "local.retention.bytes": `${segmentBytes}`,
      "min.insync.replicas": "2",
    };
    const tiered = { name: TOPIC, partitions: PARTITIONS, configs };
    const open = { name: OPEN_TOPIC, partitions: 1 };
    await ensureTopics(cluster.admin, [tiered, KEYED_TOPIC, LARGE_TOPIC, open]);
    await writeLargeSegment(cluster);
    await readFirstHalf(nodes, groups);
    await addUserAndSchemas(this.#source);
    await this.#keyed.send("erased", "only in the first backup");
    await this.#writer.write(bytes / 2);
    progress(`the first backup has ${megabytes((await backUp(nodes)).sizeBytes)}`);
    if (proxy !== undefined) {
      const large = unwrap(
        (await cluster.admin.describeTopics([LARGE_TOPIC.name])).get(LARGE_TOPIC.name),
      );
      const { length } = proxy.backupUploads.filter((key) => key.includes(`/${large.topicId}/`));
      verdicts.add("the large segment is uploaded once", length === 1, `${length} uploads`);
      if (proxy.has("archive")) await this.#archiveSegments(proxy);
    }
    await this.#writer.write(bytes / 2);
  }

  /** Rejects if a write of the load fails. */
  async runUnderLoad(): Promise<void> {
    const stopping = new AbortController();
    const { signal } = stopping;
    const transact = async (): Promise<void> => {
      const [startMs, startBytes] = [performance.now(), this.#writer.bytes];
      while (!signal.aborted) {
        const dueBytes = (startBytes * (performance.now() - startMs)) / DOUBLING_MS;
        await (this.#writer.bytes - startBytes > dueBytes ? pause(100) : this.#writer.write(1));
      }
    };
    const operate = async (): Promise<void> => {
      await this.#keyed.erase("erased");
      await this.#backUpWithKill();
      await this.#verify();
      await this.#restoreTopic();
    };
    const settings = { transactionalId: OPEN_TOPIC, transactionTimeoutMs: 900_000 };
    const open = this.#source.cluster.producer(settings).transaction(async ({ send }) => {
      await Promise.all([send({ topic: OPEN_TOPIC, value: "cut" }), once(signal, "abort")]);
    });
    const operating = operate().finally(() => stopping.abort());
    await Promise.all([operating, transact(), this.#keyed.run(signal), open]);
  }

  async restoreCluster(count: number): Promise<void> {
    const { store, config, verdicts, groups } = this.#options;
    const { committed, keyedEnd, userAndSchemas } = this.#before;
    const sourceKeys = async () => new Set((await store.keys()).filter(isOfSource));
    progress(`restoring into a cluster of ${count}`);
    await using target = await startSite(count, [...config, NEW_CLUSTER_ID]);
    const keys = await sourceKeys();
    const { cutTransactions } = await restore(target.nodes, config, ["--from-cluster", CLUSTER_ID]);
    const isReported = cutTransactions.some(({ topic }) => topic === OPEN_TOPIC);
    verdicts.add("the open transaction is reported", isReported, `${cutTransactions.length} cut`);
    verdicts.none("it is aborted", await committedOffsets(target, OPEN_TOPIC, 2));
    const timeout = AbortSignal.timeout(READ_TIMEOUT_MS);
    const read = new Set(await readWithClient(target.nodes.addresses, timeout));
    verdicts.none(`${committed.size} records are at their offsets`, [
      ...committed.difference(read),
    ]);
    verdicts.none("no aborted record is visible", [...read.difference(this.#writer.committed)]);
    const differences = await this.#keyed.differences(target.cluster, keyedEnd);
    verdicts.none("no key is lost or resurrected", differences);
    verdicts.none("the large segment is intact", await largeSegmentDifferences(target.cluster));
    const seen = await readUserAndSchemas(target);
    verdicts.add("the user authenticates, and schema ids resolve", seen === userAndSchemas, seen);
    await readSecondHalf(target.nodes, groups, verdicts);
    await this.#checkFirstWrite(target);
    const writer = new TransactionWriter(target.cluster);
    await writer.write(1);
    verdicts.add("transactions commit", writer.committed.size > 0, `${writer.bytes} bytes`);
    verdicts.none("the backup is unchanged", [...keys.symmetricDifference(await sourceKeys())]);
  }

  /** The segments stay archived, so the later restores fail if a point still needs one. */
  async #archiveSegments(proxy: StoreProxy): Promise<void> {
    const { nodes, cluster } = this.#source;
    const { verdicts } = this.#options;
    const backUpAgain = async (what: string): Promise<void> => {
      const { uploadedBytes, sizeBytes } = await backUp(nodes);
      verdicts.add(what, uploadedBytes >= sizeBytes, `${uploadedBytes} of ${sizeBytes} bytes`);
    };
    await proxy.archiveBackupSegments({ isListed: false });
    const { problems } = await verify(nodes);
    const isReported = problems.some((problem) => problem.includes("is archived"));
    verdicts.add("verify reports archived segments", isReported, `${problems.length} problems`);
    const isDamaged = (await describeBackups(cluster))?.points.at(-1)?.isDamaged === true;
    verdicts.add("their point is marked as damaged", isDamaged, `${isDamaged}`);
    await backUpAgain("the next point uploads them again");
    await proxy.archiveBackupSegments({ isListed: true });
    await backUpAgain("a point uploads segments again that are listed as archived");
  }

  async #verify(): Promise<void> {
    const { nodes } = this.#source;
    const { config, verdicts } = this.#options;
    verdicts.none("the cluster verifies the backup", (await verify(nodes)).problems);
    const { problems } = await verify(nodes, await bucketFlags(nodes, config));
    verdicts.none("verify --config verifies it", problems);
  }

  /** Kills the leader with the lowest id, which usually is also the backup coordinator. */
  async #backUpWithKill(): Promise<void> {
    const { nodes, cluster } = this.#source;
    const { bytes, verdicts } = this.#options;
    await limitRate(nodes, bytes / 2 / nodes.ids.length / BACKUP_SECONDS);
    const { partitions } = unwrap((await cluster.admin.describeTopics([TOPIC])).get(TOPIC));
    const leader = Math.min(...partitions.map((one) => one.leader ?? Infinity));
    this.#before = {
      userAndSchemas: await readUserAndSchemas(this.#source),
      committed: new Set(this.#writer.committed),
      keyedEnd: this.#keyed.written.length,
    };
    const kill = async (): Promise<number> => {
      await until(async () => Boolean((await describeBackups(cluster))?.running?.uploadedBytes));
      await nodes.kill(leader);
      const killedMs = Date.now();
      await limitRate(nodes, 1024 * MB);
      return killedMs;
    };
    const [{ completedMs }, killedMs] = await Promise.all([backUp(nodes), kill()]);
    const seen = `${completedMs - killedMs} ms after the kill`;
    verdicts.add(`the backup completes without node ${leader}`, completedMs > killedMs, seen);
    await nodes.start(leader);
    await untilHealthy(nodes, nodes.ids.length);
  }

  async #restoreTopic(): Promise<void> {
    const { nodes, cluster } = this.#source;
    const { config, groups, verdicts } = this.#options;
    progress(`deleting and restoring topic ${GROUP_TOPIC}`);
    (await cluster.admin.deleteTopics([GROUP_TOPIC])).forEach(unwrap);
    await restore(nodes, config, ["--topic", GROUP_TOPIC, "--with-offsets"]);
    await readSecondHalf(nodes, groups, verdicts);
    await this.#checkFirstWrite(this.#source);
  }

  /** A reused producer id would make the broker acknowledge the record as a duplicate. */
  async #checkFirstWrite(site: Site): Promise<void> {
    await using producer = site.cluster.producer();
    const { offset } = await producer.send({ topic: GROUP_TOPIC, value: "new" });
    const { length } = await committedOffsets(site, GROUP_TOPIC, offset + 1);
    const isStored = offset === 2 * HALF && length === offset + 1;
    const seen = `offset ${offset} of ${length} records`;
    this.#options.verdicts.add("a new idempotent producer's record is stored", isStored, seen);
  }
}

function isOfSource(key: string): boolean {
  return key.includes(CLUSTER_ID);
}

/** Throws if the last stable offset is below `to`. */
async function committedOffsets({ cluster }: Site, topic: string, to: number): Promise<string[]> {
  const request = { topic, partition: 0, from: 0, to, isolationLevel: "read_committed" } as const;
  return recordsOf(await fetchLog(cluster, request), 0).map(({ offset }) => `offset ${offset}`);
}

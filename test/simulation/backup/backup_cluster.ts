// A scripted cluster that takes backups, and a reader of its points that uses only the bucket.

import { loadBackup } from "@odradek/broker/features/backup/load";
import {
  type BackupStatus,
  type CreateBackupOptions,
  createBackup,
  describeBackups,
} from "@odradek/operations/backup/backups";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { readRecords } from "@odradek/protocol/records/record";
import type { BackupPoint, PointSummary } from "@odradek/protocol/schemas/backup";
import { partitionsOf, readCatalog, readPoint, segmentsOf } from "@odradek/tiered/backup/reader";
import { dataKey } from "@odradek/tiered/format/keys";
import * as assert from "uvu/assert";
import { CLUSTER_ID } from "../node/node_set.ts";
import { TieredCluster, type TieredOptions, valueAt } from "../tiered/tiered_cluster.ts";

await loadBackup();

export const SECRET = "0123456789abcdef0123456789abcdef";

const textOf = (bytes: Uint8Array | null) => bytes && new TextDecoder().decode(bytes);

export class BackupCluster {
  readonly cluster: TieredCluster;
  readonly client;
  readonly location;

  constructor(cluster: TieredCluster) {
    this.cluster = cluster;
    this.client = cluster.connect("backup");
    this.location = { objects: cluster.bucket.connect(), keyPrefix: "", clusterId: CLUSTER_ID };
  }

  /** By default, the topic is not tiered. */
  static async start(options: TieredOptions = {}): Promise<BackupCluster> {
    const enabled = { "odradek.backup.enable": "true", "odradek.backup.secret": SECRET };
    const settings = { ...enabled, ...options.settings };
    const configs = { "remote.storage.enable": "false", ...options.configs };
    return new BackupCluster(await TieredCluster.start({ ...options, settings, configs }));
  }

  create(options?: CreateBackupOptions): Promise<PointSummary> {
    return this.cluster.run(createBackup(this.client, options));
  }

  async status(): Promise<BackupStatus> {
    const status = await this.cluster.run(describeBackups(this.client));
    assert.ok(status);
    return status;
  }

  keys(pattern: RegExp): string[] {
    const all = [...this.cluster.bucket.objects.keys()];
    return all.filter((key) => key.startsWith("backup/") && pattern.test(key));
  }

  /** Starts a backup, and holds the first matching PUT until `release` is called. */
  async createUntilPut(pattern: RegExp) {
    const { bucket } = this.cluster;
    const { promise, resolve: release } = Promise.withResolvers<void>();
    bucket.intercept = ({ kind, key }) => {
      if (kind !== "put" || !pattern.test(key)) return undefined;
      bucket.intercept = undefined;
      return promise;
    };
    const created = createBackup(this.client);
    created.catch(() => undefined);
    await this.cluster.until("the PUT is sent", () => bucket.intercept === undefined);
    return { created, release };
  }

  async put(key: string, value: string | null): Promise<void> {
    const record = { key: Buffer.from(key), value: value === null ? null : Buffer.from(value) };
    const timestamp = Math.floor(this.cluster.world.clock.now());
    await this.cluster.append(buildBatch([record], { timestamp }));
  }

  async point(id: number): Promise<BackupPoint> {
    const { points } = await this.cluster.run(readCatalog(this.location));
    const entry = points.find((one) => one.id === id);
    assert.ok(entry, `The catalog has point ${id}`);
    return await this.cluster.run(readPoint(this.location, entry.object));
  }

  async batches(id: number): Promise<Batch[]> {
    const [partition] = partitionsOf(this.location, await this.point(id));
    assert.ok(partition);
    const segments = await this.cluster.run(Array.fromAsync(segmentsOf(partition)));
    return segments.flatMap(({ name }) => {
      const bytes = this.cluster.bucket.objects.get(dataKey(partition.log.prefix, name, "log"));
      assert.ok(bytes, `Segment ${name} exists`);
      return [...readBatches(bytes)].filter(({ nextOffset }) => nextOffset > partition.startOffset);
    });
  }

  async records(id: number): Promise<[key: string | null, value: string | null][]> {
    const records = (await this.batches(id)).flatMap((batch) => [...readRecords(batch)]);
    return records.map(({ key, value }) => [textOf(key), textOf(value)]);
  }

  /** Asserts that a point has exactly the records of `produce` in [from, to). */
  async expectRecords(id: number, from: number, to: number): Promise<void> {
    const expected = Array.from({ length: to - from }, (_, i) => [null, valueAt(from + i)]);
    assert.equal(await this.records(id), expected);
  }
}

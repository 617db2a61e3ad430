// Observes the backup points of a soak, and restores one into a new cluster.

import { describeBackups } from "@odradek/operations/backup/backups";
import type { PointSummary } from "@odradek/protocol/schemas/backup";
import { NEW_CLUSTER_ID, restore } from "../../../backup/bucket.ts";
import { startCluster } from "../../../harness/cluster.ts";
import type { Verdicts } from "../../../harness/verdicts.ts";
import { connectTo, type Site } from "../../site.ts";
import type { Checkpoint } from "../../workloads/workload.ts";
import { verifyDenial } from "./access.ts";
import { connectUser } from "./connection.ts";

export interface SavedPoint {
  readonly id: number;
  readonly label: string;
  /** It was taken before the point began. */
  readonly checkpoint: Checkpoint;
}

/** How long a fault may delay a point, beyond one missed interval. */
const DELAY_MS_MAX = 60_000;

export class BackupWatch {
  readonly #site: Site;
  readonly #startedMs = Date.now();
  /** By id, including the points that have expired. */
  readonly #points = new Map<number, PointSummary>();
  #latest = { intervalMs: 0, retentionMs: -1, points: [] as readonly PointSummary[] };

  constructor(site: Site) {
    this.#site = site;
  }

  async poll(): Promise<void> {
    await using cluster = connectTo(this.#site.operator);
    this.#latest = (await describeBackups(cluster)) ?? this.#latest;
    for (const point of this.#latest.points) this.#points.set(point.id, point);
  }

  async check(verdicts: Verdicts): Promise<void> {
    await this.poll();
    const { intervalMs, retentionMs, points: retained } = this.#latest;
    const points = [...this.#points.values()].filter((one) => one.completedMs > this.#startedMs);
    const times = [this.#startedMs, ...points.map((one) => one.completedMs), Date.now()];
    const gapMs = Math.max(...times.map((time, i) => time - (times[i - 1] ?? time)));
    const gapMsMax = 2 * intervalMs + DELAY_MS_MAX;
    const bad = points.filter((one) => one.isDamaged || one.exceptionCount > 0).length;
    const expired = this.#points.size - retained.length;
    const mustExpire = retentionMs > 0 && Date.now() - this.#startedMs > 2 * retentionMs;
    verdicts.add(
      "backups",
      points.length > 1 && gapMs <= gapMsMax && bad === 0 && (expired > 0 || !mustExpire),
      `${points.length} points, ${bad} incomplete or damaged, ${expired} expired; ` +
        `longest gap ${Math.round(gapMs / 1000)} s (limit ${gapMsMax / 1000} s)`,
    );
  }
}

/** Returns the number of records compared. */
export async function verifyRestore(bucket: readonly string[], point: SavedPoint): Promise<number> {
  const config = [NEW_CLUSTER_ID, "odradek.reactors=1", "offsets.topic.num.partitions=1"];
  await using nodes = await startCluster({ nodes: 1, isSecure: true, config });
  const overrides = ["remote.storage.enable=false", "min.insync.replicas=1"];
  const flags = overrides.flatMap((override) => ["--topic-config", override]);
  await restore(nodes, bucket, ["--point", `${point.id}`, ...flags]);
  await verifyDenial(nodes);
  await using cluster = connectUser(nodes);
  return await point.checkpoint(cluster, `the reader of backup point ${point.id}`);
}

// Shows that tiering, backups and the mirror work. During the load, it reads each run from the
// mirror, and again from the source once only the bucket has it. Afterwards it compares everything
// that both clusters retain, and restores backup points.

import { reason } from "@odradek/base";
import { deepEqual } from "node:assert/strict";
import type { Checkout } from "../../../harness/software.ts";
import { eventually, untilClear } from "../../../harness/wait.ts";
import { odradek } from "../../commands.ts";
import type { Run } from "../../run.ts";
import type { RunState } from "../../run_state.ts";
import type { TestCluster } from "../../../harness/cluster.ts";
import { committedOffsets } from "../../workloads/group.ts";
import { ledgersOf } from "../../workloads/runs/ledger.ts";
import type { ActiveWorkload, Checkpoint, Load, Workload } from "../../workloads/workload.ts";
import { verifyDenial } from "./access.ts";
import { BackupWatch, type SavedPoint, verifyRestore } from "./backups.ts";
import { connectUser } from "./connection.ts";
import { type FeatureSite, LINK } from "./deployment.ts";
import { GROUP_TOPIC } from "./workloads.ts";

export interface AuditedSite extends FeatureSite {
  readonly audit: FeatureAudit;
}

type Side = "source" | "mirror";

const SIDES = ["source", "mirror"] as const;
const SETTLE_MS_MAX = 60_000;
/** The bucket and the mirror must have a partition's records after this time, despite faults. */
const LAG_MS_MAX = 300_000;

export async function auditFeatures(run: Run<AuditedSite>): Promise<void> {
  await run.deployment.audit.finish(await run.checkpoint());
}

export class FeatureAudit implements Workload {
  readonly name = "audit";
  readonly topics = [];
  readonly #run: RunState;
  readonly #site: FeatureSite;
  readonly #clusters: Readonly<Record<Side, TestCluster>>;
  readonly #backups: BackupWatch;
  readonly #saved: SavedPoint[] = [];
  /** By side and partition: the end of the compared records, and when it last advanced. */
  readonly #cursors = new Map<string, { readonly offset: number; readonly atMs: number }>();
  readonly #compared = { source: 0, mirror: 0 };

  constructor(run: RunState, site: FeatureSite) {
    this.#run = run;
    this.#site = site;
    this.#clusters = { source: site.nodes, mirror: site.mirror.nodes };
    this.#backups = new BackupWatch(site);
  }

  start(load: Load): ActiveWorkload {
    const { cycleMs } = this.#site;
    const follow = (side: Side): Promise<void> =>
      this.#follow(side).catch((error) => this.#run.fail(`audit of the ${side}: ${reason(error)}`));
    const finished = Promise.all([
      load.repeat("backup status", cycleMs, () => this.#backups.poll()),
      ...SIDES.map((side) => load.repeat("audit", cycleMs, () => follow(side))),
    ]);
    return { finished };
  }

  /** Waits until the runs so far have been read from the bucket and from the mirror. */
  async untilCompared(): Promise<void> {
    const ends = ledgersOf(this.#run).flatMap((ledger) =>
      ledger.partitions.flatMap((partition) =>
        SIDES.map(
          (side) => [keyOf(side, ledger.name, partition), ledger.endOf(partition)] as const,
        ),
      ),
    );
    const behind = () => ends.find(([key, end]) => (this.#cursors.get(key)?.offset ?? 0) < end);
    await untilClear("tiering and mirroring", () => behind()?.join(" up to offset "));
  }

  /** Takes a backup point, which `finish` restores and compares with the checkpoint. */
  async savePoint(label: string, checkpoint: Checkpoint, release?: Checkout): Promise<SavedPoint> {
    const output = await odradek(this.#clusters.source, "backup create", release);
    const point = { id: Number(/^\d+(?= +\d{4}-)/m.exec(output)?.[0]), label, checkpoint };
    this.#saved.push(point);
    return point;
  }

  /** Waits until the status commands of a release report no problem. */
  async untilHealthy(release?: Checkout): Promise<void> {
    const { source, mirror } = this.#clusters;
    await eventually(() => odradek(source, "tiered status", release), SETTLE_MS_MAX);
    await eventually(() => odradek(source, "backup list", release), SETTLE_MS_MAX);
    await eventually(() => odradek(mirror, "mirror status", release), SETTLE_MS_MAX);
  }

  /** `checkpoint` was taken after the load. */
  async finish(checkpoint: Checkpoint): Promise<void> {
    const { source, mirror } = this.#clusters;
    const { verdicts, totals } = this.#run;
    const removed = totals.removedByCompaction;
    verdicts.add("compaction", removed > 0, `removed ${removed} records`);
    await this.#backups.check(verdicts);
    const add = (what: string, verify: () => Promise<string>): Promise<void> =>
      verify().then(
        (seen) => verdicts.add(what, true, seen),
        (error: unknown) => verdicts.add(what, false, reason(error)),
      );
    const last = await this.savePoint("after the load", checkpoint);
    const { bucket } = this.#site;
    for (const point of this.#saved) {
      await add(`backup point ${point.id} (${point.label})`, async () => {
        return `restored ${await verifyRestore(bucket, point)} records, group offsets and ACLs`;
      });
    }
    await add("tiering", () => this.#verifyTiering(last));
    await add("the mirror", () => this.#verifyMirror(last));
    await add("both clusters", async () => {
      await this.untilHealthy();
      for (const nodes of [source, mirror]) {
        await eventually(() => odradek(nodes, "doctor"), SETTLE_MS_MAX);
        await verifyDenial(nodes);
      }
      return "the status commands and doctor pass, and a user without ACLs is denied";
    });
  }

  async #verifyTiering({ checkpoint }: SavedPoint): Promise<string> {
    const { source } = this.#clusters;
    if (this.#compared.source === 0) throw new Error("No record was read from the bucket");
    await odradek(source, "tiered verify");
    await using cluster = connectUser(source);
    const underLoad = `${this.#compared.source} records read from the bucket under load`;
    const records = await checkpoint(cluster, "the application");
    return `${underLoad}; the source has all ${records} retained ones`;
  }

  async #verifyMirror({ checkpoint }: SavedPoint): Promise<string> {
    await using source = connectUser(this.#clusters.source);
    await using mirror = connectUser(this.#clusters.mirror);
    if (this.#compared.mirror === 0) throw new Error("No record was read under load");
    const offsets = await committedOffsets(source, GROUP_TOPIC.name);
    await eventually(
      async () => deepEqual(await committedOffsets(mirror, GROUP_TOPIC.name), offsets),
      SETTLE_MS_MAX,
    );
    const records = await checkpoint(mirror, "the reader of the mirror");
    await odradek(this.#clusters.mirror, `mirror verify --link ${LINK}`);
    const underLoad = `${this.#compared.mirror} records compared under load`;
    return `${underLoad}; it has all ${records} retained ones, group offsets and ACLs`;
  }

  async #follow(side: Side): Promise<void> {
    await using cluster = connectUser(this.#clusters[side]);
    for (const ledger of ledgersOf(this.#run)) {
      for (const partition of ledger.partitions) {
        const key = keyOf(side, ledger.name, partition);
        const { offset: from, atMs } = this.#cursors.get(key) ?? { offset: 0, atMs: 0 };
        const limit =
          side === "source"
            ? await ledger.offsetOf(cluster, partition, "earliest-local")
            : undefined;
        const to = ledger.endOf(partition, limit);
        if (to > from) {
          this.#compared[side] += await ledger.verify(cluster, { partition, from, to });
          this.#cursors.set(key, { offset: to, atMs: this.#run.elapsedMs });
        } else if (this.#run.elapsedMs - atMs > LAG_MS_MAX) {
          throw new Error(`${key} has stayed at offset ${from} for ${LAG_MS_MAX / 1000} s`);
        }
      }
    }
  }
}

function keyOf(side: Side, topic: string, partition: number): string {
  return `${topic}-${partition} in the ${side === "source" ? "bucket" : side}`;
}

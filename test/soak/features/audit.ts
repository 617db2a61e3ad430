// Shows that tiering, backups and the mirror work. During the load, it reads each run from the
// mirror, and again from the source once only the bucket has it. Afterwards it compares everything
// that both clusters retain, and restores backup points.

import { reason } from "@odradek/base";
import { deepEqual } from "node:assert/strict";
import { eventually, untilClear } from "../../harness/wait.ts";
import type { Checkout } from "../../harness/software.ts";
import { connectUser } from "../connection.ts";
import { type FeatureDeployment, LINK } from "../deployment.ts";
import { committedOffsets } from "../load/group.ts";
import type { Soak } from "../soak.ts";
import { type Check, check, checkThat } from "../verdict.ts";
import { verifyDenial } from "./access.ts";
import { BackupWatch, type SavedPoint, verifyRestore } from "./backups.ts";
import { odradek } from "./commands.ts";

type Side = "source" | "mirror";

const SIDES = ["source", "mirror"] as const;
const SETTLE_MS_MAX = 60_000;
/** The bucket and the mirror must have a partition's records after this time, despite faults. */
const LAG_MS_MAX = 300_000;

export class FeatureAudit {
  readonly #soak: Soak;
  readonly #deployment: FeatureDeployment;
  readonly #backups: BackupWatch;
  readonly #saved: SavedPoint[] = [];
  /** By side and partition: the end of the compared records, and when it last advanced. */
  readonly #cursors = new Map<string, { readonly offset: number; readonly atMs: number }>();
  readonly #compared = { source: 0, mirror: 0 };

  constructor(soak: Soak, deployment: FeatureDeployment) {
    this.#soak = soak;
    this.#deployment = deployment;
    this.#backups = new BackupWatch(deployment.source);
  }

  async run(): Promise<void> {
    const [soak, { cycleMs }] = [this.#soak, this.#deployment];
    const follow = (side: Side): Promise<void> =>
      this.#follow(side).catch((error) => soak.fail(`audit of the ${side}: ${reason(error)}`));
    await Promise.all([
      soak.repeat("backup status", cycleMs, () => this.#backups.poll()),
      ...SIDES.map((side) => soak.repeat("audit", cycleMs, () => follow(side))),
    ]);
  }

  /** Waits until the runs so far have been read from the bucket and from the mirror. */
  async untilCompared(): Promise<void> {
    const ends = this.#soak.ledgers.flatMap((ledger) =>
      ledger.partitions.flatMap((partition) =>
        SIDES.map(
          (side) => [keyOf(side, ledger.name, partition), ledger.endOf(partition)] as const,
        ),
      ),
    );
    const behind = () => ends.find(([key, end]) => (this.#cursors.get(key)?.offset ?? 0) < end);
    await untilClear("tiering and mirroring", () => behind()?.join(" up to offset "));
  }

  /** Takes a backup point, which `finish` restores. */
  async savePoint(label: string, release?: Checkout): Promise<SavedPoint> {
    const checkpoint = await this.#soak.checkpoint();
    const output = await odradek(this.#deployment.source, "backup create", release);
    const point = { id: Number(/^\d+(?= +\d{4}-)/m.exec(output)?.[0]), label, checkpoint };
    this.#saved.push(point);
    return point;
  }

  /** Waits until the status commands of a release report no problem. */
  async untilHealthy(release?: Checkout): Promise<void> {
    const { source, mirror } = this.#deployment;
    await eventually(() => odradek(source, "tiered status", release), SETTLE_MS_MAX);
    await eventually(() => odradek(source, "backup list", release), SETTLE_MS_MAX);
    await eventually(() => odradek(mirror, "mirror status", release), SETTLE_MS_MAX);
  }

  /** After the loads have ended. */
  async finish(removedByCompaction: number): Promise<Check[]> {
    const { source, mirror, bucket } = this.#deployment;
    const checks = [
      check(removedByCompaction > 0, `compaction: removed ${removedByCompaction} records`),
      await this.#backups.check(),
    ];
    const add = async (what: string, verify: () => Promise<string>): Promise<void> => {
      this.#soak.log(`checking ${what}`);
      checks.push(await checkThat(what, verify));
    };
    const last = await this.savePoint("after the load");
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
    return checks;
  }

  async #verifyTiering({ checkpoint }: SavedPoint): Promise<string> {
    const { source } = this.#deployment;
    if (this.#compared.source === 0) throw new Error("No record was read from the bucket");
    await odradek(source, "tiered verify");
    await using cluster = connectUser(source);
    const underLoad = `${this.#compared.source} records read from the bucket under load`;
    return `${underLoad}; the source has all ${await checkpoint(cluster)} retained ones`;
  }

  async #verifyMirror({ checkpoint }: SavedPoint): Promise<string> {
    await using source = connectUser(this.#deployment.source);
    await using mirror = connectUser(this.#deployment.mirror);
    if (this.#compared.mirror === 0) throw new Error("No record was read under load");
    const offsets = await committedOffsets(source);
    await eventually(async () => deepEqual(await committedOffsets(mirror), offsets), SETTLE_MS_MAX);
    const records = await checkpoint(mirror);
    await odradek(this.#deployment.mirror, `mirror verify --link ${LINK}`);
    const underLoad = `${this.#compared.mirror} records compared under load`;
    return `${underLoad}; it has all ${records} retained ones, group offsets and ACLs`;
  }

  async #follow(side: Side): Promise<void> {
    await using cluster = connectUser(this.#deployment[side]);
    for (const ledger of this.#soak.ledgers) {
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
          this.#cursors.set(key, { offset: to, atMs: this.#soak.elapsedMs });
        } else if (this.#soak.elapsedMs - atMs > LAG_MS_MAX) {
          throw new Error(`${key} has stayed at offset ${from} for ${LAG_MS_MAX / 1000} s`);
        }
      }
    }
  }
}

function keyOf(side: Side, topic: string, partition: number): string {
  return `${topic}-${partition} in the ${side === "source" ? "bucket" : side}`;
}

// Every point of the catalog has all its objects, and all records and group offsets that were
// committed before it was requested. No group offset lies beyond the point's records.

import { reason, seededRandom } from "@odradek/base";
import { placeName } from "@odradek/operations/texts";
import { downloadPartition } from "@odradek/tiered/backup/download";
import type { BackupLocation } from "@odradek/tiered/backup/format";
import { partitionsOf, readCatalog, readPoint } from "@odradek/tiered/backup/reader";
import { SimulatedBucket } from "@odradek/tiered/testing/simulated_bucket";
import type { Placed } from "../../cluster/surroundings.ts";
import { CLUSTER_ID } from "../../node/node_set.ts";
import type { World } from "../../world/world.ts";

const NAME = "backup_points";

export interface Committed {
  readonly ends: readonly Placed[];
  readonly groupId: string;
  readonly commits: readonly Placed[];
}

export class BackupPoints {
  readonly #world: World;
  readonly #objects: ReadonlyMap<string, Uint8Array>;

  constructor(world: World, objects: ReadonlyMap<string, Uint8Array>) {
    this.#world = world;
    this.#objects = objects;
  }

  async checkObjects(): Promise<void> {
    const location = this.#snapshot();
    try {
      for (const { object } of (await readCatalog(location)).points) {
        for (const partition of partitionsOf(location, await readPoint(location, object))) {
          await Array.fromAsync(
            downloadPartition(partition, partition.startOffset, { chunkBytes: 65_536 }),
          );
        }
      }
    } catch (error) {
      this.#world.fail(NAME, `Damaged point: ${reason(error)}`);
    }
  }

  async checkContents(id: number, { ends, groupId, commits }: Committed): Promise<void> {
    const location = this.#snapshot();
    const entry = (await readCatalog(location)).points.find((one) => one.id === id);
    if (entry === undefined) return this.#world.fail(NAME, `The catalog lacks point ${id}`);
    const point = await readPoint(location, entry.object);
    const logs = partitionsOf(location, point).map((one) => ({ ...one, offset: one.endOffset }));
    const settled = logs.map((one) => ({
      ...one,
      offset: one.cutRange?.startOffset ?? one.offset,
    }));
    const offsets = point.groups.find((group) => group.groupId === groupId)?.offsets ?? [];
    this.#checkReached(`Short log in point ${id}`, settled, ends);
    this.#checkReached(`Stale group offset in point ${id}`, offsets, commits);
    this.#checkReached(`Log behind its group in point ${id}`, logs, offsets);
  }

  #checkReached(problem: string, found: readonly Placed[], required: readonly Placed[]): void {
    for (const one of required) {
      const offset = found.find((other) => placeName(other) === placeName(one))?.offset ?? 0;
      const message = () => `${problem}: ${placeName(one)} is at ${offset}, below ${one.offset}`;
      this.#world.expect(offset >= one.offset, NAME, message);
    }
  }

  /** A copy of the bucket without faults. */
  #snapshot(): BackupLocation {
    const bucket = new SimulatedBucket({ clock: this.#world.clock, random: seededRandom(0) });
    for (const [key, bytes] of this.#objects) bucket.objects.set(key, bytes);
    return { objects: bucket.connect(), keyPrefix: "", clusterId: CLUSTER_ID };
  }
}

// Deletes the backup objects that no point names, and that no later point can name.
//
// A point has only its own objects and those of the newest point at its start. So an object is live
// exactly if its *keeper* names it: the oldest point whose id is not below the one in its key.

import type { BackupCatalog, CatalogEntry, ObjectRef } from "@odradek/protocol/schemas/backup";
import { hasKind, StorageError } from "../failure.ts";
import { MANIFEST_FOLDER, parseDataKey, parseManifestKey } from "../format/keys.ts";
import type { StoredLog } from "../format/stored_log.ts";
import { listPages } from "../objects/objects.ts";
import { deleteObjects } from "../writing/sweeps.ts";
import { type BackupLocation, logsPrefix, objectRefOf, pointIdOf, pointsPrefix } from "./format.ts";
import { readInventory } from "./inventory.ts";
import { partitionsOf, readCatalog, readManifest, readPoint } from "./reader.ts";

/** Whether a point names a key of the partition with this prefix. */
type Names = (prefix: string, key: string) => Promise<boolean>;

/** The points that are in memory at a time. Each such pass lists all objects. */
const POINTS_PER_PASS = 8;

export class BackupSweeper {
  readonly #location: BackupLocation;
  readonly #report: (error: unknown) => void;
  /** The predecessor of each point at the last sweep. A point keeps more objects if it changes. */
  #predecessors = new Map<number, number>();

  constructor(location: BackupLocation, report: (error: unknown) => void) {
    this.#location = location;
    this.#report = report;
  }

  /** As `BackupCalls.sweep`. */
  async sweep(catalog: BackupCatalog): Promise<number> {
    const { points, pending, rebuiltBelowId } = catalog;
    // The pending point continues a deleted one, whose objects have no keeper until it completes.
    if (pending?.previous && pending.previous.name !== points.at(-1)?.object.name) return 0;
    // A deleted point that a repair has brought back is no keeper: later ones do not continue it.
    const sweptIdMin = points.some(({ id }) => id < rebuiltBelowId) ? rebuiltBelowId : 0;
    const isSwept = (pointId: number) => pointId >= sweptIdMin && pointId < undecidedIdOf(catalog);
    const predecessors = new Map(points.map(({ id }, i) => [id, points[i - 1]?.id ?? 0]));
    const due = points.filter(({ id }) => predecessors.get(id) !== this.#predecessors.get(id));
    const named = new Set(points.map(({ object }) => object.name));
    let count = await this.#deleteWhere(catalog, pointsPrefix(this.#location), async (key) => {
      const { name } = objectRefOf({ key, sizeBytes: 0 });
      return isSwept(pointIdOf(name)) && !named.has(name);
    });
    do {
      const loaded = new Map<CatalogEntry, Names | undefined>();
      for (const point of due.splice(0, POINTS_PER_PASS)) {
        loaded.set(point, await this.#unlessDamaged(this.#namesOf(point)));
      }
      count += await this.#deleteWhere(catalog, logsPrefix(this.#location), async (key) => {
        const prefix = key.replace(/[^/]*\/[^/]*$/, "");
        const term = (parseDataKey(prefix, key) ?? parseManifestKey(prefix, key))?.term;
        const pointId = term === undefined ? Infinity : pointIdOf(term);
        if (!isSwept(pointId)) return false;
        const keeper = points.find(({ id }) => id >= pointId);
        return keeper === undefined || (await loaded.get(keeper)?.(prefix, key)) === false;
      });
    } while (due.length > 0);
    this.#predecessors = predecessors;
    return count;
  }

  async #deleteWhere(
    catalog: BackupCatalog,
    prefix: string,
    isGarbage: (key: string) => Promise<boolean>,
  ) {
    const { objects } = this.#location;
    let count = 0;
    for await (const page of listPages(objects, prefix)) {
      const garbage: string[] = [];
      for (const { key } of page) if (await isGarbage(key)) garbage.push(key);
      if (garbage.length > 0) checkDerived(await readCatalog(this.#location), catalog);
      await deleteObjects(objects, garbage);
      count += garbage.length;
    }
    return count;
  }

  /** Listings group the keys of a partition, so only one partition's keys are in memory. */
  async #namesOf({ object }: CatalogEntry): Promise<Names> {
    const partitions = partitionsOf(this.#location, await readPoint(this.#location, object));
    const manifests = new Map(partitions.map(({ log, manifest }) => [log.prefix, manifest]));
    let last: { prefix: string; keys: Set<string> | undefined } | undefined;
    return async (prefix, key) => {
      const manifest = manifests.get(prefix);
      if (!manifest) return false;
      if (last?.prefix !== prefix) {
        const log = { objects: this.#location.objects, prefix };
        last = { prefix, keys: await this.#unlessDamaged(keysNamedBy(log, manifest)) };
      }
      return last.keys?.has(key) ?? true;
    };
  }

  /** Whatever a damaged point or manifest may name is kept until that point is deleted. */
  #unlessDamaged<Value>(reading: Promise<Value>): Promise<Value | undefined> {
    return reading.catch((error: unknown) => {
      if (!hasKind(error, "missing", "corrupt")) throw error;
      this.#report(error);
      return undefined;
    });
  }
}

/** The lowest id that can still become a complete point. */
function undecidedIdOf({ pending, nextId }: BackupCatalog): number {
  return pending?.id ?? nextId;
}

/** A catalog that was lost, rolled back or repaired may have other points with the swept ids. */
function checkDerived(newest: BackupCatalog, swept: BackupCatalog): void {
  const undecidedId = undecidedIdOf(swept);
  const named = new Set(swept.points.map(({ object }) => object.name));
  const isSpared = ({ id, object }: CatalogEntry) => id >= undecidedId || named.has(object.name);
  if (undecidedIdOf(newest) >= undecidedId && newest.points.every(isSpared)) return;
  throw new StorageError("conflict", "The catalog was replaced during the sweep");
}

async function keysNamedBy(log: StoredLog, manifest: ObjectRef): Promise<Set<string>> {
  const inventory = await readInventory(log, await readManifest(log, manifest));
  return new Set(inventory.keys()).add(log.prefix + MANIFEST_FOLDER + manifest.name);
}

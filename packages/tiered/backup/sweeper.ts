// Deletes the backup objects that no point names, and that no later point can name.
//
// A point has only its own objects and those of the newest point at its start. So an object is live
// exactly if its *keeper* names it: the oldest point whose id is not below the one in its key.

import { runAtMost } from "@odradek/base/async/at_most";
import type { BackupCatalog, CatalogEntry } from "@odradek/protocol/schemas/backup";
import { hasKind, StorageError } from "../failure.ts";
import { parseDataKey, parseManifestKey } from "../format/keys.ts";
import { type ListedObject, listPages } from "../objects/objects.ts";
import { deleteObjects } from "../writing/sweeps.ts";
import type { SweepResult } from "./contract.ts";
import { type BackupLocation, logsPrefix, objectRefOf, pointIdOf, pointsPrefix } from "./format.ts";
import { digestOf, type InventoryCache, type ObjectSizes } from "./inventory_cache.ts";
import { byPartition, MANIFEST_READS_MAX } from "./listed_partitions.ts";
import { partitionsOf, readCatalog, readPoint } from "./reader.ts";

/**
 * Returns the objects that a point names in the partition with this prefix; undefined if unknown.
 */
type Names = (prefix: string) => Promise<ObjectSizes | undefined>;

/** The points that are in memory at a time. Each such pass lists all objects. */
const POINTS_PER_PASS = 8;

export class BackupSweeper {
  readonly #location: BackupLocation;
  readonly #inventories: InventoryCache;
  readonly #report: (error: unknown) => void;

  constructor(
    location: BackupLocation,
    inventories: InventoryCache,
    report: (error: unknown) => void,
  ) {
    this.#location = location;
    this.#inventories = inventories;
    this.#report = report;
  }

  /** As `BackupCalls.sweep`. */
  async sweep(catalog: BackupCatalog): Promise<SweepResult> {
    const { points, pending, rebuiltBelowId } = catalog;
    // The pending point continues a deleted one, whose objects have no keeper until it completes.
    if (pending?.previous && pending.previous.name !== points.at(-1)?.object.name) {
      return { count: 0, predecessors: new Map() };
    }
    // A deleted point that a repair has brought back is no keeper: later ones do not continue it.
    const sweptIdMin = points.some(({ id }) => id < rebuiltBelowId) ? rebuiltBelowId : 0;
    const isSwept = (pointId: number) => pointId >= sweptIdMin && pointId < undecidedIdOf(catalog);
    const predecessors = new Map(
      points.map(({ object }, i) => [object.name, points[i - 1]?.id ?? 0]),
    );
    // A point keeps more objects if its predecessor changes.
    const due = points.filter((one) => one.sweptAfterId !== predecessors.get(one.object.name));
    const named = new Set(points.map(({ object }) => object.name));
    let count = await this.#deleteFrom(catalog, pointsPrefix(this.#location), async (page) =>
      page.filter((object) => {
        const { name } = objectRefOf(object);
        return isSwept(pointIdOf(name)) && !named.has(name);
      }),
    );
    const loaded = new Map<CatalogEntry, Names | undefined>();
    const garbageOf = async (prefix: string, objects: readonly ListedObject[]) => {
      const garbage: ListedObject[] = [];
      const namedBy = new Map<CatalogEntry, ObjectSizes | undefined>();
      for (const object of objects) {
        const { key } = object;
        const term = (parseDataKey(prefix, key) ?? parseManifestKey(prefix, key))?.term;
        const pointId = term === undefined ? Infinity : pointIdOf(term);
        if (!isSwept(pointId)) continue;
        const keeper = points.find(({ id }) => id >= pointId);
        if (keeper && !namedBy.has(keeper)) namedBy.set(keeper, await loaded.get(keeper)?.(prefix));
        if (!keeper || namedBy.get(keeper)?.has(digestOf(key)) === false) garbage.push(object);
      }
      return garbage;
    };
    do {
      loaded.clear();
      for (const point of due.splice(0, POINTS_PER_PASS)) {
        loaded.set(point, await this.#unlessDamaged(this.#namesOf(point)));
      }
      count += await this.#deleteFrom(catalog, logsPrefix(this.#location), async (page) => {
        const garbage: ListedObject[] = [];
        const tasks = Array.from(byPartition(page), (group) => async () => {
          garbage.push(...(await garbageOf(...group)));
        });
        await runAtMost(MANIFEST_READS_MAX, tasks);
        return garbage;
      });
    } while (due.length > 0);
    return { count, predecessors };
  }

  async #deleteFrom(
    catalog: BackupCatalog,
    prefix: string,
    findGarbage: (page: readonly ListedObject[]) => Promise<readonly ListedObject[]>,
  ): Promise<number> {
    const { objects } = this.#location;
    let count = 0;
    for await (const page of listPages(objects, prefix)) {
      const garbage = (await findGarbage(page)).map(({ key }) => key);
      if (garbage.length > 0) checkDerived(await readCatalog(this.#location), catalog);
      await deleteObjects(objects, garbage);
      count += garbage.length;
    }
    return count;
  }

  async #namesOf({ object }: CatalogEntry): Promise<Names> {
    const partitions = partitionsOf(this.#location, await readPoint(this.#location, object));
    const manifests = new Map(partitions.map(({ log, manifest }) => [log.prefix, manifest]));
    return async (prefix) => {
      const manifest = manifests.get(prefix);
      if (!manifest) return new Map();
      const log = { objects: this.#location.objects, prefix };
      return await this.#unlessDamaged(this.#inventories.objectsOf(log, manifest));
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

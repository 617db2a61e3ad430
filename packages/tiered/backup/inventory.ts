// The objects that a manifest names, and whether the bucket has them. It downloads no segment.

import { corruptObject, missingObject, StorageError } from "../failure.ts";
import { DATA_FOLDER, dataKey } from "../format/keys.ts";
import { isPage, type LogManifest, type PageEntry } from "../format/manifest.ts";
import { walkEntries } from "../format/manifest_tree.ts";
import { readPage, type StoredLog } from "../format/stored_log.ts";
import { listPages } from "../objects/objects.ts";

/** The size of each page, segment and index, by key. */
export type Inventory = ReadonlyMap<string, number>;

/** Rejects with StorageError "missing" or "corrupt" if a page is damaged. */
export async function readInventory(log: StoredLog, { entries }: LogManifest): Promise<Inventory> {
  const sizes = new Map<string, number>();
  const loadPage = (page: PageEntry) => readPage(log, page);
  for await (const entry of walkEntries(entries, loadPage, () => true)) {
    if (isPage(entry)) sizes.set(dataKey(log.prefix, entry.name, "page"), entry.pageBytes);
    else {
      sizes.set(dataKey(log.prefix, entry.name, "log"), entry.sizeBytes);
      sizes.set(dataKey(log.prefix, entry.name, "index"), entry.indexBytes + entry.snapshotBytes);
    }
  }
  return sizes;
}

/** Rejects with StorageError "missing" or "corrupt" unless each object is listed with its size. */
export async function checkInventory(log: StoredLog, inventory: Inventory): Promise<void> {
  const unseen = new Set(inventory.keys());
  if (unseen.size === 0) return;
  for await (const page of listPages(log.objects, log.prefix + DATA_FOLDER)) {
    for (const { key, sizeBytes, isArchived } of page) {
      if (isArchived && unseen.has(key)) {
        throw new StorageError("missing", `Object "${key}" is archived, and cannot be read`);
      }
      if (!unseen.delete(key) || sizeBytes === inventory.get(key)) continue;
      throw corruptObject(key, `it has ${sizeBytes} bytes instead of ${inventory.get(key)}`);
    }
  }
  const [missing] = unseen;
  if (missing !== undefined) throw missingObject(missing);
}

// Remembers which objects the manifests of recent points name. Manifests never change, so checks
// and sweeps need no request for a partition that has not changed.

import { hash } from "node:crypto";
import type { ObjectRef } from "@odradek/protocol/schemas/backup";
import { MANIFEST_FOLDER } from "../format/keys.ts";
import type { StoredLog } from "../format/stored_log.ts";
import { readInventory } from "./inventory.ts";
import { readManifest } from "./reader.ts";

/** The size of each object by `digestOf` its key. A collision can only spare an unused object. */
export type ObjectSizes = ReadonlyMap<number, number>;

const CAPACITY_BYTES = 48 * 2 ** 20;
/** An estimate for the key and the headers of an entry. */
const ENTRY_BYTES = 400;

export function digestOf(key: string): number {
  return hash("sha256", key, "buffer").readUIntBE(0, 6);
}

export class InventoryCache {
  /** Pairs of digest and size, by the key of the manifest. */
  readonly #entries = new Map<string, { readonly pairs: Float64Array; round: number }>();
  #bytes = 0;
  #round = 0;

  /** Entries are used in cycles, so none is evicted for another. Call this once for each point. */
  dropUnused(): void {
    this.#round++;
    for (const [key, { pairs, round }] of this.#entries) {
      if (round >= this.#round - 1) continue;
      this.#entries.delete(key);
      this.#bytes -= ENTRY_BYTES + pairs.byteLength;
    }
  }

  /** Includes the manifest itself. Rejects with StorageError. */
  async objectsOf(log: StoredLog, manifest: ObjectRef): Promise<ObjectSizes> {
    const key = log.prefix + MANIFEST_FOLDER + manifest.name;
    const known = this.#entries.get(key);
    if (known !== undefined) {
      known.round = this.#round;
      const sizes = new Map<number, number>();
      for (let i = 0; i < known.pairs.length; i += 2) {
        sizes.set(known.pairs[i] as number, known.pairs[i + 1] as number);
      }
      return sizes;
    }
    const inventory = await readInventory(log, await readManifest(log, manifest));
    const sizes = new Map(Array.from(inventory, ([name, bytes]) => [digestOf(name), bytes]));
    sizes.set(digestOf(key), manifest.sizeBytes);
    const pairs = Float64Array.from([...sizes].flat());
    const bytes = this.#bytes + ENTRY_BYTES + pairs.byteLength;
    if (bytes <= CAPACITY_BYTES && !this.#entries.has(key)) {
      this.#entries.set(key, { pairs, round: this.#round });
      this.#bytes = bytes;
    }
    return sizes;
  }
}

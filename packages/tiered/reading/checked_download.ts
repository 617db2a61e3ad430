// Distinguishes a corrupt object from a download that was damaged in transit. CORRUPT_MESSAGE stops
// a consumer, so an object counts as corrupt only if every attempt returns the same wrong bytes.

import { crc32c } from "@odradek/protocol/wire/crc32c";
import { hasKind, StorageError } from "../failure.ts";
import { intercepted } from "../objects/intercepted.ts";
import type { Objects } from "../objects/objects.ts";

export interface DownloadContext {
  readonly objects: Objects;
  /** Receives the errors for which no read may be waiting. */
  readonly report: (error: unknown) => void;
}

const ATTEMPTS_MAX = 3;

/** Repeats `load` while it rejects with "corrupt", which must refer to its last download. */
export async function checkedDownload<Value>(
  { objects, report }: DownloadContext,
  load: (objects: Objects) => Promise<Value>,
): Promise<Value> {
  let downloaded: Uint8Array | undefined;
  const observed: Objects = {
    ...intercepted(objects, (_, send) => send()),
    get: async (key, position, target) => {
      await objects.get(key, position, target);
      downloaded = target;
    },
  };
  const checksums = new Set<number | undefined>();
  let inTransit: StorageError | undefined;
  for (let attempt = 1; ; attempt++) {
    try {
      const value = await load(observed);
      if (inTransit !== undefined) report(inTransit);
      return value;
    } catch (error) {
      if (!hasKind(error, "corrupt")) throw error;
      checksums.add(downloaded && crc32c(downloaded));
      const problem = "Downloads of the same object differ; check the network and the store";
      inTransit = new StorageError("unavailable", `${problem} (${error.message})`);
      if (attempt === ATTEMPTS_MAX) throw checksums.size === 1 ? error : inTransit;
    }
  }
}

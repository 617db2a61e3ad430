// Tests an object store at startup, so that a wrong setting or a missing permission is logged
// before the store is needed.

import { reason } from "@odradek/base";
import { StorageError } from "../failure.ts";
import { getBytes, listPages, type Objects } from "./objects.ts";

export interface ProbeOptions {
  /** It ends with a slash. */
  readonly prefix: string;
  readonly nodeId: number;
  /** Only a listing is requested. */
  readonly isReadOnly: boolean;
}

/** Constant, because a write that has failed may still take effect during a later test. */
const CONTENT = new TextEncoder().encode("Odradek tests its object store with this object.\n");

/** Writes, reads, lists and deletes one object. Rejects with StorageError "unavailable". */
export async function probeStore(objects: Objects, options: ProbeOptions): Promise<void> {
  const folder = `${options.prefix}probe/`;
  const key = `${folder}${options.nodeId}`;
  if (options.isReadOnly) return await step("LIST", () => objects.list(folder));
  await step("PUT", () => objects.put(key, CONTENT));
  try {
    await step("GET", async () => {
      const bytes = await getBytes(objects, key, { length: CONTENT.length });
      if (bytes.some((byte, i) => byte !== CONTENT[i])) {
        throw new Error(`Object "${key}" has other content than was written`);
      }
    });
    await step("LIST", async () => {
      const listed = (await Array.fromAsync(listPages(objects, folder))).flat();
      if (listed.some((object) => object.key === key)) return;
      throw new Error(`Object "${key}" is not listed; use a store that lists keys without delay`);
    });
  } catch (error) {
    await objects.delete(key).catch(() => undefined);
    throw error;
  }
  await step("DELETE", () => objects.delete(key));
}

async function step(operation: string, run: () => Promise<unknown>): Promise<void> {
  try {
    await run();
  } catch (error) {
    const message = `${operation} failed in the startup test of the store: ${reason(error)}`;
    throw new StorageError("unavailable", message);
  }
}

// The stores that a thread has read last. Key derivation blocks the thread, and the same store is
// read for each listener, after each change of any dynamic config, and on each retry.

import { createHash } from "node:crypto";
import type { readStore, StorePasswords } from "./read_store.ts";
import { type Store, UnusableStore } from "./store.ts";

const ENTRIES_MAX = 16;

/** Returns `read` with a cache of its results and errors, by content and passwords. */
export function cachedReader(read: typeof readStore): typeof readStore {
  const results = new Map<string, Store | UnusableStore>();
  const attempt = (bytes: Uint8Array, passwords: StorePasswords): Store | UnusableStore => {
    try {
      return read(bytes, passwords);
    } catch (error) {
      if (error instanceof UnusableStore) return error;
      throw error;
    }
  };
  return (bytes, passwords) => {
    const secrets = JSON.stringify([passwords.store, passwords.key]);
    const id = createHash("sha256").update(secrets).update(bytes).digest("hex");
    const result = results.get(id) ?? attempt(bytes, passwords);
    results.delete(id);
    results.set(id, result);
    const [oldest = ""] = results.keys();
    if (results.size > ENTRIES_MAX) results.delete(oldest);
    if (result instanceof UnusableStore) throw result;
    return result;
  };
}

// Connects a thread to the loader of its bundled script, cli/launcher/thread_script.mjs.

import { channel } from "node:diagnostics_channel";

/** Stores this thread's compiled code, unless it runs from the sources or from a valid cache. */
export function saveCodeCache(): void {
  channel("odradek.code-cache.save").publish(undefined);
}

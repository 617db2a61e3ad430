// Starts a node's threads before its modules are loaded, so that all threads load in parallel.

import { setFlagsFromString } from "node:v8";
import { Hosts } from "@odradek/node/hosts";
import { describeTinyLimit, memoryBytes } from "@odradek/node/memory/limit";
import { isPiped } from "./piped_properties.ts";
import type { Terminal } from "./terminal.ts";

/** Resolves with the exit status when the node has stopped. */
export async function runNode(
  properties: string | undefined,
  overrides: readonly string[],
  terminal: Terminal,
): Promise<number> {
  // The launcher's limit is for this thread. It would override the workers' `resourceLimits`.
  setFlagsFromString("--max-semi-space-size=0");
  const failed = (line: string): void => terminal.remark(line.split("\n"), "bad");
  const shortage = describeTinyLimit(memoryBytes());
  if (shortage !== undefined) {
    failed(`odradek: ${shortage}`);
    return 1;
  }
  // Piped properties may still be rejected, so no thread starts before they are read.
  const hosts = isPiped(properties) ? new Hosts() : Hosts.begin();
  const { start } = await import("./commands/start.ts");
  return await start({ hosts, properties, overrides, failed });
}

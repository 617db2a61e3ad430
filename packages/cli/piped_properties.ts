// A node's properties from a pipe or a device. The launcher does not read them, because a pipe can
// be read only once: it has neither checked their size nor seen the directories that they name.

import { statSync } from "node:fs";

/** False if the path cannot be examined: reading it then reports why. */
export function isPiped(path: string | undefined): boolean {
  if (path === undefined) return false;
  if (path === "-") return true;
  try {
    return !statSync(path).isFile();
  } catch {
    return false;
  }
}

/** The remedy, if a start failed because the launcher could not allow the node's directories. */
export function pipeRemedy(path: string | undefined, error: unknown): string | undefined {
  if (!isPiped(path) || !isDenied(error)) return undefined;
  return (
    `"${path}" is not a regular file, so the node may not write to the directories that it ` +
    "names. Use a regular file, or pass each directory with --override, as in " +
    "--override log.dirs=DIR"
  );
}

/** Whether Node.js's permission model caused the error. */
function isDenied(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return ("code" in error && error.code === "ERR_ACCESS_DENIED") || isDenied(error.cause);
}

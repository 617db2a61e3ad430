// Odradek's folder in the user's cache.

import { homedir } from "node:os";
import { isAbsolute, join } from "node:path";

/** Undefined for a user without a home. The XDG specification ignores relative paths. */
export function cacheFolder() {
  const configured = process.env["XDG_CACHE_HOME"] ?? "";
  if (isAbsolute(configured)) return join(configured, "odradek");
  try {
    return isAbsolute(homedir()) ? join(homedir(), ".cache", "odradek") : undefined;
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code === undefined) throw error;
    return undefined;
  }
}

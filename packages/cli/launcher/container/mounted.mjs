// Looks for mounted configuration. A node must not start without one that it cannot read.

import { statSync } from "node:fs";

/** @param {string} path */
export function isMounted(path) {
  try {
    statSync(path);
    return true;
  } catch (error) {
    const { code } = /** @type {NodeJS.ErrnoException} */ (error);
    if (code === "ENOENT" || code === "ENOTDIR") return false;
    const remedy = 'run the container as the owner of its folder (user: "1001:0" for Bitnami)';
    throw new Error(`Cannot look for ${path}: ${code}; ${remedy}`, { cause: error });
  }
}

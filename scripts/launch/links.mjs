// Links the packages of this repository among the installed ones, as npm does: when a change brings
// a new one, nothing else has to be installed.

import { existsSync, readFileSync, symlinkSync } from "node:fs";
import { dirname, join, relative } from "node:path";

/** @param {string} root folder with package-lock.json */
export function linkPackages(root) {
  const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
  for (const [folder, { link, resolved }] of Object.entries(packages)) {
    const path = join(root, folder);
    // Without their folder nothing is installed yet: npm makes all of it.
    if (link !== true || existsSync(path) || !existsSync(dirname(path))) continue;
    try {
      symlinkSync(relative(dirname(path), join(root, resolved)), path, "junction");
    } catch {
      // Not every system lets everybody make links: npm knows how.
      return;
    }
  }
}

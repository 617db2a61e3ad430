// Collects the licence of everything that a release ships. A missing one fails the build.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { licenceOf } from "../packaging/notices.ts";
import { filesBelow } from "./files.ts";
import type { LockedPackage } from "./locked_packages.ts";

/** Permissive licences, which require only their notices. */
const ALLOWED = ["0BSD", "Apache-2.0", "BSD-2-Clause", "BSD-3-Clause", "ISC", "MIT"];
const NOTICE_FILE = /(^|\/)(licen[cs]e|notice|copying|copyright)[\w-]*(\.(md|txt))?$/i;
const ADDON_NOTICES = "archive/addon_notices.txt";
/** Rust keeps the source paths of crates for its panic messages. */
const CRATE_PATH = /index\.crates\.io-[0-9a-f]+\/([\w-]+?)-\d+\.\d+\.\d+/g;

/** `folder` has the complete packages, each at its path in the lock file. */
export async function thirdPartyLicences(
  packages: readonly LockedPackage[],
  folder: string,
): Promise<string> {
  const addonNotices = readFileSync(join(import.meta.dirname, ADDON_NOTICES), "utf8");
  const namesByText = new Map<string, string[]>();
  for (const one of packages) {
    if (!one.license.split(/ AND | OR |[()]/).every((id) => id === "" || ALLOWED.includes(id))) {
      throw new Error(`${one.name} has the licence ${one.license}: expected ${ALLOWED.join(", ")}`);
    }
    checkCrates(join(folder, one.path), addonNotices);
    // An addon's notice is in the package that loads it.
    const parent = packages.find((other) => other.optionalDependencies?.[one.name] !== undefined);
    const text =
      noticesIn(join(folder, one.path)) ||
      (parent && noticesIn(join(folder, parent.path))) ||
      (one.license === "Apache-2.0" && "Licensed under the Apache License, Version 2.0.") ||
      (await licenceOf(join(folder, one.path)));
    const name = `${one.name} ${one.version}: ${one.license}`;
    namesByText.set(text, [...(namesByText.get(text) ?? []), name]);
  }
  namesByText.set(addonNotices, ["Libraries inside the native addons"]);
  const rule = "=".repeat(80);
  return [...namesByText]
    .map(([text, names]) => [rule, ...names, rule, "", text.trimEnd(), ""].join("\n"))
    .join("\n");
}

function noticesIn(folder: string): string {
  return filesBelow(folder)
    .filter((path) => NOTICE_FILE.test(path) && !path.includes("node_modules/"))
    .map((path) => readFileSync(join(folder, path), "utf8").replaceAll("\r", ""))
    .join("\n");
}

function checkCrates(folder: string, notices: string): void {
  const listed = new Set(notices.match(/[\w-]+/g));
  for (const addon of filesBelow(folder).filter((path) => path.endsWith(".node"))) {
    for (const [, crate = ""] of readFileSync(join(folder, addon), "latin1").matchAll(CRATE_PATH)) {
      if (listed.has(crate)) continue;
      throw new Error(`${addon} links the crate ${crate}: add its notice to ${ADDON_NOTICES}`);
    }
  }
}

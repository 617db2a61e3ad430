// The npm packages that a platform needs, verified against the lock file. A release takes no
// dependency from node_modules, which has only one platform's addons and may have been edited.

import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";

export interface LockedPackage {
  readonly name: string;
  readonly version: string;
  /** `sha512-BASE64` of the tarball. */
  readonly integrity: string;
  readonly license: string;
  /** Such as `node_modules/pino`. */
  readonly path: string;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

type Constraint = string | readonly string[];

interface LockEntry extends Partial<LockedPackage> {
  readonly dev?: boolean;
  readonly link?: boolean;
  readonly os?: Constraint;
  readonly cpu?: Constraint;
  readonly libc?: Constraint;
}

export interface LockFile {
  readonly packages: Readonly<Record<string, LockEntry>>;
}

/** `platform` is such as `linux-x64`. Linux means glibc. */
export function lockedPackages(lock: LockFile, platform: string): LockedPackage[] {
  const [os = "", cpu = ""] = platform.split("-");
  return Object.entries(lock.packages).flatMap(([path, entry]) => {
    if (!path.includes("node_modules/") || entry.dev || entry.link) return [];
    if (!allows(entry.os, os) || !allows(entry.cpu, cpu) || !allows(entry.libc, "glibc")) return [];
    const { name = path.replace(/.*node_modules\//, ""), version, integrity, license } = entry;
    if (!version || !license || !integrity?.startsWith("sha512-")) {
      throw new Error(`The lock file lacks the version, licence or SHA-512 of ${path}`);
    }
    return [{ ...entry, name, version, integrity, license, path }];
  });
}

function allows(constraint: Constraint | undefined, value: string): boolean {
  const values = [constraint ?? []].flat();
  if (values.includes(`!${value}`)) return false;
  return values.includes(value) || values.every((one) => one.startsWith("!"));
}

/** Downloads the tarballs that `cache` lacks from npm's configured registry. Runs no scripts. */
export function downloadPackages(packages: readonly LockedPackage[], cache: string): void {
  mkdirSync(cache, { recursive: true });
  const missing = packages.filter((one) => !existsSync(tarballOf(one, cache)));
  if (missing.length === 0) return;
  console.log(`downloading ${missing.length} packages`);
  const specs = missing.map(({ name, version }) => `${name}@${version}`);
  const flags = ["--ignore-scripts", "--prefer-offline", "--loglevel=error"];
  execFileSync("npm", ["pack", ...flags, "--pack-destination", cache, ...specs], { cwd: cache });
}

/** Throws, and deletes the tarball, unless it has the locked hash. */
export function extractPackage(locked: LockedPackage, cache: string, folder: string): void {
  const tarball = tarballOf(locked, cache);
  const integrity = `sha512-${hash("sha512", readFileSync(tarball), "base64")}`;
  if (integrity !== locked.integrity) {
    rmSync(tarball);
    throw new Error(
      `${locked.name}@${locked.version} has the hash ${integrity}, but ${locked.integrity} is ` +
        "locked. The download was deleted: retry, and check the registry if this happens again",
    );
  }
  mkdirSync(folder, { recursive: true });
  execFileSync("tar", ["-xzf", tarball, "-C", folder, "--strip-components=1", "--no-same-owner"]);
}

function tarballOf({ name, version }: LockedPackage, cache: string): string {
  return join(cache, `${name.replace("@", "").replace("/", "-")}-${version}.tgz`);
}

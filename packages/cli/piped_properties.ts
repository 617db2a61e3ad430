// A node's properties from a pipe or a device. The launcher does not read them, because a pipe can
// be read only once: it has neither checked their size nor seen the directories that they name.

import { statSync } from "node:fs";
import { resolve } from "node:path";
import { Fault } from "@odradek/base";
import { DIRECTORY_KEYS } from "@odradek/base/texts/directory_keys";
import { shellWord } from "@odradek/base/texts/shell_word";
import type { NodeConfig } from "@odradek/metadata/configs/mod";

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

/**
 * Throws Fault "configuration" if the permission model denies a configured directory. The error
 * gives every override in full, because a partial `log.dirs` would hide replicas.
 */
export function checkPipedDirectories({ logDirs, config }: NodeConfig): void {
  const settings = new Map<string, readonly string[]>([["log.dirs", logDirs]]);
  for (const key of DIRECTORY_KEYS) {
    const dir = config.value(key);
    if (dir) settings.set(key, [dir]);
  }
  // For the directory itself, `has` is false if its name is a prefix of another allowed one.
  const isDenied = (dir: string) =>
    process.permission?.has("fs.write", resolve(dir, "file")) === false;
  if (![...settings.values()].flat().some(isDenied)) return;
  const overrides = [...settings].map(
    ([key, dirs]) => `--override ${shellWord(`${key}=${dirs.join(",")}`)}`,
  );
  throw new Fault(
    "configuration",
    "The node is not allowed to write to directories that only a pipe names. Put the properties " +
      `in a regular file, or add ${overrides.join(" ")}`,
  );
}

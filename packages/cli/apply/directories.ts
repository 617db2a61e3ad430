// Finds the manifests in the paths of `apply -f`, and the files beside them that it skips.

import { readdir, realpath, stat } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { Failure } from "../failure.ts";

export interface FoundManifests {
  readonly applied: string[];
  /** Files that may be manifests, and directories that cannot be listed. */
  readonly skipped: string[];
}

const MANIFEST = /^[^.].*\.(ya?ml|json)$/i;
/** Also matches hidden files and names such as `topics.yaml.tpl`. */
const POSSIBLE_MANIFEST = /\.(ya?ml|json)(\.|$)/i;
const IGNORED_DIRECTORIES = [".git", "node_modules"];

/** As with kubectl, a directory includes its subdirectories only if `isRecursive`. */
export async function findManifests(
  paths: readonly string[],
  isRecursive: boolean,
): Promise<FoundManifests> {
  const applied: string[] = [];
  const skipped: string[] = [];
  /** Symbolic links can form cycles. */
  const visited = new Set<string>();
  const walk = async (directory: string, isApplied: boolean): Promise<void> => {
    const key = `${isApplied} ${await resolved(directory)}`;
    if (visited.has(key)) return;
    visited.add(key);
    for (const name of (await namesIn(directory)).sort()) {
      const path = join(directory, name);
      if (IGNORED_DIRECTORIES.includes(name)) continue;
      if (await isDirectory(path)) {
        if (isApplied && isRecursive && !name.startsWith(".")) await walk(path, true);
        else await walk(path, false).catch(() => skipped.push(path));
      } else if (isApplied && MANIFEST.test(name)) applied.push(path);
      else if (POSSIBLE_MANIFEST.test(name)) skipped.push(path);
    }
  };
  for (const path of paths) {
    const before = applied.length;
    visited.clear();
    if (path !== "-" && (await isDirectory(path))) await walk(path, true);
    else applied.push(path);
    if (applied.length > before) continue;
    const hint = isRecursive || skipped.length === 0 ? "" : "; --recursive reads subdirectories";
    throw new Failure(`"${path}" contains no .yaml, .yml or .json file${hint}`);
  }
  // A mounted ConfigMap has each file a second time, in a hidden directory.
  const known = new Set(await Promise.all(applied.map(resolved)));
  const targets = await Promise.all(skipped.map(resolved));
  return { applied, skipped: skipped.filter((_, i) => !known.has(targets[i] ?? "")) };
}

export function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch((error: unknown) => {
    throw new Failure(`Cannot read "${directory}": ${reason(error)}`);
  });
}

async function isDirectory(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined))?.isDirectory() === true;
}

function resolved(path: string): Promise<string> {
  return realpath(path).catch(() => path);
}

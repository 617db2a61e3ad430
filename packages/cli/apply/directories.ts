// Finds the manifests in the paths of `apply -f`, and the files beside them that it skips.

import { open, readdir, realpath, stat } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { decodeLossily } from "@odradek/base/texts/decode";
import { SECTIONS } from "@odradek/operations/apply/state";
import { Failure } from "../failure.ts";

export interface FoundManifests {
  readonly applied: string[];
  /** Files that may be manifests, and directories that cannot be listed. */
  readonly skipped: string[];
}

const MANIFEST = /^[^.].*\.(ya?ml|json)$/i;
/** Also matches hidden files and names such as `topics.yaml.tpl`. */
const POSSIBLE_MANIFEST = /\.(ya?ml|json)(\.|$)|^Kustomization$/i;
const IGNORED_DIRECTORIES = [".git", "node_modules"];
const FIRST_KEYS = ["apiVersion", "kind", "metadata", "incomplete", ...SECTIONS];
const MANIFEST_START = new RegExp(`^[\\s{]*["']?(${FIRST_KEYS.join("|")})["']?[ \\t]*:`);
const COMMENT_OR_MARKER = /^[ \t]*#.*|^---.*/gm;
/** The front matter of a page is YAML, and may have keys such as `topics`. */
const MARKDOWN = /\.mdx?$/i;
const HEAD_BYTES = 16_384;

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
      else if (POSSIBLE_MANIFEST.test(name) || (await startsLikeManifest(path))) skipped.push(path);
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

/** Finds a manifest with a wrong or missing extension, but not a text that quotes one. */
async function startsLikeManifest(path: string): Promise<boolean> {
  try {
    // Opening a named pipe would block.
    if (MARKDOWN.test(path) || !(await stat(path)).isFile()) return false;
    await using file = await open(path);
    const { buffer, bytesRead } = await file.read(new Uint8Array(HEAD_BYTES));
    const text = decodeLossily(buffer.subarray(0, bytesRead));
    return MANIFEST_START.test(text.replace(COMMENT_OR_MARKER, ""));
  } catch {
    // Nothing suggests a manifest, and another user's private key must not block --prune.
    return false;
  }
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

// Reads the manifests and passwords that `apply` is given.

import { existsSync } from "node:fs";
import { dirname, isAbsolute, join, resolve, sep } from "node:path";
import { Fault } from "@odradek/base";
import { MANIFEST_BYTES_MAX, sizeText } from "@odradek/base/texts/size_limits";
import { placeholderIn } from "@odradek/metadata/configs/credentials/placeholder";
import { parseManifest, type YamlFile } from "@odradek/operations/apply/files/manifest";
import { spareSkippedFile } from "@odradek/operations/apply/files/skipped";
import type { DeclaredState, DeclaredUser, PasswordSource } from "@odradek/operations/apply/state";
import { exceedsLimit, LARGE_INPUT_REMEDY } from "@odradek/operations/input_limits";
import { counted } from "@odradek/operations/texts";
import { Failure } from "../failure.ts";
import { readText } from "../flags/text_file.ts";
import type { Terminal } from "../terminal.ts";
import { findManifests, namesIn } from "./directories.ts";

export interface ManifestFlags {
  readonly file: readonly string[];
  readonly recursive?: boolean;
  readonly strimzi?: readonly string[];
}

const TOTAL_BYTES_MAX = 2 * MANIFEST_BYTES_MAX;

export async function readManifests(flags: ManifestFlags): Promise<DeclaredState> {
  const { applied, skipped } = await findManifests(flags.file, flags.recursive === true);
  const manifest = parseManifest(await readAll(applied), flags.strimzi);
  const names: string[] = [];
  for (const path of skipped) {
    if (await spareSkippedFile(manifest, () => readYaml(path))) names.push(`"${path}"`);
  }
  if (names.length > 0) {
    const hint = flags.recursive === true ? "" : "; --recursive applies subdirectories";
    const what = `skipping ${counted("file", names)}, whose resources are left unchanged`;
    manifest.warnings.push(what + hint);
  }
  checkIncludes(manifest, flags.file);
  return manifest;
}

/** A Kustomization's source outside the given paths, or at a URL, may declare anything. */
function checkIncludes({ includes, unreadable }: DeclaredState, given: readonly string[]): void {
  const roots = given.map((path) => join(resolve(path), sep));
  for (const [path, entry] of includes) {
    if (roots.some((root) => (path + sep).startsWith(root)) && existsSync(path)) continue;
    unreadable.push(`${entry} was not read; render the Kustomization`);
  }
}

async function readAll(paths: readonly string[]): Promise<YamlFile[]> {
  const files: YamlFile[] = [];
  let bytes = 0;
  for (const path of paths) {
    const file = await readYaml(path);
    files.push(file);
    bytes += Buffer.byteLength(file.text);
    if (!exceedsLimit(bytes, TOTAL_BYTES_MAX)) continue;
    throw new Failure(
      `The files exceed the limit of ${sizeText(TOTAL_BYTES_MAX)}; ${LARGE_INPUT_REMEDY}`,
    );
  }
  return files;
}

async function readYaml(path: string): Promise<YamlFile> {
  return { path, text: await readText(path, MANIFEST_BYTES_MAX) };
}

/** Passwords by user name. `directory` has a file for users whose manifest names no password. */
export async function readPasswords(
  users: readonly DeclaredUser[],
  directory: string | undefined,
  { environment }: Pick<Terminal, "environment">,
): Promise<Map<string, string>> {
  const names = new Set(directory === undefined ? [] : await namesIn(directory));
  const passwords = new Map<string, string>();
  for (const { name, password: source, origin } of users) {
    if (source === undefined && !names.has(name)) continue;
    try {
      const password =
        source === undefined
          ? await firstLine(join(directory ?? "", name))
          : await passwordFrom(source, environment);
      passwords.set(name, password);
    } catch (error) {
      if (!(error instanceof Failure || error instanceof Fault)) throw error;
      throw new Failure(`Cannot use ${origin}: no password for user ${name}: ${error.message}`);
    }
  }
  return passwords;
}

async function passwordFrom(
  source: PasswordSource,
  environment: Terminal["environment"],
): Promise<string> {
  if ("file" in source) {
    const { file, manifest } = source;
    return await firstLine(isAbsolute(file) ? file : join(dirname(manifest), file));
  }
  if ("text" in source) return substituted(source.text);
  const value = environment[source.variable];
  if (!value) throw new Failure(`the environment variable ${source.variable} is empty or not set`);
  return value;
}

async function firstLine(path: string): Promise<string> {
  const [line = ""] = (await readText(path)).split(/[\r\n]/, 1);
  if (line === "") throw new Failure(`the first line of "${path}" is empty`);
  if (line === line.trim()) return substituted(line);
  throw new Failure(`the first line of "${path}" begins or ends with whitespace; ${VERBATIM}`);
}

const VERBATIM = "if that is the real password, pass it with passwordEnv";

function substituted(password: string): string {
  const syntax = placeholderIn(password);
  if (syntax === undefined) return password;
  throw new Failure(`it contains a placeholder (${syntax}) that was not substituted; ${VERBATIM}`);
}

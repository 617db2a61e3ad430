// Reads the manifests and passwords that `apply` is given.

import { readdir, stat } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";
import { Fault, reason } from "@odradek/base";
import { MANIFEST_BYTES_MAX } from "@odradek/base/texts/size_limits.mjs";
import { placeholderIn } from "@odradek/metadata/configs/credentials/placeholder";
import type { YamlFile } from "@odradek/operations/apply/files/manifest";
import type { DeclaredUser, PasswordSource } from "@odradek/operations/apply/state";
import { Failure } from "../failure.ts";
import { readText } from "../flags/text_file.ts";
import type { Terminal } from "../terminal.ts";

/** A directory stands for its YAML and JSON files, without those of its subdirectories. */
export async function readManifests(paths: readonly string[]): Promise<YamlFile[]> {
  const files: YamlFile[] = [];
  for (const given of paths) {
    for (const path of await filesAt(given)) {
      files.push({ path, text: await readText(path, MANIFEST_BYTES_MAX) });
    }
  }
  return files;
}

async function filesAt(path: string): Promise<string[]> {
  const status = path === "-" ? undefined : await stat(path).catch(() => undefined);
  if (status?.isDirectory() !== true) return [path];
  const names = (await namesIn(path)).filter((name) => /^[^.].*\.(ya?ml|json)$/i.test(name));
  if (names.length === 0) throw new Failure(`"${path}" contains no .yaml, .yml or .json file`);
  return names.sort().map((name) => join(path, name));
}

function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch((error: unknown) => {
    throw new Failure(`Cannot read "${directory}": ${reason(error)}`);
  });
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

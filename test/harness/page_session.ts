// Runs the commands of a documentation page as a reader would: all blocks of a chapter in one
// shell, in an empty folder. Lines that begin with "# " are what the page says that they print.

import { spawn } from "node:child_process";
import { chmod, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { root } from "./folders.ts";
import { LAUNCHER } from "./processes.ts";

export interface Block {
  readonly language: string;
  readonly text: string;
}

/** The code blocks of a chapter. Throws if the page has no such chapter, or no code in it. */
export async function blocksOf(page: string, chapter: string): Promise<Block[]> {
  const text = await readFile(join(root, page), "utf8");
  const [, body = ""] = text.split(`\n## ${chapter}\n`);
  const [own = ""] = body.split("\n## ");
  const found = [...own.matchAll(/^```(\w+)\n([\s\S]*?)^```$/gm)];
  if (found.length === 0) throw new Error(`${page} has no code below "${chapter}"`);
  return found.map(([, language = "", code = ""]) => ({ language, text: code }));
}

/** Where `prepareFolder` puts it. */
export function odradekIn(folder: string): string {
  return join(folder, "odradek");
}

/** Puts the command into a folder. */
export async function prepareFolder(folder: string): Promise<void> {
  const command = odradekIn(folder);
  await writeFile(command, `#!/bin/sh\nexec '${process.execPath}' '${LAUNCHER}' "$@"\n`);
  await chmod(command, 0o755);
}

export interface ShellOptions {
  readonly folder: string;
  /** Texts of the page, and what they are here. */
  readonly replaced: ReadonlyMap<string, string>;
  readonly environment: Readonly<Record<string, string>>;
}

export interface ShellResult {
  readonly code: number | null;
  /** Standard output and error. */
  readonly output: string;
  /** Lines that the page promises, and that were not printed in this order. */
  readonly missing: readonly string[];
}

/** Resolves when all commands have ended. What runs in the background is stopped then. */
export async function runBlocks(
  blocks: readonly Block[],
  { folder, replaced, environment }: ShellOptions,
): Promise<ShellResult> {
  const text = blocks
    .filter(({ language }) => language === "sh")
    .map((one) => one.text)
    .join("");
  const end = "trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT";
  const script = `set -e\n${end}\n${replaceAll(text, replaced)}`;
  const env = { ...process.env, ...environment };
  const shell = spawn("bash", ["-c", script], {
    cwd: folder,
    env: { ...env, PATH: `${folder}:${env["PATH"]}` },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let output = "";
  for (const stream of [shell.stdout, shell.stderr]) {
    stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  }
  const code = await new Promise<number | null>((resolve) => shell.once("close", resolve));
  return { code, output, missing: missingIn(output, text) };
}

export function replaceAll(text: string, replaced: ReadonlyMap<string, string>): string {
  return [...replaced].reduce((whole, [from, to]) => whole.replaceAll(from, to), text);
}

function missingIn(output: string, text: string): string[] {
  const printed = output.split("\n");
  return [...text.matchAll(/^# (.*)$/gm)]
    .map(([, line = ""]) => line)
    .filter((line) => {
      const at = printed.indexOf(line);
      if (at >= 0) printed.splice(0, at + 1);
      return at < 0;
    });
}

// Finds or builds the release files of this machine's platform.

import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { root } from "../harness/folders.ts";
import { runCommand } from "../harness/run_command.ts";

export const PLATFORM = `${process.platform}-${process.arch}`;

/** Returns `folder`. */
export async function buildRelease(folder: string): Promise<string> {
  console.log(`building the release files for ${PLATFORM}`);
  const args = [join(root, "scripts/run.ts"), "release", "--fast", "--out", folder, PLATFORM];
  await runCommand(process.execPath, args);
  return folder;
}

/** The path of the file with this suffix, after verifying its checksum. */
export function releaseFile(folder: string, suffix: string): string {
  const lines = readFileSync(join(folder, "SHA256SUMS"), "utf8").split("\n");
  const [sum, name] = lines.find((line) => line.endsWith(suffix))?.split("  ") ?? [];
  assert.ok(name, `SHA256SUMS in ${folder} lists no *${suffix}`);
  assert.equal(hash("sha256", readFileSync(join(folder, name))), sum, `the checksum of ${name}`);
  return resolve(folder, name);
}

/** Prints the step's name and the string that it returns, if any. A failure sets the exit code. */
export async function step(name: string, run: () => Promise<unknown>): Promise<void> {
  try {
    const result = await run();
    console.log(`ok   ${name}${typeof result === "string" ? `: ${result}` : ""}`);
  } catch (error) {
    console.log(`FAIL ${name}: ${String(error).slice(0, 3000)}`);
    process.exitCode = 1;
  }
}

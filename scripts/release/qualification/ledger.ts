// The results of a release's qualification: one JSON object per line, which is never rewritten.

import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";

/** Relative to the repository. A change in this folder outdates no result. */
export const LEDGER_FOLDER = "test/qualification";

/**
 * A run has a `started` entry, and then `passed` or `failed` unless it was interrupted. The others
 * are decisions of the person who makes the release: see RELEASING.md.
 */
const EVENTS = ["started", "passed", "failed", "explained", "kept", "waived"] as const;

export interface Entry {
  readonly job: string;
  readonly event: (typeof EVENTS)[number];
  readonly commit: string;
  readonly seed?: number;
  readonly seconds?: number;
  /** The cause of a failure, or the justification of a decision. */
  readonly reason?: string;
}

export function readLedger(path: string): Entry[] {
  return textOf(path)
    .split("\n")
    .flatMap((line, index) => {
      if (line.trim() === "") return [];
      const entry = parseEntry(line.trim());
      if (entry !== undefined) return [entry];
      // Skipping the line could hide a failure.
      throw new Error(`Invalid entry in line ${index + 1} of ${path}: correct or delete the line`);
    });
}

export function record(path: string, entry: Entry): void {
  mkdirSync(dirname(path), { recursive: true });
  const separator = /[^\n]$/.test(textOf(path)) ? "\n" : "";
  const line = JSON.stringify({ time: new Date().toISOString(), ...entry });
  appendFileSync(path, `${separator}${line}\n`, { flush: true });
}

function textOf(path: string): string {
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}

function parseEntry(line: string): Entry | undefined {
  try {
    const entry: Entry = JSON.parse(line);
    const hasCommit = /^[0-9a-f]{7,64}$/.test(entry.commit);
    const isValid = typeof entry.job === "string" && EVENTS.includes(entry.event) && hasCommit;
    return isValid ? entry : undefined;
  } catch {
    return undefined;
  }
}

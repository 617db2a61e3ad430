// The releases whose data must open.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { root } from "../harness/folders.ts";

const RELEASING = readFileSync(`${root}RELEASING.md`, "utf8");

/** A release has a commit in the table of versions. */
export const RELEASES: readonly string[] = RELEASING.match(/(?<=^\| )[\d.]+(?= \| `)/gm) ?? [];
export const LATEST_RELEASE_COMMIT: string =
  RELEASING.match(/(?<=^\| [\d.]+ \| `)[^`]+/gm)?.at(-1) ?? "";
assert.ok(RELEASES.length > 0, "RELEASING.md lists no release");

/** Whether a release has tiered storage, backup, mirroring and `@odradek/streams`. */
export function hasExtensions(version: string): boolean {
  return !["0.1.0", "0.2.0", "0.3.0"].includes(version);
}

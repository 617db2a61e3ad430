// The folders that tests and tasks use.

import { mkdtemp, rm } from "node:fs/promises";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The root of this checkout. */
export const root: string = fileURLToPath(new URL("../..", import.meta.url));

/** Recorded data; see its README. */
export const FIXTURES: string = join(root, "test/fixtures");

/** Downloads that later runs reuse. It can be deleted between runs. */
export const CACHE: string = join(
  process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"),
  "odradek-tests",
);

export function temporaryFolder(name: string): Promise<string> {
  return mkdtemp(join(tmpdir(), `odradek-${name}-`));
}

export function removeFolder(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true });
}

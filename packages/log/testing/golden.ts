// The data directories that Apache Kafka wrote; see test/fixtures/README.md.

import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

const FOLDER = join(import.meta.dirname, "../../../test/fixtures/kafka/directories");

/** Unpacks a directory below `folder`, and returns its path. */
export function unpackGolden(name: "clean" | "unclean" | "torn", folder: string): string {
  const target = mkdtempSync(join(folder, name));
  execFileSync("tar", ["xzf", join(FOLDER, `${name}.tar.gz`), "-C", target]);
  return join(target, "1");
}

/** When the clean directory was packed, and what Kafka returned for it. */
export function goldenFacts(): { sinceMs: number; contents: Record<string, unknown> } {
  return JSON.parse(readFileSync(join(FOLDER, "clean.json"), "utf8"));
}

/** The kafka-dump-log commands for the clean directory, each followed by its output. */
export function goldenDumps(): string {
  return gunzipSync(readFileSync(join(FOLDER, "dumps.txt.gz"))).toString();
}

/** The paths of all files below a folder whose names have this suffix. */
export function goldenFiles(folder: string, suffix: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(suffix))
    .map((name) => join(folder, name));
}

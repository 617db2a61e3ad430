// Reads the list of test classes, and selects the methods of a run.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { unusable } from "../harness/command_line.ts";
import type { JvmPool } from "./jvm_pool.ts";

export interface TestClass {
  readonly area: string;
  /** The Kafka release whose jars contain the class. */
  readonly release: string;
  readonly className: string;
  /** Without the package, or the alias of a class whose name occurs twice. */
  readonly simpleName: string;
}

/** The methods that one request runs: a single one, unless the class shares a cluster. */
export interface Batch extends TestClass {
  readonly methods: readonly string[];
}

/** The rows of a tab-separated file in this folder. */
export function readRows(file: string): string[][] {
  const lines = readFileSync(join(import.meta.dirname, file), "utf8").split("\n");
  return lines.filter((line) => /^[^#]/.test(line)).map((line) => line.split("\t"));
}

export const CLASSES: readonly TestClass[] = readRows("classes.tsv").map(
  ([area = "", release = "", className = "", alias]) => {
    return { area, release, className, simpleName: alias ?? className.replace(/.*\./, "") };
  },
);

export function namesOf({ simpleName, methods }: Batch): string[] {
  return methods.map((method) => `${simpleName}#${method}`);
}

/** A pattern is an area or a class, optionally followed by `#method`; `*` is a wildcard. */
export function matches(pattern: string, testClass: TestClass, method?: string): boolean {
  const [owner = "", methods = "*"] = pattern.split("#");
  const isOwner = owner === testClass.area || matchesGlob(owner, testClass.simpleName);
  return isOwner && (method === undefined || matchesGlob(methods, method));
}

function matchesGlob(glob: string, name: string): boolean {
  return new RegExp(`^${glob.replace(/[^\w*]/g, "\\$&").replaceAll("*", ".*")}$`).test(name);
}

export async function planBatches(
  patterns: readonly string[],
  jvms: Pick<JvmPool, "list">,
): Promise<Batch[]> {
  const batches: Batch[] = [];
  const unused = new Set(patterns);
  for (const testClass of CLASSES.toSorted((a, b) => a.release.localeCompare(b.release))) {
    if (!patterns.some((pattern) => matches(pattern, testClass))) continue;
    const listed = await jvms.list(testClass.release, testClass.className);
    if (listed.methods.length === 0) throw new Error(`${testClass.className} has no tests`);
    const methods = listed.methods.filter((method) => {
      const matching = patterns.filter((pattern) => matches(pattern, testClass, method));
      for (const pattern of matching) unused.delete(pattern);
      return matching.length > 0;
    });
    if (listed.sharesCluster && methods.length > 0) batches.push({ ...testClass, methods });
    else batches.push(...methods.map((method) => ({ ...testClass, methods: [method] })));
  }
  if (unused.size === 0) return batches;
  throw unusable(`No test matches ${[...unused].join(", ")}: see test/kafka_suite/classes.tsv`);
}

/** Parses `I/N`, and returns a filter for every Nth item. */
export function shardFilter(flag: string): (item: unknown, index: number) => boolean {
  const [shard = 0, count = 0] = /^\d+\/\d+$/.test(flag) ? flag.split("/").map(Number) : [];
  if (shard >= 1 && shard <= count) return (_, index) => index % count === shard - 1;
  throw unusable(`Invalid --shard "${flag}": expected I/N with I from 1 to N, such as 2/8`);
}

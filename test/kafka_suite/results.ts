// The results of a run: an append-only file, so that a run can resume and no attempt is lost.

import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { unusable } from "../harness/command_line.ts";

/** Whether a controller shares its process with a broker. */
export type Layout = "combined" | "dedicated";

/**
 * `skipped`: the test needs Kafka's internals or a Java plugin. `excluded`: it
 * is disabled in Kafka or starts no node, so it is in no count.
 */
export type Outcome = "passed" | "wording" | "failed" | "skipped" | "excluded";

export interface TestResult {
  readonly method: string;
  /** The number of a parameterized test's invocation, or empty. */
  readonly variant: string;
  readonly outcome: Outcome;
  readonly detail: string;
  /** The layout of the nodes that ran; empty without Odradek nodes. */
  readonly controllers: Layout | "";
  readonly ms: number;
  /** The path of the log file, or empty. */
  readonly log: string;
}

/** One run of all variants of a method. */
export interface Attempt {
  /** `Class#method` */
  readonly name: string;
  /** The requested layout. A test that declares only dedicated controllers always has them. */
  readonly layout: Layout;
  readonly commit: string;
  readonly reusesProcesses: boolean;
  readonly omitsVariants: boolean;
  readonly hasDedicatedLayout: boolean;
  readonly tests: readonly TestResult[];
}

/** As in java/Facade.java. Such a test is judged with dedicated controllers instead. */
export function stopsOneRole({ detail }: TestResult): boolean {
  return detail === "stops one role of a combined node";
}

export class Results {
  readonly #path: string;
  readonly #attempts: Map<string, Attempt[]>;

  /** New attempts go to `path`. `shards` are the files of other parts of the same run. */
  constructor(path: string, ...shards: readonly string[]) {
    this.#path = path;
    const lines = [path, ...shards]
      .filter((file) => existsSync(file))
      .flatMap((file) => readFileSync(file, "utf8").split("\n").filter(Boolean));
    const attempts = lines.map((line): Attempt => JSON.parse(line));
    this.#attempts = Map.groupBy(attempts, ({ name }) => name);
  }

  get commits(): string[] {
    return [...new Set([...this.#attempts.values()].flat().map(({ commit }) => commit))];
  }

  /** Throws unless a build of this commit may continue the run. */
  checkCommit(commit: string): void {
    const others = this.commits.filter((one) => one !== commit || one === "unknown");
    if (others.length === 0) return;
    throw unusable(
      `${this.#path} has results of commit ${others.join(", ")}, but the checkout is at ` +
        `${commit}: check out the same commit, or choose another --dir`,
    );
  }

  add(attempt: Attempt): void {
    appendFileSync(this.#path, `${JSON.stringify(attempt)}\n`);
    this.#attempts.set(attempt.name, [...this.attemptsOf(attempt.name), attempt]);
  }

  /** Oldest first. */
  attemptsOf(name: string): readonly Attempt[] {
    return this.#attempts.get(name) ?? [];
  }

  latest(name: string, layout: Layout): Attempt | undefined {
    return this.attemptsOf(name).findLast((attempt) => attempt.layout === layout);
  }

  /** The latest result of each variant in each layout. */
  testsOf(name: string): readonly TestResult[] {
    const combined = this.latest(name, "combined")?.tests ?? [];
    const dedicated = this.latest(name, "dedicated")?.tests;
    return dedicated ? [...combined.filter((test) => !stopsOneRole(test)), ...dedicated] : combined;
  }
}

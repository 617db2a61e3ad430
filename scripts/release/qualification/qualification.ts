// The qualification of a repository's last commit: its runs, decisions and report.

import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { lock, unlock } from "../../launch/lock.mjs";
import { argumentsOf, type Job, newSeed } from "../../tasks/jobs.ts";
import { INTERRUPTED } from "../../tasks/process_group.ts";
import type { Requirement } from "../../tasks/task.ts";
import { Clone } from "./clone.ts";
import { type Entry, LEDGER_FOLDER, readLedger, record } from "./ledger.ts";
import { unmetNeeds } from "./requirements.ts";
import { DECISIONS, isComplete, STATES, type State, type Status, statusOf } from "./status.ts";

export interface QualificationOptions {
  readonly repository: string;
  readonly version: string;
  readonly logFolder: string;
  readonly print: (line: string) => void;
}

export interface Selection {
  /** Jobs in these states run. */
  readonly states: readonly State[];
  /** No job starts after this value of `performance.now()`. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

const TESTED_FILES = ["--", ".", `:!${LEDGER_FOLDER}`];

/** Jobs with these needs share fixed ports, images and volumes. */
const EXCLUSIVE_NEEDS: readonly Requirement[] = ["Docker", "Kubernetes", "root"];

function fileNameOf({ name }: Job): string {
  return name.replaceAll(/[^\w.]+/g, "-");
}

function lockOf(job: Job): string {
  const isExclusive = job.needs.some((need) => EXCLUSIVE_NEEDS.includes(need));
  return isExclusive ? "lock" : `${fileNameOf(job)}.lock`;
}

export class Qualification {
  readonly #options: QualificationOptions;
  readonly #ledger: string;
  readonly #commit: string;
  readonly #currentCommits = new Map<string, boolean>();

  constructor(options: QualificationOptions) {
    const { repository: cwd, version } = options;
    const git = (...args: string[]): string =>
      execFileSync("git", args, { cwd, encoding: "utf8" }).trimEnd();
    // The list of jobs comes from the work tree, and their code from the commit.
    const changes = git("status", "--porcelain", ...TESTED_FILES);
    if (changes !== "") throw new Error(`Results belong to a commit: first commit\n${changes}`);
    this.#options = options;
    this.#ledger = join(cwd, LEDGER_FOLDER, `${version.replace(/-dev$/, "")}.jsonl`);
    this.#commit = git("rev-parse", "HEAD");
  }

  status({ name }: Job): Status {
    const entries = readLedger(this.#ledger).filter(({ job }) => job === name);
    return statusOf(entries, (commit) => this.#isCurrent(commit));
  }

  /** Jobs with an open failure that `jobs` lacks. Editing a job must not hide its failure. */
  removedJobs(jobs: readonly Job[]): Job[] {
    const failed = readLedger(this.#ledger).filter(({ event }) => event === "failed");
    return [...new Set(failed.map(({ job }) => job))]
      .filter((name) => !jobs.some((job) => job.name === name))
      .map((name): Job => ({ name, needs: [] }))
      .filter((job) => ["failed", "retried", "waived"].includes(this.status(job).state));
  }

  async run(jobs: readonly Job[], { states, deadlineMs, signal }: Selection): Promise<void> {
    const { repository, logFolder, print } = this.#options;
    mkdirSync(logFolder, { recursive: true });
    using cleanup = new DisposableStack();
    // The fixed order prevents a deadlock.
    for (const name of [...new Set(jobs.map(lockOf))].sort()) {
      const path = join(logFolder, name);
      if (!(await lock(path, () => signal.aborted, "running a job"))) return;
      cleanup.defer(() => unlock(path));
    }
    const due: Job[] = [];
    for (const job of jobs) {
      const isSelected = states.includes(this.status(job).state);
      if (isSelected && (await unmetNeeds(job)).length === 0) due.push(job);
    }
    if (due.length === 0) return;
    print(`Installing a clone of ${this.#commit.slice(0, 8)}`);
    await using clone = await Clone.create(repository, this.#commit, signal);
    for (const [index, job] of due.entries()) {
      if (signal.aborted || performance.now() > deadlineMs) return;
      const seed = this.status(job).seed ?? newSeed();
      const seeded = job.name.includes("{seed}") ? { seed } : {};
      const dir = join(logFolder, this.#commit.slice(0, 8), fileNameOf(job));
      mkdirSync(dir, { recursive: true });
      const logPath = join(dir, "output.log");
      const args = argumentsOf(job, seed, dir);
      print(`[${index + 1}/${due.length}] ${job.name.replace("{seed}", `${seed}`)}\n  ${logPath}`);
      this.#record(job, { event: "started", ...seeded });
      const startMs = performance.now();
      const reason = await clone.run(job, { args, logPath, signal });
      if (reason === INTERRUPTED) return;
      const seconds = Math.round((performance.now() - startMs) / 1000);
      const event = reason === undefined ? "passed" : "failed";
      this.#record(job, { event, ...seeded, seconds, ...(reason && { reason }) });
      print(`  ${event} after ${seconds} s`);
    }
  }

  /** Applies to those of the jobs whose state allows the decision. */
  decide(jobs: readonly Job[], decision: keyof typeof DECISIONS, reason: string): void {
    const { event, from } = DECISIONS[decision];
    if (reason.trim() === "") throw new Error(`--${decision} needs a reason`);
    const eligible = jobs.filter((job) => from.some((state) => state === this.status(job).state));
    if (eligible.length === 0) {
      throw new Error(`--${decision} does not apply: no selected job is ${from.join(" or ")}`);
    }
    for (const job of eligible) this.#record(job, { event, reason });
  }

  /** Returns whether all of the jobs are complete. */
  async report(jobs: readonly Job[]): Promise<boolean> {
    const { version, print } = this.#options;
    const rows = jobs.map((job) => ({ job, ...this.status(job) }));
    const counts: string[] = [];
    for (const state of STATES) {
      const group = rows.filter((row) => row.state === state);
      if (group.length > 0) counts.push(`${group.length} ${state}`);
      for (const { job, notes } of group) {
        const unmet = state === "passed" ? [] : await unmetNeeds(job);
        const needs = unmet.length === 0 ? [] : [`cannot run here: needs ${unmet.join(", ")}`];
        print([`${state.padEnd(10)}${job.name}`, ...notes, ...needs].join(`\n${" ".repeat(12)}`));
      }
    }
    print(`${version} at ${this.#commit.slice(0, 8)}: ${counts.join(", ")}`);
    return rows.every(isComplete);
  }

  #record({ name }: Job, entry: Omit<Entry, "job" | "commit">): void {
    record(this.#ledger, { job: name, commit: this.#commit, ...entry });
  }

  /** A commit that the repository lacks is not current. */
  #isCurrent(commit: string): boolean {
    const args = ["diff", "--quiet", commit, this.#commit, ...TESTED_FILES];
    const isCurrent =
      this.#currentCommits.get(commit) ??
      spawnSync("git", args, { cwd: this.#options.repository }).status === 0;
    this.#currentCommits.set(commit, isCurrent);
    return isCurrent;
  }
}

// What the deployment, workloads, faults and checks of one run share: its files, history,
// measurements and verdicts.

import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Random, seededRandom } from "@odradek/base";
import { Verdicts } from "../harness/verdicts.ts";
import { HistoryRecorder } from "../history/recorder.ts";
import type { CommonOptions } from "./flags.ts";
import type { Nodes } from "./site.ts";
import { Stalls } from "./stalls.ts";
import { Timeline } from "./timeline.ts";

export interface RunSettings {
  readonly name: string;
  readonly options: CommonOptions;
  /** The folder for the history and the logs. */
  readonly report: string;
  /** Whether the progress log goes only to its file. */
  readonly isQuiet: boolean;
}

export class RunState {
  readonly name: string;
  readonly options: CommonOptions;
  /** For any files. It is kept after a failure. */
  readonly folder: string;
  readonly cleanup = new AsyncDisposableStack();
  /** Any failed verdict fails the run. */
  readonly verdicts = new Verdicts((line) => this.log(line));
  readonly history: HistoryRecorder;
  readonly random: Random;
  /** The latencies of numbered records, and the errors of all clients. */
  readonly timeline = new Timeline();
  readonly stalls = new Stalls(() => this.elapsedMs);
  /** The counts of the clients' warnings, by code. */
  readonly warnings = new Map<string, number>();
  readonly totals = {
    bytes: 0,
    records: 0,
    transactions: 0,
    aborts: 0,
    topics: 0,
    connections: 0,
    faults: 0,
    deletedByRetention: 0,
    removedByCompaction: 0,
  };
  /** The clusters passed to `watch`. */
  readonly clusters: Nodes[] = [];
  /** JSON for the scenario's presenter. */
  details: unknown;
  readonly #settings: RunSettings;
  protected startedMs = performance.now();

  constructor(settings: RunSettings) {
    const { name, options, report } = settings;
    this.#settings = settings;
    this.name = name;
    this.options = options;
    this.folder = join(report, `${name}-files`);
    mkdirSync(this.folder, { recursive: true });
    for (const log of ["run.log", "clients.log"]) writeFileSync(this.file(log), "");
    this.history = new HistoryRecorder(options.history || this.file("history.jsonl"));
    this.random = seededRandom(options.seed);
  }

  /** The time since the deployment became ready. */
  get elapsedMs(): number {
    return performance.now() - this.startedMs;
  }

  /** Saves the nodes' logs before they are torn down, and fails the run if one exits by itself. */
  watch(nodes: Nodes): void {
    const prefix = this.clusters.push(nodes) === 1 ? "" : `cluster${this.clusters.length}-`;
    this.cleanup.defer(async () => {
      for (const id of nodes.ids) {
        writeFileSync(this.file(`${prefix}${id}.log`), await nodes.logOf(id));
      }
    });
  }

  /** Fails the run, which continues. */
  fail(problem: string): void {
    this.verdicts.add("problem", false, problem);
  }

  log(line: string): void {
    const timed = `${clockText(this.elapsedMs)}  ${line}`;
    this.append("run.log", timed);
    if (!this.#settings.isQuiet) console.log(timed);
  }

  warn(warning: Error & { readonly code?: string }): void {
    const code = warning.code ?? warning.message;
    this.warnings.set(code, (this.warnings.get(code) ?? 0) + 1);
    this.append("clients.log", `${new Date().toISOString()} ${warning}`);
  }

  /** The path of one of this run's files in the report. */
  file(name: string): string {
    return join(this.#settings.report, `${this.name}-${name}`);
  }

  append(name: string, line: string): void {
    appendFileSync(this.file(name), `${line}\n`);
  }
}

export function clockText(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  return [Math.floor(seconds / 60), seconds % 60].map((n) => `${n}`.padStart(2, "0")).join(":");
}

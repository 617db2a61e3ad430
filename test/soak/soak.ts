// The state that all parts of one soak share.

import { type Random, seededRandom } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { setTimeout as sleep } from "node:timers/promises";
import { Timeline } from "../chaos/timeline.ts";
import type { ClusterLayout } from "../harness/layout.ts";
import type { HistoryRecorder } from "../history/recorder.ts";
import type { RunLedger } from "./ledger.ts";
import { Stalls } from "./stalls.ts";

export interface SoakSettings {
  readonly durationMs: number;
  /** The target for acknowledged keys and values, before compression. */
  readonly bytesPerSecond: number;
  readonly faultIntervalMs: number;
  readonly seed: number;
  readonly isSecure?: boolean;
  /** Enables ACLs, tiering, backups and a mirror. Tiered segments roll once per cycle. */
  readonly featureCycleMs?: number | undefined;
}

/** Rejects unless the cluster has what was acknowledged before. Returns the records compared. */
export type Checkpoint = (cluster: Cluster) => Promise<number>;

export class Soak {
  readonly settings: SoakSettings;
  readonly addresses: string;
  /** The SASL_SSL listeners, if the cluster has them. */
  readonly tlsAddresses: string | undefined;
  readonly history: HistoryRecorder;
  readonly random: Random;
  /** Collects client errors, which are expected during faults. */
  readonly timeline = new Timeline();
  readonly stalls = new Stalls(() => this.elapsedMs);
  /** Each one fails the soak. */
  readonly problems: string[] = [];
  readonly totals = {
    bytes: 0,
    records: 0,
    transactions: 0,
    aborts: 0,
    topics: 0,
    connections: 0,
    faults: 0,
  };
  /** Each load registers a function that takes a checkpoint of its data. */
  readonly checkpointers: (() => Checkpoint | Promise<Checkpoint>)[] = [];
  readonly ledgers: RunLedger[] = [];
  readonly #startedMs = performance.now();
  readonly #stopping = new AbortController();

  constructor(settings: SoakSettings, nodes: ClusterLayout, history: HistoryRecorder) {
    this.settings = settings;
    this.addresses = nodes.addresses;
    const secured = nodes.ids.map((id) => nodes.addressOf(id, "SASL_SSL"));
    this.tlsAddresses = settings.isSecure ? secured.join() : undefined;
    this.history = history;
    this.random = seededRandom(settings.seed);
  }

  get elapsedMs(): number {
    return performance.now() - this.#startedMs;
  }

  get hasAllFeatures(): boolean {
    return this.settings.featureCycleMs !== undefined;
  }

  /** Stretches the intervals of the busiest loads, so that six nodes fit on one core. */
  get slowdown(): number {
    return this.hasAllFeatures ? 6 : 1;
  }

  get isRunning(): boolean {
    return this.elapsedMs < this.settings.durationMs && !this.#stopping.signal.aborted;
  }

  /** Ends the loads before `durationMs` has passed. */
  stop(): void {
    this.#stopping.abort();
  }

  /** Covers the data of all loads. */
  async checkpoint(): Promise<Checkpoint> {
    const checkpoints = await Promise.all(this.checkpointers.map((take) => take()));
    return async (cluster) => {
      let records = 0;
      for (const verify of checkpoints) records += await verify(cluster);
      return records;
    };
  }

  log(line: string): void {
    console.log(`${clockText(this.elapsedMs)}  ${line}`);
  }

  fail(problem: string): void {
    this.problems.push(problem);
    this.log(`PROBLEM: ${problem}`);
  }

  /** Runs a step at most once per interval until the time is up. Errors are only counted. */
  async repeat(name: string, intervalMs: number, step: () => Promise<void>): Promise<void> {
    await sleep(this.random.below(intervalMs));
    while (this.isRunning) {
      const nextMs = Math.min(this.elapsedMs + intervalMs, this.settings.durationMs);
      await step().catch((error: Error) => this.timeline.failed(name, error));
      const { signal } = this.#stopping;
      await sleep(Math.max(0, nextMs - this.elapsedMs), undefined, { signal }).catch(
        () => undefined,
      );
    }
  }
}

export function clockText(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  return [Math.floor(seconds / 60), seconds % 60].map((n) => `${n}`.padStart(2, "0")).join(":");
}

// A workload is a set of clients that run during the faults, and record what they see in the
// run's history.

import { setTimeout as sleep } from "node:timers/promises";
import type { Cluster, NewTopic } from "@odradek/client";
import type { RunState } from "../run_state.ts";
import { connectTo, type Site } from "../site.ts";

export interface Workload {
  /** Unique within a run. */
  readonly name: string;
  /** The run creates them, unless they exist. */
  readonly topics: readonly NewTopic[];
  start(load: Load): ActiveWorkload | Promise<ActiveWorkload>;
}

export interface ActiveWorkload {
  /** Resolves after `load.signal` has aborted, when no write is in flight and all are read. */
  readonly finished: Promise<unknown>;
  /** A count that grows while the workload works, such as that of acknowledged records. */
  progress?(): number;
  checkpoint?(): Checkpoint | Promise<Checkpoint>;
}

/**
 * Reads from a cluster what was acknowledged when the checkpoint was taken. The cluster can be a
 * mirror or a restored backup. The reads enter the history under the name `reader`; a difference
 * that a history cannot express is thrown. Returns the number of records read.
 */
export type Checkpoint = (cluster: Cluster, reader: string) => Promise<number>;

/** The context of one started workload. */
export class Load {
  readonly run: RunState;
  /** The run's site when the workload started. */
  readonly site: Site;
  /** Aborts when the workload must stop writing. */
  readonly signal: AbortSignal;

  constructor(run: RunState, site: Site, signal: AbortSignal) {
    this.run = run;
    this.site = site;
    this.signal = signal;
  }

  connect(): Cluster {
    return connectTo(this.site.application);
  }

  /** Resolves when `signal` aborts, or after `ms`. */
  async wait(ms = 2 ** 31 - 1): Promise<void> {
    await sleep(Math.max(0, ms), undefined, { signal: this.signal }).catch(() => undefined);
  }

  /** Runs a step at most once per interval until `signal` aborts. Errors are only counted. */
  async repeat(name: string, intervalMs: number, step: () => Promise<void>): Promise<void> {
    const { random, timeline } = this.run;
    await this.wait(random.below(intervalMs));
    while (!this.signal.aborted) {
      const nextMs = performance.now() + intervalMs;
      await step().catch((error: Error) => timeline.failed(name, error));
      await this.wait(nextMs - performance.now());
    }
  }
}

/** False if retention or compaction may remove a record during a run. */
export function keepsAllRecords({ configs = {} }: NewTopic): boolean {
  const isLimited = (key: string): boolean => Number(configs[key] ?? -1) >= 0;
  const isCompacted = `${configs["cleanup.policy"]}`.includes("compact");
  return !isCompacted && !isLimited("retention.bytes") && !isLimited("retention.ms");
}

export function withConfigs(topic: NewTopic, configs: Record<string, string>): NewTopic {
  return { ...topic, configs: { ...topic.configs, ...configs } };
}

/** Three replicas, of which two must have each acknowledged record. */
export function replicated(topic: NewTopic): NewTopic {
  return withConfigs({ ...topic, replicationFactor: 3 }, { "min.insync.replicas": "2" });
}

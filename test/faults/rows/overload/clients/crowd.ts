// A crowd is many clients of one kind, which run on a thread of their own and count together.

import { setTimeout as sleep } from "node:timers/promises";
import { reason, type Uuid } from "@odradek/base";
import type { LoadAddress } from "../../../../measure/bench/raw_connection.ts";

/** A node, and the partitions that the clients use there. */
export interface Target {
  readonly address: LoadAddress;
  readonly partitions: readonly number[];
}

export interface CrowdOptions {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly targets: readonly Target[];
  /** For each target. */
  readonly connections: number;
}

export interface CrowdReport {
  /** Responses that acknowledged or returned records. */
  readonly responses: number;
  readonly bytes: number;
  /** The number of acknowledged records. */
  readonly records: number;
  readonly longestMs: number;
  /** The counts of closed connections, timeouts and rejected writes, by message. */
  readonly failures: ReadonlyMap<string, number>;
}

/** Keeps the connection attempts below the nodes' listen backlog. */
const STAGGER_MS = 10;
const BACKOFF_MS = 200;

export class Crowd {
  readonly report = {
    responses: 0,
    bytes: 0,
    records: 0,
    longestMs: 0,
    failures: new Map<string, number>(),
  };
  isStopping = false;

  /** Runs a session for each connection until the crowd stops. One that fails starts again. */
  async run(
    { targets, connections }: CrowdOptions,
    session: (target: Target, index: number) => Promise<unknown>,
  ): Promise<void> {
    const { failures } = this.report;
    const client = async (target: Target, index: number): Promise<void> => {
      await sleep(index * STAGGER_MS);
      while (!this.isStopping) {
        try {
          await session(target, index);
        } catch (error) {
          const failure = `port ${target.address.port}: ${reason(error)}`;
          failures.set(failure, (failures.get(failure) ?? 0) + 1);
          await sleep(BACKOFF_MS);
        }
      }
    };
    await Promise.all(
      targets.flatMap((target) => Array.from({ length: connections }, (_, i) => client(target, i))),
    );
  }

  /** Ends early if the crowd stops. */
  async pause(ms: number): Promise<void> {
    for (let left = ms; left > 0 && !this.isStopping; left -= BACKOFF_MS) {
      await sleep(Math.min(left, BACKOFF_MS));
    }
  }

  served(sinceMs: number, bytes: number, records = 0): void {
    const { report } = this;
    report.responses++;
    report.bytes += bytes;
    report.records += records;
    report.longestMs = Math.max(report.longestMs, performance.now() - sinceMs);
  }
}

export function cyclic<T>(items: readonly T[], index: number): T {
  return items[index % items.length] as T;
}

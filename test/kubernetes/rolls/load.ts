// Clients that work while something happens to the cluster, and what is wrong with what they were
// told. All steps write to one topic: a consumer that reads it again at the end of a step also sees
// whether the records of those before are still there.

import { type Admin, type Cluster, Consumer } from "@odradek/client";
import { untilInSync, untilRead } from "../../chaos/settled.ts";
import { Timeline } from "../../chaos/timeline.ts";
import { Workload } from "../../chaos/workload.ts";
import { pause } from "../../harness/wait.ts";
import { checkFiles } from "../../history/files.ts";
import { HistoryRecorder } from "../../history/recorder.ts";
import { readAll } from "../../history/read_back.ts";

export const TOPIC = { name: "rolls", partitions: 30, replicationFactor: 3 } as const;
const TARGET = { topic: TOPIC.name, partitions: TOPIC.partitions, group: "rolls" } as const;
/** A thousand records a second. */
const LOAD = { producers: 2, members: 2, recordsPerSecond: 500 } as const;
/** Before and after what happens. */
const QUIET_MS = 5000;
/** All nodes are ready: no replica should be missing. */
const IN_SYNC_MS_MAX = 1000;

export interface Felt {
  readonly tookMs: number;
  readonly acknowledged: number;
  /** The longest acknowledgement latency, before and since the first disruption. */
  readonly longestWaitMs: { readonly before: number; readonly since: number };
  /** Empty: all is well. */
  readonly problems: readonly string[];
}

export interface LoadOptions {
  readonly cluster: Cluster;
  readonly admin: Admin;
  readonly addresses: string;
  /** The folder of the histories. */
  readonly folder: string;
}

export class Load {
  readonly #options: LoadOptions;
  readonly #histories: string[] = [];

  constructor(options: LoadOptions) {
    this.#options = options;
  }

  async during(act: () => Promise<void>): Promise<Felt> {
    const { cluster, admin, addresses, folder } = this.#options;
    const number = this.#histories.length;
    const path = `${folder}/${number}.jsonl`;
    this.#histories.push(path);
    await using history = new HistoryRecorder(path);
    const timeline = new Timeline();
    const name = `${number}-`;
    const workload = new Workload({ ...TARGET, ...LOAD, name, addresses, history, timeline });
    workload.start();
    await pause(QUIET_MS);
    const from = Date.now();
    await act();
    const tookMs = Date.now() - from;
    const { name: topic, replicationFactor: replicas } = TOPIC;
    const missing = await untilInSync(admin, { topic, replicas, msMax: IN_SYNC_MS_MAX });
    await pause(QUIET_MS);
    await workload.stopWriting();
    await untilRead(admin, workload, TARGET);
    await workload.stopReading();
    await readAll({ consumer: new Consumer(cluster), admin, history }, TARGET);
    await history.close();
    const { examples } = await checkFiles(this.#histories);
    const failures = [...timeline.errors].filter(([what]) => what.startsWith("send: "));
    return {
      tookMs,
      acknowledged: timeline.acknowledgedCount,
      longestWaitMs: {
        before: timeline.waitMs(1, { from: 0, until: from }),
        since: timeline.waitMs(1, { from, until: Date.now() }),
      },
      problems: [
        ...failures.map(([what, count]) => `${count} writes failed: ${what}`),
        ...missing.map((what) => `all nodes were ready, and not all replicas in sync: ${what}`),
        ...examples.map(({ kind, text }) => `${kind}: ${text}`),
      ],
    };
  }
}

export function summaryOf(
  name: string,
  { tookMs, acknowledged, longestWaitMs: { before, since } }: Felt,
  problems: readonly string[],
): string {
  const waits = `longest wait ${since} ms, before it ${before} ms`;
  const verdict = problems.length === 0 ? "good" : "BAD";
  return `${name}: ${(tookMs / 1000).toFixed(0)} s, ${acknowledged} written, ${waits}: ${verdict}`;
}

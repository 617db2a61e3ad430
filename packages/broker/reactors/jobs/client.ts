// The Jobs port of a thread whose jobs run on the node's workers (`jobs.ts`).

import { type Job, type Jobs, onAbort, systemClock } from "@odradek/base";
import { directoryIndexOf, type WatchedDirectory } from "@odradek/log/watch/directory_operations";
import { directoryOfJob } from "@odradek/log/watch/disk_watch";
import { BriefJobs, thrownBy } from "../brief_jobs.ts";
import { JobState } from "./state.ts";
import type { JobOutcome, Order } from "../job_worker.ts";

/** Jobs of one directory, which one worker runs sequentially. */
export interface JobBatch {
  readonly lane: "recovery" | "long" | "paced";
  readonly orders: readonly Order[];
}

export type RunJobBatch = (batch: JobBatch) => Promise<readonly JobOutcome[]>;

export function jobClient(directories: readonly WatchedDirectory[], runBatch: RunJobBatch): Jobs {
  const batching = (): BriefJobs =>
    new BriefJobs({
      runAll: (orders) => runBatch({ lane: "recovery", orders }),
      afterTurn: systemClock.soon,
    });
  const [brief, briefElsewhere] = [directories.map(batching), batching()];
  return {
    async run<Arguments, Result>(
      { module, name, isBrief, isLong, isPaced }: Job<Arguments, Result>,
      arguments_: Arguments,
      signal?: AbortSignal,
    ): Promise<Result> {
      const index = directoryIndexOf(directories, directoryOfJob(arguments_));
      const send = async (state?: SharedArrayBuffer): Promise<unknown> => {
        const order: Order = { module, name, arguments_, watched: directories[index], state };
        if (isBrief) return await (brief[index] ?? briefElsewhere).run(order);
        const lane = isPaced ? "paced" : isLong ? "long" : "recovery";
        const [outcome] = (await runBatch({ lane, orders: [order] })) as [JobOutcome];
        if ("error" in outcome) throw thrownBy(outcome);
        return outcome.result;
      };
      return (await (signal === undefined ? send() : sendCancellable(send, signal))) as Result;
    },
  };
}

async function sendCancellable(
  send: (state: SharedArrayBuffer) => Promise<unknown>,
  signal: AbortSignal,
): Promise<unknown> {
  signal.throwIfAborted();
  const state = new JobState();
  const dequeued = Promise.withResolvers<void>();
  const unsubscribe = onAbort(signal, () => {
    if (state.end()) dequeued.resolve();
  });
  try {
    return await Promise.race([send(state.memory), dequeued.promise]);
  } finally {
    unsubscribe();
    signal.throwIfAborted();
  }
}

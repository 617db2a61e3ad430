// Jobs on the thread that asks for them, over the files of its choice: for nodes on one thread,
// simulations and tests.

import { type Clock, onAbort, systemClock } from "./clock.ts";
import type { Files } from "./files.ts";
import { runCancellable } from "./job_scope.ts";
import type { Jobs } from "./jobs.ts";

export function inlineJobs(files: Files, clock: Clock = systemClock): Jobs {
  return {
    async run(job, arguments_, signal) {
      if (signal === undefined) return await job.run(arguments_, files, clock);
      signal.throwIfAborted();
      const { promise: requested, resolve } = Promise.withResolvers<void>();
      const unsubscribe = onAbort(signal, resolve);
      const cancellation = { isRequested: () => signal.aborted, requested };
      try {
        const ports = { files, clock };
        return await runCancellable((...own) => job.run(arguments_, ...own), ports, cancellation);
      } finally {
        unsubscribe();
        signal.throwIfAborted();
      }
    },
  };
}

// Bugs of the client's queue that the simulation of jobs must detect.

import type { PlantedBug } from "../planted/planted_bug.ts";

const QUEUE = "packages/client/queue";

export const JOB_BUGS: readonly PlantedBug[] = [
  {
    name: "failures_forgotten",
    seed: 4,
    file: `${QUEUE}/jobs/job.ts`,
    text: "value: String(failures) }",
    instead: "value: String(Math.min(failures, 1)) }",
    caughtBy: ["jobs", "liveness"],
  },
  {
    name: "backoff_not_doubled",
    seed: 4,
    file: `${QUEUE}/worker/retry_policy.ts`,
    text: "firstMs * 2 **",
    instead: "firstMs * 1 **",
    caughtBy: ["jobs"],
  },
  {
    name: "waiting_jobs_committed",
    seed: 4,
    file: `${QUEUE}/jobs/scheduler.ts`,
    text: "await this.#commit(partition, next, signal);",
    instead: "await this.#commit(partition, next + 1, signal);",
    caughtBy: ["jobs", "liveness"],
  },
];

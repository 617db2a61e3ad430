// The job queue of `test/queues/`, with retries and delays. Its workers are processes,
// whose attempts are judged when the workload stops.

import { Jobs } from "../../queues/jobs.ts";
import { judge } from "../../queues/judge.ts";
import { Workers } from "../../queues/workers.ts";
import { connectTo } from "../site.ts";
import type { ActiveWorkload, Load, Workload } from "./workload.ts";

const WORKERS = 2;
const JOBS_PER_SECOND = 10;

export class JobQueue implements Workload {
  readonly name = "queue";
  readonly topics = [];

  async start(load: Load): Promise<ActiveWorkload> {
    const { cleanup, verdicts } = load.run;
    const { addresses } = load.site.operator;
    const jobs = new Jobs(cleanup.use(connectTo({ addresses })));
    await jobs.createTopic();
    const workers = new Workers(WORKERS, addresses);
    cleanup.defer(() => workers.stop());
    const feed = async (): Promise<void> => {
      while (!load.signal.aborted) {
        await Promise.all([jobs.produce(jobs.written + JOBS_PER_SECOND), load.wait(1000)]);
      }
      const history = await jobs.finish(workers.events, true);
      await workers.stop();
      const problems = [...workers.failures, ...judge(history)];
      verdicts.none(`the queue processes ${jobs.written} jobs`, problems);
    };
    return { finished: feed(), progress: () => workers.events.length };
  }
}

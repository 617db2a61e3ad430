// The share group of `test/queues/`, with dead letters. Its workers are processes that write their
// own histories, which are judged together when the workload stops.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { Jobs, TEST } from "../../queues/jobs.ts";
import { judge } from "../../queues/judge.ts";
import { Workers } from "../../queues/workers.ts";
import { HistoryFile, JOBS, now } from "../../queues/workload.ts";
import { connectTo } from "../site.ts";
import type { ActiveWorkload, Load, Workload } from "./workload.ts";

const WORKERS = 2;
const JOBS_PER_SECOND = 10;

export class JobQueue implements Workload {
  readonly name = "queue";
  readonly topics = [];
  #history: HistoryFile | undefined;

  async start(load: Load): Promise<ActiveWorkload> {
    const { cleanup, verdicts } = load.run;
    const { addresses } = load.site.operator;
    const folder = join(load.run.folder, "queue");
    await mkdir(folder);
    const history = cleanup.use(new HistoryFile(join(folder, "test.jsonl")));
    this.#history = history;
    const jobs = new Jobs({ kafka: cleanup.use(connectTo({ addresses })), history });
    await jobs.prepare();
    const workers = new Workers({ count: WORKERS, addresses, folder, history });
    cleanup.defer(() => workers.stop());
    const feed = async (): Promise<void> => {
      while (!load.signal.aborted) {
        await Promise.all([jobs.produce(jobs.written + JOBS_PER_SECOND), load.wait(1000)]);
      }
      await jobs.untilDone();
      await jobs.readDeadLetters();
      await workers.stop();
      const problems = [...workers.failures, ...(await judge(folder, jobs.written))];
      verdicts.none(`the share group processes ${jobs.written} records`, problems);
    };
    return { finished: feed(), progress: () => workers.completed };
  }

  /** Runs an action that moves partition leaders, which releases the group's locks. */
  async movingLeaders(action: () => Promise<unknown>): Promise<void> {
    const since = now();
    await action();
    this.#history?.add({ ...TEST, op: "unlock", since, topic: JOBS.name });
  }
}

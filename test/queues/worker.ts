// The worker that `kills.ts` kills. Its argument is the bootstrap servers. It prints the start and
// the end of each attempt as a line of JSON, before the queue learns of it.

import { writeSync } from "node:fs";
import { connect } from "@odradek/client";
import { RETRY } from "./judge.ts";
import { GROUP, handlerOf, JOBS } from "./workload.ts";

const CONCURRENCY = 20;

function print(line: string): void {
  for (;;) {
    try {
      return void writeSync(1, `${line}\n`);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EAGAIN") throw error;
    }
  }
}

const kafka = connect(process.argv[2] ?? "", { onWarning: () => undefined });
const queue = kafka.queue(GROUP);
process.once("SIGTERM", () => void queue.close());
const handler = handlerOf(kafka.clock, (event) => print(JSON.stringify(event)));
await queue.run(JOBS, handler, { concurrency: CONCURRENCY, retry: RETRY });
await kafka.close();

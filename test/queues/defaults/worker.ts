// A worker with default options. Arguments: the bootstrap servers, the concurrency, and a file that
// exists during the outage of its dependency. For each delivery it prints the job's number, the
// result, and the bytes that it has fetched since the previous line.

import { existsSync, writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, json, topic } from "@odradek/client";

const [addresses = "", concurrency = "1", outageFile = ""] = process.argv.slice(2);
const kafka = connect(addresses);
const jobs = topic("jobs", { value: json<{ id: number; poison?: "throw" | "crash" }>() });
let reportedBytes = fetchedBytes();

function fetchedBytes(): number {
  const metric = kafka.metrics().find(({ name }) => name === "odradek_client_fetched_bytes_total");
  return metric?.values[0]?.value ?? 0;
}

await kafka.queue("workers").run(
  jobs,
  async ({ value }) => {
    // A worker completes at most 1,000 jobs a second, so that the kills happen during the run.
    await sleep(Number(concurrency));
    const result = value?.poison ?? (existsSync(outageFile) ? "throw" : "done");
    const bytes = fetchedBytes();
    writeSync(1, `${value?.id} ${result} ${bytes - reportedBytes}\n`);
    reportedBytes = bytes;
    if (result === "crash") process.exit(0);
    if (result === "throw") throw new Error("The handler failed on purpose");
  },
  concurrency === "1" ? {} : { concurrency: Number(concurrency) },
);

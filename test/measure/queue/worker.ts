// The worker of the queue's benchmarks. Arguments: "odradek" or "bullmq", and the server's port.
// Its handlers do nothing, but wait until a message allows a number of them to finish.

import { connect } from "@odradek/client";
import { LOOPBACK } from "../../harness/ports.ts";
import { loadBullMq } from "./bullmq.ts";
import { CONCURRENCY, type Mail, MAILS, nowMs, QUEUE } from "./worker_process.ts";

const [kind, port] = process.argv.slice(2);
const latencies: number[] = [];
let allowed = 0;
let gate = Promise.withResolvers<void>();

async function handle(mail: Mail | null): Promise<void> {
  if (mail?.dueMs !== undefined) latencies.push(nowMs() - mail.dueMs);
  while (allowed === 0) await gate.promise;
  if (--allowed > 0) return;
  gate = Promise.withResolvers();
  process.send?.(latencies.splice(0));
}

process.on("message", (count: number) => {
  allowed = count;
  gate.resolve();
});
process.on("disconnect", () => process.exit(0));

if (kind === "bullmq") {
  const options = { connection: { host: LOOPBACK, port: Number(port) }, concurrency: CONCURRENCY };
  new (loadBullMq().Worker)(QUEUE, ({ data }) => handle(data), options);
} else {
  const kafka = connect(`${LOOPBACK}:${port}`);
  process.once("SIGTERM", () => void kafka.close({ timeoutMs: 3000 }).then(() => process.exit(0)));
  await kafka.queue(QUEUE).run(MAILS, ({ value }) => handle(value), { concurrency: CONCURRENCY });
}

// The worker that `kills.ts` kills. Arguments: the bootstrap servers, and the history's folder. It
// prints its name, and then the number of records that it has completed since the previous line.

import { tracingChannel } from "node:diagnostics_channel";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, Rejected, type RequestEvent } from "@odradek/client";
import type { QueueTask } from "../../packages/client/queue/worker/queue_task.ts";
import { GROUP, HistoryFile, JOBS, kindOf, LOCK_MS, now } from "./workload.ts";

const CONCURRENCY = 20;
const REPORT_MS = 100;

const [addresses = "", folder = ""] = process.argv.slice(2);
const name = `worker-${process.pid}`;
const history = new HistoryFile(join(folder, `${name}.jsonl`));
const common = { process: name, group: GROUP, topic: JOBS.name };
let completed = 0;

const sentAt = new WeakMap<object, number>();
const requests = tracingChannel("odradek.client.request");
requests.start.subscribe((event) => sentAt.set(event as object, now()));
requests.asyncStart.subscribe((event) => {
  const { api, error } = event as RequestEvent & { readonly error?: unknown };
  const since = sentAt.get(event as object) ?? 0;
  if (api !== "ShareFetch" && api !== "ShareAcknowledge") return;
  // A worker that gives up on a response closes its connection, which releases its locks.
  if ((error as Error | undefined)?.constructor.name !== "RequestTimeout") return;
  history.add({ type: "ok", op: "unlock", process: name, holder: name, since });
});

const kafka = connect(addresses, { onWarning: () => undefined });
const queue = kafka.queue(GROUP, {
  onAcknowledgement: ({ partition, offset, type: result, error }) => {
    const type = error === undefined ? "ok" : "info";
    history.add({ ...common, type, op: "acknowledge", partition, offsets: [offset], result });
    if (type === "ok" && result !== "release") completed++;
  },
});
process.once("SIGTERM", () => void queue.close());
console.log(name);
const reporting = setInterval(() => {
  if (completed > 0) console.log(`${completed}`);
  completed = 0;
}, REPORT_MS);

await queue.run(
  JOBS,
  async ({ partition, offset, value }, context) => {
    const { deliveryCount, signal, work } = context as QueueTask;
    const records = [[offset, value ?? "", deliveryCount] as const];
    // A handler can start long after the request that acquired or renewed its lock.
    const since = now() - (kafka.clock.monotonic() - work.lock.times.renewedMs);
    const lock = { since, lockMs: LOCK_MS };
    history.add({ ...common, type: "ok", op: "acquire", partition, records, ...lock });
    const kind = kindOf(Number(value));
    await sleep(kind === "slow" ? 1500 : 5);
    // The lock is lost, so nothing is acknowledged.
    if (signal.aborted) return;
    const fails = kind === "poison" || (kind === "flaky" && deliveryCount === 1);
    const result = kind === "invalid" ? "reject" : fails ? "release" : "accept";
    const offsets = [offset];
    history.add({ ...common, type: "invoke", op: "acknowledge", partition, offsets, result });
    if (result === "reject") throw new Rejected("The record is invalid on purpose");
    if (result === "release") throw new Error("The handler failed on purpose");
  },
  // The history records each failed attempt as a release.
  { concurrency: CONCURRENCY, retry: { initialMs: 0 } },
);
clearInterval(reporting);
await kafka.close();

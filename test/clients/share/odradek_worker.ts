// A worker with the queue of @odradek/client: see workers.ts.

import { setTimeout } from "node:timers/promises";
import { connect, Rejected, text, topic } from "@odradek/client";
import { ShareConsumer } from "@odradek/client/queue/share_consumer";

const options = Object.fromEntries(
  process.argv.slice(2).map((one) => one.split("=") as [string, string]),
);
const { bootstrap = "", group = "", name = "", topic: input = "" } = options;
const HOUR_MS = 3_600_000;

function report(event: string): void {
  console.log(`${group} ${name} ${event}`);
}

await using kafka = connect(bootstrap, {
  clientId: name,
  onWarning: ({ code, message }) => code === "ODRADEK_LOCK_LOST" && report(`failed ${message}`),
});
const closing = new AbortController();
process.stdin.on("end", () => closing.abort()).resume();
await new ShareConsumer(kafka, group).run(
  topic(input, { value: text }),
  async ({ partition, offset, value }, { deliveryCount }) => {
    report(`received ${partition}:${offset} ${deliveryCount}`);
    const [task, argument] = (value ?? "").split(" ");
    const number = Number(argument);
    if (task === "work") await setTimeout(number);
    if (task === "hang" && deliveryCount <= number) await setTimeout(HOUR_MS);
    if (task === "release" && deliveryCount <= number) throw new Error("Planned failure");
    if (task === "reject") throw new Rejected("Planned rejection");
  },
  { concurrency: 20, signal: closing.signal },
);

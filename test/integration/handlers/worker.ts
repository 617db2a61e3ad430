// A program that handles records of a group and fails with some, for tests that kill it. It adds a
// line to a file for each record that is done: partition, offset, key and value.

import { appendFileSync } from "node:fs";
import { connect, text, topic } from "@odradek/client";

const [address = "", name = "", deadLetters = "", file = ""] = process.argv.slice(2);

const cluster = connect(address);
const consumer = cluster.consumer("workers", {
  heartbeatMs: 500,
  sessionTimeoutMs: 6000,
  autoCommitMs: 500,
});
await consumer.run(
  topic(name, { value: text }),
  async ({ partition, offset, key, value }) => {
    await new Promise((resolve) => setTimeout(resolve, Math.random() * 10));
    if (Number(key) % 100 === 0) throw new Error("no such customer");
    appendFileSync(file, `${partition} ${offset} ${key} ${value}\n`);
  },
  { concurrency: 8, order: "key", deadLetters, retry: { maxAttempts: 3, initialMs: 20 } },
);

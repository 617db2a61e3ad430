// A worker in a share group. It enqueues three jobs: one succeeds, one needs a retry, and one is
// invalid.

import { connect, json, Rejected, topic } from "@odradek/client";

const jobs = topic("thumbnails", { value: json<{ file: string }>() });
const kafka = connect(process.env["BOOTSTRAP_SERVERS"] ?? "localhost:9092", {
  onWarning: ({ code, message }) => console.log(`${code}: ${message}`),
});
await kafka.admin.createTopics([{ name: jobs.name }]);

const records = ["cat.png", "busy.png", "notes.txt"].map((file) => ({ value: { file } }));
await kafka.producer().sendAll(jobs, records);

const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => stop.abort());
try {
  await kafka.queue("resizers").run(
    jobs,
    ({ value }, { deliveryCount }) => {
      // `Rejected` is permanent. After any other error, the job is retried.
      if (!value?.file.endsWith(".png")) throw new Rejected("not an image");
      if (value.file === "busy.png" && deliveryCount === 1) throw new Error("the file is locked");
      console.log(`resized ${value.file} on delivery ${deliveryCount}`);
    },
    { concurrency: 10, deadLetters: "thumbnails.dead", signal: stop.signal },
  );
} finally {
  await kafka.close();
}

// A group member with @odradek/client: see ../groups/members.ts.

import { setTimeout } from "node:timers/promises";
import { connect, text, topic, type TopicPartition, topicPattern } from "@odradek/client";

const options = Object.fromEntries(
  process.argv.slice(2).map((one) => one.split("=") as [string, string]),
);
const { bootstrap = "", group = "", name = "", topic: input, pattern, instance, output } = options;

function report(event: string): void {
  console.log(`${group} ${name} ${event}`);
}

function reportPartitions(event: string, partitions: readonly TopicPartition[]): void {
  report([event, ...partitions.map((one) => `${one.topic}:${one.partition}`)].join(" "));
}

/** The client keeps retrying if its instance id is in use. The scenario expects an exit. */
function onWarning({ message }: { readonly message: string }): void {
  console.error(message);
  if (message.includes("has instanceId")) process.exit(1);
}

await using kafka = connect(bootstrap, { clientId: name, metadataAgeMsMax: 2000, onWarning });
await using producer = kafka.producer(
  output === undefined ? {} : { transactionalId: `${group}-${name}`, transactionTimeoutMs: 20_000 },
);
await using consumer = kafka.consumer(group, {
  groupProtocol: "consumer",
  instanceId: instance,
  autoCommitMs: false,
  onRebalance: ({ type, partitions }) => reportPartitions(type, partitions),
});
const closing = new AbortController();
process.stdin.on("end", () => closing.abort()).resume();
const source = input === undefined ? topicPattern(new RegExp(`^${pattern}$`)) : topic(input);
for await (const batch of consumer.batches(source, { signal: closing.signal })) {
  const partition = `${batch.topic}:${batch.partition}`;
  const offsets = Array.from(batch, ({ offset }) => offset);
  const copies = offsets.map((offset) => ({ value: `${partition} ${offset}` }));
  for (const { value } of copies) report(`record ${value}`);
  if (output === undefined) {
    await consumer.commit();
  } else {
    await producer.transaction(async (transaction) => {
      transaction.commit(consumer);
      await transaction.sendAll(topic(output, { value: text }), copies);
      // A transaction is then almost always open when the process is killed.
      await setTimeout(300);
    });
  }
  report(`committed ${partition} ${Math.max(...offsets) + 1}`);
}
// close() does not call onRebalance.
reportPartitions("revoked", consumer.assigned);
process.stdin.destroy();

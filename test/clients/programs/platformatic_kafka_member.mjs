// A group member with @platformatic/kafka: see ../groups/members.ts.

import {
  Consumer,
  MessagesStreamFallbackModes,
  MessagesStreamModes,
  Producer,
  stringSerializers,
} from "@platformatic/kafka";

const options = Object.fromEntries(process.argv.slice(2).map((argument) => argument.split("=")));
const { bootstrap, group, name, topic, instance, output } = options;
const common = { clientId: name, bootstrapBrokers: [bootstrap], retries: 300, retryDelay: 500 };

function report(event) {
  console.log(`${group} ${name} ${event}`);
}

async function commit(message) {
  try {
    await message.commit();
    return true;
  } catch (error) {
    console.error("commit failed:", error.message);
    return false;
  }
}

async function copy(message, value) {
  const transaction = await producer.beginTransaction();
  await transaction.addConsumer(consumer);
  await transaction.send({ messages: [{ topic: output, value }] });
  await transaction.addOffset(message);
  await transaction.commit();
  return true;
}

const consumer = new Consumer({
  ...common,
  ...(instance === undefined ? {} : { groupInstanceId: instance }),
  groupId: group,
  groupProtocol: "consumer",
});
const transactional = { idempotent: true, transactionalId: `${group}-${name}` };
const producer =
  output && new Producer({ ...common, ...transactional, serializers: stringSerializers });
const stream = await consumer.consume({
  topics: [topic],
  mode: MessagesStreamModes.COMMITTED,
  fallbackMode: MessagesStreamFallbackModes.EARLIEST,
  autocommit: false,
  maxWaitTime: 300,
});
process.stdin.on("end", () => stream.close()).resume();
for await (const message of stream) {
  const partition = `${message.topic}:${message.partition}`;
  const value = `${partition} ${message.offset}`;
  report(`record ${value}`);
  const isCommitted = await (producer ? copy(message, value) : commit(message));
  if (isCommitted) report(`committed ${partition} ${message.offset + 1n}`);
}
await consumer.close(true);
process.exit(0);

// node-rdkafka: librdkafka with its own names and callbacks.

import { once } from "node:events";
import { promisify } from "node:util";
import type { Driver, ReadJob, SendingProducer, Terms } from "./driver.ts";

interface Message {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers?: readonly Readonly<Record<string, Buffer>>[];
}

interface Client extends NodeJS.EventEmitter {
  connect(): void;
  disconnect(done: (error: Error | null) => void): void;
}

interface Producer extends Client {
  setPollInterval(ms: number): void;
  produce(
    topic: string,
    partition: null,
    value: Buffer,
    key: Buffer,
    timestamp: null,
    opaque: Call,
  ): void;
}

interface Consumer extends Client {
  subscribe(topics: readonly string[]): void;
  unsubscribe(): void;
  consume(count: number, taken: (error: Error | null, messages: readonly Message[]) => void): void;
}

/** What is used of the library. Its own types come with it, and it is not installed here. */
interface Rdkafka {
  readonly Producer: new (config: object, topicConfig: object) => Producer;
  readonly KafkaConsumer: new (config: object, topicConfig: object) => Consumer;
}

/** Records that are awaited together. */
interface Call {
  left: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

const POLL_MS = 1;
/** Records that a program asks for at once. */
const BATCH_RECORDS = 1000;

export function driver(library: Rdkafka): Driver {
  return {
    producer: (terms) => openProducer(library, terms),
    readers: {
      // Without asking for some at a time it would be faster, but crash when it leaves the group.
      async loop(job) {
        const consumer = await openConsumer(library, job);
        consumer.on("data", (message: Message) => take(job, message));
        await consume(consumer, job, () => undefined);
      },
      async batches(job) {
        const consumer = await openConsumer(library, job);
        await consume(consumer, job, (messages) => {
          for (const message of messages) take(job, message);
        });
      },
    },
  };
}

async function openProducer(
  library: Rdkafka,
  { address, isTuned }: Terms,
): Promise<SendingProducer> {
  const tuned = isTuned ? { "linger.ms": 0 } : {};
  const config = { "metadata.broker.list": address, dr_cb: true, ...tuned };
  const producer = new library.Producer(config, { "request.required.acks": -1 });
  await connected(producer);
  // It hears of acknowledgements only when it polls.
  producer.setPollInterval(POLL_MS);
  producer.on("delivery-report", (error: Error | null, { opaque }: { readonly opaque: Call }) => {
    if (error !== null) opaque.reject(error);
    else if (--opaque.left === 0) opaque.resolve();
  });
  return {
    send: (records) =>
      new Promise((resolve, reject) => {
        const call = { left: records.length, resolve, reject };
        for (const { topic, key, value } of records) {
          producer.produce(topic, null, value, key, null, call);
        }
      }),
    close: () => promisify(producer.disconnect.bind(producer))(),
  };
}

async function openConsumer(
  library: Rdkafka,
  { address, topic, group }: ReadJob,
): Promise<Consumer> {
  const config = { "metadata.broker.list": address, "group.id": group };
  const consumer = new library.KafkaConsumer(config, { "auto.offset.reset": "earliest" });
  await connected(consumer);
  consumer.subscribe([topic]);
  return consumer;
}

/** Emits each record as "data", too. */
async function consume(
  consumer: Consumer,
  { enough }: ReadJob,
  taken: (messages: readonly Message[]) => void,
): Promise<void> {
  let isEnough = false;
  void enough.then(() => (isEnough = true));
  const next = promisify<number, readonly Message[]>(consumer.consume.bind(consumer));
  while (!isEnough) taken(await next(BATCH_RECORDS));
  consumer.unsubscribe();
  await promisify(consumer.disconnect.bind(consumer))();
}

async function connected(client: Client): Promise<void> {
  client.connect();
  await once(client, "ready");
}

function take(job: ReadJob, { key, value, headers = [] }: Message): void {
  job.take(key, value, headers[0]?.["n"] as Buffer);
}

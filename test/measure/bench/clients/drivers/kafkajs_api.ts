// kafkajs, and the libraries that are used as it is.

import type { Driver, ReadJob, Terms, WrittenRecord } from "./driver.ts";

/** What is used of a library. Their types differ in details, such as enums. */
export interface KafkajsApi {
  producer(terms: Terms): Producer;
  consumer(job: ReadJob): Consumer;
  /** Has a new group begin with the first record, where `subscribe` is told so. */
  readonly subscription: { readonly fromBeginning?: true };
}

interface Client {
  connect(): Promise<void>;
  disconnect(): Promise<void>;
}

interface Producer extends Client {
  send(batch: { topic: string; messages: WrittenRecord[] }): Promise<unknown>;
}

interface Consumer extends Client {
  subscribe(subscription: { topic: string; fromBeginning?: boolean }): Promise<void>;
  run(handlers: Handlers): Promise<void>;
}

interface Handlers {
  eachMessage?(payload: { readonly message: Message }): Promise<void>;
  eachBatch?(payload: { readonly batch: { readonly messages: readonly Message[] } }): Promise<void>;
}

interface Message {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers?: Readonly<Record<string, unknown>> | undefined;
}

export function kafkajsDriver(api: KafkajsApi): Driver {
  return {
    async producer(terms) {
      const producer = api.producer(terms);
      await producer.connect();
      return {
        async send(records) {
          const [{ topic } = { topic: "" }] = records;
          // None of them changes anything in the list, whatever their types say.
          await producer.send({ topic, messages: records as WrittenRecord[] });
        },
        close: () => producer.disconnect(),
      };
    },
    readers: {
      handler: (job) =>
        read(api, job, {
          eachMessage({ message }) {
            take(job, message);
            return Promise.resolve();
          },
        }),
      batches: (job) =>
        read(api, job, {
          eachBatch({ batch }) {
            for (const message of batch.messages) take(job, message);
            return Promise.resolve();
          },
        }),
    },
  };
}

function take(job: ReadJob, { key, value, headers }: Message): void {
  job.take(key, value, headers?.["n"] as Buffer);
}

async function read(api: KafkajsApi, job: ReadJob, handlers: Handlers): Promise<void> {
  const consumer = api.consumer(job);
  await consumer.connect();
  await consumer.subscribe({ topic: job.topic, ...api.subscription });
  await consumer.run(handlers);
  await job.enough;
  await consumer.disconnect();
}

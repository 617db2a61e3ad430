// @odradek/client, from the sources of this repository.

import { bytes, connect, Producer, topic as topicOf } from "@odradek/client";
import type { Driver, ReadJob } from "./driver.ts";

/** The maximum size of a request. */
const REQUEST_BYTES = 1 << 20;

export const driver: Driver = {
  producer({ address, isTuned }) {
    const cluster = connect(address);
    const producer = new Producer(cluster, isTuned ? { batchBytesMax: REQUEST_BYTES } : {});
    return Promise.resolve({
      async send(records) {
        const [first] = records;
        if (first === undefined) return;
        if (records.length === 1) await producer.send(first);
        else await producer.sendAll(topicOf(first.topic, { key: bytes }), records);
      },
      async close() {
        await producer.close();
        cluster.close();
      },
    });
  },
  readers: {
    async handler(job) {
      await using reading = open(job);
      const { consumer, topic } = reading;
      const ending = new AbortController();
      void job.enough.then(() => ending.abort());
      await consumer.run(
        topic,
        ({ key, value, headers }) => {
          job.take(key, value, headers[0]?.value as Uint8Array);
        },
        { signal: ending.signal },
      );
    },
    async batches(job) {
      await using reading = open(job);
      const ending = new AbortController();
      void job.enough.then(() => ending.abort());
      const { consumer, topic } = reading;
      for await (const batch of consumer.batches(topic, { signal: ending.signal })) {
        for (const { key, value, headers } of batch) {
          job.take(key, value, headers[0]?.value as Uint8Array);
        }
      }
    },
  },
};

function open({ address, group, topic }: ReadJob) {
  const cluster = connect(address);
  const consumer = cluster.consumer(group);
  return {
    consumer,
    topic: topicOf(topic, { key: bytes }),
    async [Symbol.asyncDispose]() {
      await consumer.close();
      cluster.close();
    },
  };
}

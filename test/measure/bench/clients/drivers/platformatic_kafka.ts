// @platformatic/kafka.

import {
  Consumer,
  MessagesStreamFallbackModes,
  MessagesStreamModes,
  Producer,
} from "@platformatic/kafka";
import type { Driver, WrittenRecord } from "./driver.ts";

/** Sixteen times the default. */
const WAITING_RECORDS = 16_384;

function open(address: string) {
  return { clientId: "bench", bootstrapBrokers: [address] };
}

export const driver: Driver = {
  producer({ address }) {
    const producer = new Producer(open(address));
    return Promise.resolve({
      async send(records) {
        // It changes nothing in the list, whatever its types say.
        await producer.send({ messages: records as WrittenRecord[], acks: -1 });
      },
      close: () => producer.close(),
    });
  },
  readers: {
    async loop({ address, isTuned, topic, group, take, enough }) {
      const tuned = isTuned ? { highWaterMark: WAITING_RECORDS } : {};
      const consumer = new Consumer({ ...open(address), groupId: group, ...tuned });
      const stream = await consumer.consume({
        topics: [topic],
        mode: MessagesStreamModes.COMMITTED,
        fallbackMode: MessagesStreamFallbackModes.EARLIEST,
      });
      // Its documentation recommends events for speed.
      stream.on("data", ({ key, value, headers }) => {
        for (const header of headers.values()) take(key, value, header);
      });
      await enough;
      await stream.close();
      await consumer.close();
    },
  },
};

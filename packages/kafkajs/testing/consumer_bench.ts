// Consumers against fake brokers in simulated time.

import { text, topic } from "@odradek/client/internal";
import { FakeCluster } from "@odradek/client/testing/fake_cluster";
import { createConsumer } from "../consumer/consumer.ts";
import type { ConsumerConfig, EachMessagePayload } from "../types/consumer.ts";
import { fakeSession, type FakeSessionOptions } from "./fake_session.ts";

export const orders = topic("orders", { value: text });

export interface ConsumerBenchOptions extends FakeSessionOptions {
  readonly partitions?: number;
}

export function consumerBench({ partitions = 1, ...options }: ConsumerBenchOptions = {}) {
  const fake = new FakeCluster();
  fake.addTopic("orders", partitions);
  const producer = fake.cluster().producer();
  const run = <T>(promise: Promise<T>): Promise<T> => fake.clock.runFor(promise);
  return {
    fake,
    run,
    pass: (ms: number) => fake.clock.runUntil(fake.clock.monotonic() + ms),
    async write(values: string, partition = 0) {
      for (const value of values) await run(producer.send(orders, { value, partition }));
    },
    committed: () => [...fake.group("billing").offsets.values()],
    async open(config: Partial<ConsumerConfig> = {}, fromBeginning = true) {
      const session = fakeSession(fake, { part: "consumer", ...options });
      const consumer = createConsumer(session, { groupId: "billing", ...config });
      await run(consumer.connect());
      await run(consumer.subscribe({ topics: ["orders"], fromBeginning }));
      return consumer;
    },
  };
}

/** Notes what is handled, as "partition:offset value". */
export function noting(handled: string[]) {
  return ({ partition, message }: EachMessagePayload): Promise<void> => {
    handled.push(`${partition}:${message.offset} ${message.value}`);
    return Promise.resolve();
  };
}

// Consumers that are used wrongly, handlers that fail, brokers that refuse: the same errors as with
// kafkajs.

import type { ErrorName } from "@odradek/testing";
import type { Consumer, ConsumerConfig } from "kafkajs";
import { suite } from "uvu";
import { assertSameAnswers, type Call, CONFIG } from "./beside.ts";

const test = suite("kafkajs/answers/mistakes");

const of = <T>(value: unknown): T => value as T;

/** With a consumer that has subscribed and does not run. */
const consuming =
  (use: (consumer: Consumer) => unknown, config: Partial<ConsumerConfig> = {}): Call =>
  async (kafka) => {
    const consumer = kafka.consumer({ groupId: "g", maxWaitTimeInMs: 50, ...config });
    await consumer.connect();
    try {
      await consumer.subscribe({ topics: ["a"], fromBeginning: true });
      return await use(consumer);
    } finally {
      await consumer.disconnect();
    }
  };

test("a consumer that is used too early or wrongly", () =>
  assertSameAnswers({
    "without a group": async (kafka) => kafka.consumer(of({})),
    "slow heartbeats": async (kafka) =>
      kafka.consumer({ groupId: "g", sessionTimeout: 10, heartbeatInterval: 20 }),
    "no topics": consuming((consumer) => consumer.subscribe(of({}))),
    "a topic that is a number": consuming((consumer) => consumer.subscribe({ topics: of([7]) })),
    "topics that are none": consuming((consumer) => consumer.subscribe({ topics: of("a") })),
    "commit": consuming((consumer) =>
      consumer.commitOffsets([{ topic: "a", partition: 0, offset: "1" }]),
    ),
    "seek": consuming((consumer) => consumer.seek({ topic: "a", partition: 0, offset: "1" })),
    "pause": consuming((consumer) => consumer.pause([{ topic: "a" }])),
    "resume": consuming((consumer) => consumer.resume([{ topic: "a" }])),
    "paused": consuming((consumer) => consumer.paused()),
    "a missing topic": consuming((consumer) => consumer.subscribe({ topics: ["none"] }), {
      allowAutoTopicCreation: false,
    }),
    "unknown event": consuming((consumer) => consumer.on(of("x"), () => undefined)),
    "subscribe while it runs": consuming(async (consumer) => {
      await consumer.run({ eachMessage: async () => undefined });
      await consumer.subscribe({ topics: ["b"] });
    }),
    "describe": consuming(async (consumer) => {
      const { members: _, ...group } = await consumer.describeGroup();
      return group;
    }),
  }));

test("brokers that refuse", () =>
  assertSameAnswers({
    "refuses for a while": sending("NOT_ENOUGH_REPLICAS", 1),
    "refuses each try": sending("NOT_ENOUGH_REPLICAS", 100),
    "rejects permanently": sending("TOPIC_AUTHORIZATION_FAILED", 1),
  }));

function sending(error: ErrorName, times: number): Call {
  return async (kafka, { Partitioners }, broker) => {
    const createPartitioner = Partitioners.DefaultPartitioner;
    const producer = kafka.producer({ createPartitioner });
    await producer.connect();
    await producer.send({ topic: "a", messages: [{ value: "first" }] });
    broker.refuse("Produce", error, times);
    try {
      return await producer.send({ topic: "a", messages: [{ value: "second" }] });
    } finally {
      await producer.disconnect();
    }
  };
}

test("handlers that fail", () =>
  assertSameAnswers({
    "send": async (kafka) => {
      const producer = kafka.producer();
      await producer.connect();
      await producer.send({ topic: "a", messages: [{ value: "v" }] });
      await producer.disconnect();
    },
    ...Object.fromEntries(
      [new TypeError("a bug"), new Error("bad luck")].map((error) => [
        error.message,
        consuming(
          async (consumer) => {
            const crash = new Promise((resolve) => {
              consumer.on(consumer.events.CRASH, ({ payload }) => resolve(payload));
            });
            await consumer.run({ eachMessage: () => Promise.reject(error) });
            return await crash;
          },
          {
            groupId: error.message,
            retry: { ...CONFIG.retry, restartOnFailure: async () => false },
          },
        ),
      ]),
    ),
  }));

test.run();

// Producers fail as those of kafkajs: to connect, in a partitioner, and in transactions.

import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import type { Kafka, KafkaConfig, Producer, Transaction } from "kafkajs";
import { suite } from "uvu";
import { assertSameAnswers, type Call } from "./beside.ts";

const test = suite("kafkajs/answers/failures");

const RETRY = { retries: 1, initialRetryTime: 5, factor: 0 };
const one = [{ key: "k", value: "v" }];

/** Connects a producer of another `Kafka` than the one on the broker. */
const connecting =
  (config: () => unknown): Call =>
  async (_, { Kafka }) => {
    const given = { retry: RETRY, logLevel: 0, ...(config() as object) } as KafkaConfig;
    await new Kafka(given).producer().connect();
  };

/** A port of this machine on which no process listens any more. */
async function closedPort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, "close");
  return port;
}

test("connecting", async () => {
  const port = await closedPort();
  await assertSameAnswers({
    "no brokers": connecting(() => ({})),
    "an empty list": connecting(() => ({ brokers: [] })),
    "no text": connecting(() => ({ brokers: ["localhost:1", 7] })),
    "a function that fails": connecting(() => ({
      brokers: () => Promise.reject(new Error("no list")),
    })),
    "no broker listens": connecting(() => ({ brokers: [`127.0.0.1:${port}`] })),
  });
});

test("a partitioner that throws", async () => {
  const throwing =
    (make: () => Error): Call =>
    async (kafka) => {
      const createPartitioner = () => () => {
        throw make();
      };
      const producer = kafka.producer({ createPartitioner });
      await producer.connect();
      try {
        return await producer.send({ topic: "a", messages: one });
      } finally {
        await producer.disconnect();
      }
    };
  await assertSameAnswers({ "a TypeError": throwing(() => new TypeError("of the program")) });
});

const transacting =
  (act: (transaction: Transaction, producer: Producer, kafka: Kafka) => Promise<unknown>): Call =>
  async (kafka, { Partitioners }) => {
    const createPartitioner = Partitioners.DefaultPartitioner;
    const producer = kafka.producer({ createPartitioner, transactionalId: "t" });
    await producer.connect();
    try {
      return await act(await producer.transaction(), producer, kafka);
    } finally {
      await producer.disconnect();
    }
  };

test("transactions", () =>
  assertSameAnswers({
    "send": transacting(async (transaction) => {
      const sent = await transaction.send({ topic: "b", messages: one });
      await transaction.commit();
      return [sent, transaction.isActive()];
    }),
    "after the end": transacting(async (transaction) => {
      await transaction.abort();
      await transaction.send({ topic: "b", messages: one });
    }),
    "another producer has taken over": transacting(async (transaction, _, kafka) => {
      await transaction.send({ topic: "b", messages: one });
      const other = kafka.producer({ transactionalId: "t" });
      await other.connect();
      await (await other.transaction()).abort();
      await other.disconnect();
      await transaction.commit();
    }),
  }));

test.run();

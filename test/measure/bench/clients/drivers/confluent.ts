// @confluentinc/kafka-javascript: librdkafka, used as kafkajs is.

import type { Driver } from "./driver.ts";
import { type KafkajsApi, kafkajsDriver } from "./kafkajs_api.ts";

/** `kafkaJS` has settings as those of kafkajs, and what is beside it is for librdkafka. */
interface Config {
  readonly kafkaJS: object;
  readonly "linger.ms"?: number;
  readonly "js.consumer.max.batch.size"?: number;
}

/** What is used of the library. Its own types come with it, and it is not installed here. */
interface Confluent {
  readonly KafkaJS: {
    readonly Kafka: new (
      config: Config,
    ) => {
      producer(config: Config): ReturnType<KafkajsApi["producer"]>;
      consumer(config: Config): ReturnType<KafkajsApi["consumer"]>;
    };
    readonly logLevel: { readonly ERROR: number };
  };
}

/** 32 by default. */
const BATCH_RECORDS = 1000;

export function driver({ KafkaJS: { Kafka, logLevel } }: Confluent): Driver {
  const open = (address: string) =>
    new Kafka({ kafkaJS: { brokers: [address], logLevel: logLevel.ERROR } });
  return kafkajsDriver({
    producer: ({ address, isTuned }) =>
      open(address).producer({ kafkaJS: { acks: -1 }, ...(isTuned && { "linger.ms": 0 }) }),
    consumer: ({ address, group, isTuned }) =>
      open(address).consumer({
        kafkaJS: { groupId: group, fromBeginning: true },
        ...(isTuned && { "js.consumer.max.batch.size": BATCH_RECORDS }),
      }),
    subscription: {},
  });
}

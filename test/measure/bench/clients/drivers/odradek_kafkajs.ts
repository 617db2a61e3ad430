// @odradek/kafkajs, from the sources of this repository.

import { Kafka, logLevel } from "@odradek/kafkajs";
import { kafkajsDriver } from "./kafkajs_api.ts";

function open(address: string) {
  return new Kafka({ brokers: [address], logLevel: logLevel.ERROR });
}

export const driver = kafkajsDriver({
  producer: ({ address }) => open(address).producer(),
  consumer: ({ address, group }) => open(address).consumer({ groupId: group }),
  subscription: { fromBeginning: true },
});

// kafkajs. Its default partitioner warns about itself; the variable is its own way to silence it.

import kafkajs from "kafkajs";
import { kafkajsDriver } from "./kafkajs_api.ts";

process.env["KAFKAJS_NO_PARTITIONER_WARNING"] = "1";
const { Kafka, logLevel } = kafkajs;

/** Its documentation has no settings for speed. */
function open(address: string) {
  return new Kafka({ brokers: [address], logLevel: logLevel.ERROR });
}

export const driver = kafkajsDriver({
  producer: ({ address }) => open(address).producer(),
  consumer: ({ address, group }) => open(address).consumer({ groupId: group }),
  subscription: { fromBeginning: true },
});

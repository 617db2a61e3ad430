// The addresses that programs give, as a list or by a function.

import { type Address, reason } from "@odradek/base";
import { parseAddresses } from "@odradek/client/internal";
import { KafkaJSConnectionError, KafkaJSNonRetriableError } from "../errors/errors.ts";
import type { KafkaConfig } from "../types/kafka.ts";

/** Throws KafkaJSConnectionError if the function fails, KafkaJSNonRetriableError for no list. */
export async function brokerAddresses(brokers: KafkaConfig["brokers"]): Promise<Address[]> {
  return checked(typeof brokers === "function" ? await askedFor(brokers) : brokers);
}

async function askedFor(brokers: () => string[] | Promise<string[]>): Promise<string[]> {
  try {
    return await brokers();
  } catch (error) {
    const what = `Failed to connect: "config.brokers" threw: ${reason(error)}`;
    throw new KafkaJSConnectionError(what);
  }
}

function checked(brokers: readonly unknown[] | null | undefined): Address[] {
  if (!brokers) throw invalid("brokers should not be null");
  const all = [brokers].flat();
  if (all.length === 0) throw invalid("brokers array is empty");
  return all.flatMap((broker, index) => {
    if (typeof broker === "string" && broker !== "") return parsed(broker);
    throw invalid(`broker at index ${index} is invalid "${typeof broker}"`);
  });
}

function parsed(broker: string): Address[] {
  try {
    return parseAddresses(broker);
  } catch (error) {
    throw invalid(reason(error));
  }
}

function invalid(why: string): KafkaJSNonRetriableError {
  return new KafkaJSNonRetriableError(`Failed to connect: ${why}`);
}

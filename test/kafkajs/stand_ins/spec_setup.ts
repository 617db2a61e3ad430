// What specs import as `testHelpers`: names, options of connections, topics, and waiting.

import { randomBytes, randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Consumer, ICustomPartitioner, SASLOptions } from "kafkajs";
import { KAFKAJS_TIMEOUTS } from "../timeouts.ts";
import { type ClusterOptions, SpecCluster } from "./cluster.ts";
import { newLogger } from "./logger.ts";
import { observe } from "./observer.ts";
import { PLAIN_USERS, places, SCRAM_PASSWORDS, SCRAM_USER } from "./places.ts";

/** Globals of jest. */
declare const test: Test;
declare const describe: Test;

interface Test {
  (name: string, run: () => unknown): void;
  readonly skip: (name: string, run: () => unknown) => void;
}

export { newLogger };

export const secureRandom = (bytes = 10): string =>
  `${randomBytes(bytes).toString("hex")}-${process.pid}-${randomUUID()}`;

export const plainTextBrokers = (): readonly string[] => places.plain;
export const sslBrokers = (): readonly string[] => places.tls;
export const saslBrokers = (): readonly string[] => places.sasl;

export const connectionOpts = (options: ClusterOptions = {}): ClusterOptions => ({
  clientId: `test-${secureRandom()}`,
  ...KAFKAJS_TIMEOUTS,
  requestTimeout: 30_000,
  ...options,
});

export const sslConnectionOpts = (): ClusterOptions =>
  connectionOpts({ ssl: { servername: "localhost", rejectUnauthorized: false } });

const logsIn = (sasl: SASLOptions) => (): ClusterOptions => ({ ...sslConnectionOpts(), sasl });
const wrong = { username: "wrong", password: "wrong" };

export const saslConnectionOpts = logsIn({
  mechanism: "plain",
  username: "test",
  password: PLAIN_USERS.test,
});

export const saslEntries = [
  {
    name: "PLAIN",
    opts: saslConnectionOpts,
    wrongOpts: logsIn({ mechanism: "plain", ...wrong }),
    expectedErr: /SASL PLAIN authentication failed/,
  },
  ...([256, 512] as const).map((bits) => {
    const mechanism = `scram-sha-${bits}` as const;
    const password = SCRAM_PASSWORDS[`SCRAM-SHA-${bits}`];
    return {
      name: `SCRAM ${bits}`,
      opts: logsIn({ mechanism, username: SCRAM_USER, password }),
      wrongOpts: logsIn({ mechanism, ...wrong }),
      expectedErr: new RegExp(`SASL SCRAM SHA${bits} authentication failed`),
    };
  }),
];

export const createCluster = (
  options: ClusterOptions = {},
  brokers: readonly string[] = places.plain,
): SpecCluster => new SpecCluster({ ...connectionOpts(), ...options }, brokers);

/** By the digits of the key, over at most three partitions. */
export const createModPartitioner: ICustomPartitioner =
  () =>
  ({ partitionMetadata, message: { key } }) =>
    ((Number.parseInt(`${key}`.replace(/\D/g, ""), 10) || 0) % 3) % partitionMetadata.length;

export async function createTopic({
  topic,
  partitions = 1,
  replicas = 1,
  config = [],
}: {
  readonly topic: string;
  readonly partitions?: number;
  readonly replicas?: number;
  readonly config?: { name: string; value: string }[];
}): Promise<void> {
  const shape = { numPartitions: partitions, replicationFactor: replicas, configEntries: config };
  await observe(async (admin) => {
    await admin.createTopics({ waitForLeaders: false, topics: [{ topic, ...shape }] });
    await waitFor(async () => {
      try {
        return await admin.fetchTopicMetadata({ topics: [topic] });
      } catch {
        // Brokers learn of it one after the other.
        return false;
      }
    });
  });
}

export async function addPartitions({
  topic,
  partitions,
}: {
  readonly topic: string;
  readonly partitions: number;
}): Promise<void> {
  const topicPartitions = [{ topic, count: partitions }];
  await observe((admin) => admin.createPartitions({ topicPartitions }));
}

interface Waiting {
  readonly delay?: number;
  readonly maxWait?: number;
}

/** Resolves with the first result that counts as true; how long that takes is the spec's affair. */
export async function waitFor<T>(
  condition: () => T | Promise<T>,
  { delay = 50 }: Waiting = {},
): Promise<T> {
  for (;;) {
    await sleep(delay);
    const result = await condition();
    if (result) return result;
  }
}

export const waitForMessages = async <T>(
  messages: readonly T[],
  { number = 1, delay = 50 }: Waiting & { readonly number?: number } = {},
): Promise<readonly T[]> => {
  await waitFor(() => messages.length >= number, { delay });
  return messages;
};

/** Resolves with an event of the consumer, and rejects if it crashes or nothing happens. */
export function waitForNextEvent(
  consumer: Consumer,
  name: Parameters<Consumer["on"]>[0],
  { maxWait = 10_000, label = "" }: Waiting & { readonly label?: string } = {},
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const message = `No ${name} within ${maxWait / 1000} s ${label}`;
    const timer = setTimeout(() => reject(new Error(message.trim())), maxWait);
    consumer.on(name as "consumer.connect", (event) => {
      clearTimeout(timer);
      resolve(event);
    });
    consumer.on(consumer.events.CRASH, ({ payload: { error } }) => {
      clearTimeout(timer);
      reject(error);
    });
  });
}

export const waitForConsumerToJoinGroup = (
  consumer: Consumer,
  options: Waiting & { readonly label?: string } = {},
): Promise<unknown> => waitForNextEvent(consumer, consumer.events.GROUP_JOIN, options);

export const generateMessages = ({
  prefix = "",
  number = 100,
}: {
  readonly prefix?: string;
  readonly number?: number;
} = {}): { readonly key: string; readonly value: string }[] =>
  Array.from({ length: number }, (_, i) => {
    const rest = `${prefix && `-${prefix}`}-${i}-${secureRandom()}`;
    return { key: `key${rest}`, value: `value${rest}` };
  });

/** Specs of features that Kafka got later than 0.10: they always run. */
export const testIfKafkaAtLeast_0_11: Test = test;
export const testIfKafkaAtLeast_1_1_0: Test = test;

export const flakyTest = (name: string, run: () => unknown): void => test(`[flaky] ${name}`, run);

/** Apart from the others, since Kafka 2.4 could not have both. */
export const describeIfOauthbearerEnabled = describe.skip;
export const describeIfOauthbearerDisabled: Test = describe;

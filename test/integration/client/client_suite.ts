// What the client's integration tests share. They know nothing of the brokers but where they are,
// and use the client by its public interface alone: so they run wherever it runs.

import { randomUUID } from "node:crypto";
import {
  type Cluster,
  connect,
  type ConsumerRecord,
  type NewTopic,
  type ReadOptions,
  topic,
  unwrap,
} from "@odradek/client";
import { suite } from "uvu";
import { testedBrokers } from "./tested_brokers.ts";

export const brokers = testedBrokers();

export interface Tested {
  kafka: Cluster;
}

type AddTest = (name: string, handler: (tested: Tested) => Promise<void>) => void;

/** Machines that do much else are slow, tests that hang never end. */
const TEST_MS_MAX = 60_000;

/** A suite whose tests share a cluster, and fail when they take too long. */
export function clientSuite(name: string): AddTest & { readonly run: () => void } {
  const test = suite<Tested>(`client: ${name}`);
  test.before((tested) => {
    tested.kafka = connect(brokers.address);
  });
  test.after(({ kafka }) => kafka.close());
  const limited: AddTest = (what, handler) =>
    test(what, async (tested) => {
      let timer: ReturnType<typeof setTimeout> | undefined;
      const late = new Promise<never>((_, reject) => {
        const end = (): void => reject(new Error(`Not done after ${TEST_MS_MAX / 1000} s`));
        timer = setTimeout(end, TEST_MS_MAX);
      });
      await Promise.race([handler(tested), late]).finally(() => clearTimeout(timer));
    });
  return Object.assign(limited, { run: test.run });
}

/** An unused name. */
export function newName(what: string): string {
  return `${what}-${randomUUID().slice(0, 8)}`;
}

/** Creates a topic, and returns its name. */
export async function create(
  kafka: Cluster,
  { partitions = 1, configs = {} }: Pick<NewTopic, "partitions" | "configs"> = {},
): Promise<string> {
  // Some tests write records of long ago.
  const wanted = { "retention.ms": "-1", ...configs };
  const one = { name: newName("t"), partitions, configs: wanted };
  return unwrap((await kafka.admin.createTopics([one])).get(one)).name;
}

/** The first records of a topic, by partition and offset. */
export async function firstRecords(
  kafka: Cluster,
  name: string,
  { count, ...options }: ReadOptions & { readonly count: number },
): Promise<ConsumerRecord<string>[]> {
  const records: ConsumerRecord<string>[] = [];
  for await (const batch of kafka.read(topic(name), options)) {
    records.push(...batch);
    if (records.length >= count) break;
  }
  return records.sort((a, b) => a.partition - b.partition || a.offset - b.offset);
}

/** What a promise rejects with. */
export function errorOf(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => {
      throw new Error("It has gone well");
    },
    (error: unknown) => error,
  );
}

/** Resolves when it is so. The test's own limit ends it. */
export async function until(isSo: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isSo())) await new Promise((resolve) => setTimeout(resolve, 10));
}

export function textOf(bytes: Uint8Array | null | undefined): string | null {
  return bytes == null ? null : new TextDecoder().decode(bytes);
}

/** The numbers from 0 on, as text. */
export function numbers(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${i}`);
}

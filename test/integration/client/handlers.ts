// Handlers of `run`: many at the same time, again where they fail, and dead letters in the end.

import { DEAD_LETTER_HEADERS, RecordError, text, topic } from "@odradek/client";
import * as assert from "uvu/assert";
import {
  clientSuite,
  create,
  errorOf,
  firstRecords,
  newName,
  numbers,
  textOf,
  until,
} from "./client_suite.ts";

const test = clientSuite("handlers");

const RECORDS = 200;
const KEYS = 10;

test("run keeps the order of keys, tries again, and puts aside what fails", async ({ kafka }) => {
  const orders = topic(await create(kafka, { partitions: 2 }), { value: text });
  const deadLetters = newName("dead");
  const producer = kafka.producer();
  const records = numbers(RECORDS).map((value) => ({ key: `${Number(value) % KEYS}`, value }));
  await producer.sendAll(orders, records);
  await producer.close();

  const groupId = newName("shop");
  const consumer = kafka.consumer(groupId);
  const ending = new AbortController();
  const handled = new Map<string, number[]>();
  let again = 0;
  const running = consumer.run(
    orders,
    async ({ key, value }, { failures }) => {
      await new Promise((resolve) => setTimeout(resolve, 1));
      if (key === "7") throw new Error("no such customer");
      if (key === "3" && failures === 0) throw new Error("come again");
      again += failures;
      handled.set(key ?? "", [...(handled.get(key ?? "") ?? []), Number(value)]);
    },
    {
      concurrency: 8,
      order: "key",
      retry: { maxAttempts: 2, initialMs: 5 },
      deadLetters,
      signal: ending.signal,
    },
  );
  const failing = RECORDS / KEYS;
  const options = { count: failing, isolationLevel: "read_committed" } as const;
  const letters = await firstRecords(kafka, deadLetters, options);
  await until(() => [...handled.values()].flat().length === RECORDS - failing);
  ending.abort();
  await running;
  await consumer.close();

  assert.is(letters.length, failing);
  const [letter] = letters;
  const header = (key: string) => textOf(letter?.headers.find((one) => one.key === key)?.value);
  assert.is(letter?.key, "7");
  assert.is(header(DEAD_LETTER_HEADERS.topic), orders.name);
  assert.is(header(DEAD_LETTER_HEADERS.message), "no such customer");
  assert.is(again, failing);
  for (const values of handled.values()) {
    assert.equal(
      values,
      values.toSorted((a, b) => a - b),
    );
  }
  const offsets = await kafka.admin.listGroupOffsets(groupId);
  assert.is(
    offsets.reduce((sum, { offset }) => sum + offset, 0),
    RECORDS,
  );
});

test("run stops at a permanent failure, and others resume there", async (tested) => {
  const { kafka } = tested;
  const orders = topic(await create(kafka), { value: text });
  const producer = kafka.producer();
  await producer.sendAll(
    orders,
    ["a", "b", "c"].map((value) => ({ value })),
  );
  await producer.close();
  const groupId = newName("shop");
  const failing = kafka.consumer(groupId);
  const fail = ({ value }: { readonly value: string | null }): void => {
    if (value === "b") throw new Error("no such customer");
  };
  const error = await errorOf(failing.run(orders, fail, { retry: { maxAttempts: 1 } }));
  assert.instance(error, RecordError);
  assert.equal([(error as RecordError).topic, (error as RecordError).offset], [orders.name, 1]);
  await failing.close();

  const consumer = kafka.consumer(groupId);
  const ending = new AbortController();
  const values: unknown[] = [];
  const handle = ({ value }: { readonly value: string | null }): void => {
    if (values.push(value) === 2) ending.abort();
  };
  await consumer.run(orders, handle, { signal: ending.signal });
  await consumer.close();
  assert.equal(values, ["b", "c"]);
});

test.run();

// Work queues on share groups: acknowledgements, redeliveries, dead letters and gaps.

import { AsyncLocalStorage } from "node:async_hooks";
import {
  type Acknowledgement,
  BrokerRefused,
  type Cluster,
  connect,
  DEAD_LETTER_HEADERS,
  headerText,
  json,
  Rejected,
  type Topic,
  text,
  topic,
  topicPattern,
} from "@odradek/client";
import * as assert from "uvu/assert";
import {
  brokers,
  clientSuite,
  create,
  errorOf,
  firstRecords,
  newName,
  numbers,
  textOf,
  until,
} from "./client_suite.ts";

const test = clientSuite("queues");

async function newJobs(
  kafka: Cluster,
  values: readonly string[],
  partitions = 1,
): Promise<Topic<string, string>> {
  const jobs = topic(await create(kafka, { partitions }), { value: text });
  const producer = kafka.producer();
  const records = values.map((value, i) => ({ value, partition: i % partitions }));
  await producer.sendAll(jobs, records);
  await producer.close();
  return jobs;
}

/** Collects confirmed acknowledgements as "offset type deliveryCount". */
function collector(): { confirmed: string[]; onAcknowledgement: (one: Acknowledgement) => void } {
  const confirmed: string[] = [];
  const onAcknowledgement = ({ offset, type, deliveryCount, error }: Acknowledgement): void => {
    confirmed.push(`${offset} ${error?.message ?? type} ${deliveryCount}`);
  };
  return { confirmed, onAcknowledgement };
}

test("returning accepts, throwing retries, and Rejected rejects", async ({ kafka }) => {
  const jobs = await newJobs(kafka, ["good", "flaky", "invalid", "good"]);
  const { confirmed, onAcknowledgement } = collector();
  const queue = kafka.queue(newName("queue"), { onAcknowledgement });
  const running = queue.run(
    jobs,
    ({ value }, { failures }) => {
      if (value === "invalid") throw new Rejected("no address");
      if (value === "flaky" && failures < 2) throw new Error("try again");
    },
    { retry: { maxMs: 1 } },
  );
  await until(() => confirmed.filter((one) => !one.includes("release")).length === 4);
  await queue.close();
  await running;
  const outcomes = confirmed.filter((one) => !one.includes("release"));
  assert.equal(outcomes.sort(), ["0 accept 1", "1 accept 3", "2 reject 1", "3 accept 1"]);
});

test("a delayed job starts at its time, with its own record", async ({ kafka }) => {
  const jobs = await newJobs(kafka, []);
  const deliverAt = new Date(Date.now() + 700);
  const headers = [{ key: "from", value: "Max" }];
  await using producer = kafka.producer();
  await producer.sendAll(jobs, [
    { value: "next year", delayMs: 365 * 86_400_000 },
    { value: "soon", headers, deliverAt },
    { value: "now" },
  ]);
  const seen: unknown[] = [];
  let startMs = 0;
  const stop = new AbortController();
  await kafka.queue(newName("queue")).run(
    jobs,
    (job) => {
      seen.push([job.topic, job.offset, job.value, headerText(job, "from")]);
      if (job.value === "soon") startMs = Date.now();
      if (seen.length === 2) stop.abort();
    },
    { signal: stop.signal },
  );
  assert.ok(startMs >= deliverAt.getTime());
  assert.equal(seen.sort(), [
    [jobs.name, 1, "soon", "Max"],
    [jobs.name, 2, "now", undefined],
  ]);
});

test("workers share a partition, and take only what they can start", async ({ kafka }) => {
  const jobs = await newJobs(kafka, numbers(200));
  const group = newName("queue");
  const gate = Promise.withResolvers<void>();
  const started: [string | null, number][] = [];
  const queues = [kafka.queue(group), kafka.queue(group)];
  const runs = queues.map((queue, i) =>
    queue.run(
      jobs,
      async ({ value }, { deliveryCount }) => {
        started.push([value, deliveryCount]);
        await gate.promise;
      },
      { concurrency: 3 + i },
    ),
  );
  await until(() => started.length === 7);
  assert.equal(started.map(([value]) => value).sort(), numbers(7));
  gate.resolve();
  await until(() => started.length === 200);
  await Promise.all([...queues.map((queue) => queue.close()), ...runs]);
  started.sort(([a], [b]) => Number(a) - Number(b));
  assert.equal(
    started,
    numbers(200).map((value) => [value, 1]),
  );
});

test("a stop finishes running handlers, and releases the other records", async ({ kafka }) => {
  const jobs = await newJobs(kafka, numbers(4));
  const { confirmed, onAcknowledgement } = collector();
  const queue = kafka.queue(newName("queue"), { onAcknowledgement });
  const stop = new AbortController();
  const options = { concurrency: 3, signal: stop.signal };
  await queue.run(
    jobs,
    async (_, { signal }) => {
      stop.abort();
      await new Promise((resolve) => setTimeout(resolve));
      signal.throwIfAborted();
    },
    options,
  );
  assert.equal(confirmed.splice(0).sort(), ["0 accept 1", "1 release 1", "2 release 1"]);

  const running = queue.run(jobs, () => undefined);
  await until(() => confirmed.length === 3);
  await queue.close();
  await running;
  assert.equal(confirmed.sort(), ["1 accept 2", "2 accept 2", "3 accept 1"]);
});

test("deadLetters gets rejected, undecodable and exhausted records", async ({ kafka }) => {
  const { name } = await newJobs(kafka, ['"invalid"', "{", '"failing"', '"good"']);
  const { confirmed, onAcknowledgement } = collector();
  const queue = kafka.queue(newName("queue"), { onAcknowledgement });
  const deadLetters = newName("dead");
  const running = queue.run(
    topic(name, { value: json<string>() }),
    ({ value }) => {
      if (value === "invalid") throw new Rejected("no address");
      if (value === "failing") throw new Error("the server is down");
    },
    { deadLetters, concurrency: 2, retry: { maxMs: 1 } },
  );
  await until(() => confirmed.filter((one) => !one.includes("release")).length === 4);
  await queue.close();
  await running;
  const letters = (await firstRecords(kafka, deadLetters, { count: 3 })).map((letter) => [
    textOf(letter.value),
    headerText(letter, DEAD_LETTER_HEADERS.deliveryCount),
    headerText(letter, DEAD_LETTER_HEADERS.errorClass),
  ]);
  assert.equal(letters.sort(), [
    ['"failing"', "10", "Error"],
    ['"invalid"', "1", "Rejected"],
    ["{", "0", "RecordError"],
  ]);
});

test("transaction markers are acknowledged as gaps", async ({ kafka }) => {
  const jobs = topic(await create(kafka), { value: text });
  const producer = kafka.producer({ transactionalId: newName("shop") });
  const send = (values: readonly string[]): Promise<unknown> =>
    producer.transaction(async (transaction) => {
      await Promise.all(values.map((value) => transaction.send(jobs, { value })));
    });
  await send(["first"]);
  const aborted = producer.transaction(async (transaction) => {
    await transaction.send(jobs, { value: "aborted" });
    throw new Error("on purpose");
  });
  await errorOf(aborted);
  // More than the 2000 offsets beyond an unacknowledged marker that a broker delivers.
  for (let i = 0; i < 5; i++) await send(numbers(500));
  await producer.close();
  const group = newName("queue");
  const queue = kafka.queue(group);
  const values: (string | null)[] = [];
  const beganMs = Date.now();
  const running = queue.run(jobs, ({ value }) => values.push(value), { concurrency: 300 });
  await until(() => values.length >= 2501);
  await queue.close();
  await running;
  assert.equal(values, ["first", ...Array.from({ length: 5 }, () => numbers(500)).flat()]);
  assert.ok(Date.now() - beganMs < 30_000, "a lock has had to expire");
});

test("a pattern selects topics, and a handler runs in its record's trace", async () => {
  const trace = new AsyncLocalStorage<string>();
  const kafka = connect(brokers.address, {
    propagator: {
      inject: (headers) => void (headers["traceparent"] = trace.getStore() ?? "none"),
      within: (headers, handle) => trace.run(headers["traceparent"] ?? "none", handle),
    },
  });
  const names: string[] = [];
  for (const id of ["a", "b"]) names.push((await trace.run(id, newJobs, kafka, [id, id], 2)).name);
  const seen: string[] = [];
  const queue = kafka.queue(newName("queue"));
  const pattern = topicPattern((name) => names.includes(name), { value: text });
  const running = queue.run(pattern, ({ value }) => seen.push(`${value} in ${trace.getStore()}`));
  await until(() => seen.length === 4);
  await kafka.close();
  await running;
  assert.equal(seen.sort(), ["a in a", "a in a", "b in b", "b in b"]);
});

test("the name of a consumer group is rejected with a remedy", async ({ kafka }) => {
  const jobs = await newJobs(kafka, ["one"]);
  const group = newName("taken");
  const consumer = kafka.consumer(group);
  const stop = new AbortController();
  await consumer.run(jobs, () => stop.abort(), { signal: stop.signal });
  const queue = kafka.queue(group);
  const error = await errorOf(queue.run(jobs, () => undefined));
  await consumer.close();
  assert.instance(error, BrokerRefused);
  assert.match((error as Error).message, /^Cannot run queue "taken-.*choose another name$/);
  assert.is(queue.health, "ended");
});

test.run();

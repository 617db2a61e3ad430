// The APIs that give records to an application, behind one interface. To test another API against
// all habits, add it to `APIS`.

import { sleep } from "@odradek/base";
import { type RecordBatch, type Topic, text } from "@odradek/client";
import { store, streams, topology } from "@odradek/streams";
import { GroupCommits } from "../../packages/kafkajs/connection/group_commits.ts";
import { openSession } from "../../packages/kafkajs/connection/session.ts";
import { createConsumer } from "../../packages/kafkajs/consumer/consumer.ts";
import { createLogger } from "../../packages/kafkajs/logging/logger.ts";
import { logLevel } from "../../packages/kafkajs/types/enums.ts";
import type { Application } from "./application.ts";
import { GROUP } from "./stage.ts";

export interface Usage {
  readonly topic: Topic<string, string>;
  readonly handle: (value: number, context?: { readonly signal: AbortSignal }) => unknown;
  readonly signal: AbortSignal;
  readonly reset: "earliest" | "latest";
}

export interface Reader {
  /** Resolves after a stop, and rejects with an error that ends the reading. */
  readonly running: Promise<unknown>;
  /** The object that has `health` and `close`, if the API has one. */
  readonly owner?: { readonly health: string; close(): Promise<void> } | undefined;
}

export type Trait =
  /** Calls a handler again that has thrown. Otherwise the error ends the reading. */
  | "retries"
  /** Gives its handlers a signal, and writes dead letters. */
  | "dispatches"
  /** Commits offsets, and has the option `reset`. */
  | "commits"
  /** Uses the application's `Cluster`, with its serdes and warnings. */
  | "native";

export interface Api {
  readonly name: string;
  readonly traits: readonly Trait[];
  start(
    app: Pick<Application, "kafka" | "brokers"> & { ports: Partial<Application["ports"]> },
    usage: Usage,
  ): Reader;
}

/** Shortens the wait for a killed member. */
const SESSION_TIMEOUT_MS = 10_000;
const MEMBER = { sessionTimeoutMs: SESSION_TIMEOUT_MS };

async function loop(
  batches: AsyncIterable<RecordBatch<string, string>>,
  { handle }: Usage,
): Promise<void> {
  for await (const batch of batches)
    for await (const { value } of batch) await handle(Number(value));
}

function runArguments({ topic, handle, signal }: Usage) {
  const handler = ({ value }: { value: unknown }, context: { signal: AbortSignal }): unknown =>
    handle(Number(value), context);
  return [topic, handler, { signal, concurrency: 20, deadLetters: "dead" }] as const;
}

const startTable: Api["start"] = ({ kafka }, { topic, handle, signal }) => {
  let owner: Reader["owner"];
  const follow = async (): Promise<unknown> => {
    const table = await kafka.table(topic, { signal, onChange: ({ key }) => handle(Number(key)) });
    owner = table;
    while (table.health !== "ended") await sleep(kafka.clock, 100);
    // This throws if the table has failed.
    return table.size;
  };
  const running = follow().catch((error: Error) => {
    // A load that is cancelled rejects.
    if (!signal.aborted && !error.message.endsWith("is closed")) throw error;
  });
  return {
    running,
    get owner() {
      return owner;
    },
  };
};

const startKafkajs: Api["start"] = ({ brokers, ports }, { topic, handle, signal, reset }) => {
  const logger = createLogger({ level: logLevel.NOTHING, logCreator: () => () => undefined });
  const options = { part: "consumer", logger, groupCommits: new GroupCommits() } as const;
  const session = openSession({ brokers: [...brokers] }, options, ports);
  const consumer = createConsumer(session, { groupId: GROUP, sessionTimeout: SESSION_TIMEOUT_MS });
  const stopped = new Promise((resolve) => signal.addEventListener("abort", resolve));
  const run = async (): Promise<void> => {
    await consumer.connect();
    await consumer.subscribe({ topics: [topic.name], fromBeginning: reset === "earliest" });
    await Promise.all([
      consumer.run({
        eachMessage: async ({ message }) => void (await handle(Number(`${message.value}`))),
      }),
      stopped.then(() => consumer.disconnect()),
    ]);
  };
  return { running: run() };
};

export const APIS: readonly Api[] = [
  {
    name: "read",
    traits: ["native"],
    start: ({ kafka }, usage) => ({
      running: loop(kafka.read(usage.topic, { signal: usage.signal }), usage),
    }),
  },
  {
    name: "batches",
    traits: ["native", "commits"],
    start({ kafka }, usage) {
      const owner = kafka.consumer(GROUP, { ...MEMBER, reset: usage.reset });
      return { owner, running: loop(owner.batches(usage.topic, { signal: usage.signal }), usage) };
    },
  },
  {
    name: "run",
    traits: ["native", "commits", "retries", "dispatches"],
    start({ kafka }, usage) {
      const owner = kafka.consumer(GROUP, { ...MEMBER, reset: usage.reset });
      return { owner, running: owner.run(...runArguments(usage)) };
    },
  },
  {
    name: "processor",
    traits: ["native", "commits", "retries", "dispatches"],
    start({ kafka }, usage) {
      const owner = kafka.processor(GROUP, { ...MEMBER, reset: usage.reset });
      return { owner, running: owner.run(...runArguments(usage)) };
    },
  },
  {
    name: "streams",
    traits: ["native", "commits", "retries", "dispatches"],
    start({ kafka }, usage) {
      const [input, handler, options] = runArguments(usage);
      const last = store("last", { value: text });
      const storing = topology(GROUP).on(input, { last }, (record, context) => {
        context.state.last.set(record.value ?? "");
        return handler(record, context);
      });
      const owner = streams(kafka, storing, { ...MEMBER, reset: usage.reset });
      return { owner, running: owner.run(options) };
    },
  },
  {
    name: "queue",
    traits: ["native", "retries", "dispatches"],
    start({ kafka }, usage) {
      const owner = kafka.queue(GROUP);
      return { owner, running: owner.run(...runArguments(usage)) };
    },
  },
  { name: "table", traits: ["native"], start: startTable },
  { name: "kafkajs", traits: ["commits", "retries"], start: startKafkajs },
];

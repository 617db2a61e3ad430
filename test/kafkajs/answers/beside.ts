// Runs the same calls with kafkajs and with @odradek/kafkajs, each on a broker of its own, and
// compares what they answer field by field.

import { createRequire } from "node:module";
import * as odradek from "@odradek/kafkajs";
import { protocolError } from "@odradek/kafkajs/errors/protocol_errors";
import { startBroker, type TestBroker } from "@odradek/testing";
import * as kafkajs from "kafkajs";
import * as assert from "uvu/assert";
import { KAFKAJS_TIMEOUTS } from "../timeouts.ts";

export type KafkaJs = typeof kafkajs;

/** Returns what is compared; what it throws is compared, too. */
export type Call = (kafka: kafkajs.Kafka, client: KafkaJs, broker: TestBroker) => Promise<unknown>;

export const CONFIG = {
  ...KAFKAJS_TIMEOUTS,
  retry: { retries: 1, initialRetryTime: 5, factor: 0 },
  logLevel: 0,
};

const { errorCodes } = createRequire(import.meta.url)("kafkajs/src/protocol/error") as {
  readonly errorCodes: readonly { readonly code: number; readonly message: string }[];
};

/** Replaces each protocol error message of kafkajs with ours for the same code. */
function withOwnMessages(text: string): string {
  return errorCodes.reduce(
    (result, { code, message }) => result.replaceAll(message, protocolError(code).message),
    text,
  );
}

/** Calls are made in their order. All that kafkajs answers has to be in our answers. */
export async function assertSameAnswers(calls: Readonly<Record<string, Call>>): Promise<void> {
  const ours = odradek as unknown as KafkaJs;
  const [expected, answered] = await Promise.all([answers(kafkajs, calls), answers(ours, calls)]);
  const told = (answer: unknown): string => JSON.stringify(answer, null, 1) ?? "nothing";
  const all = Object.keys(calls).map((name) => {
    const answer = partOf(answered[name], expected[name]);
    const theirs = withOwnMessages(told(expected[name]));
    return { name, ours: `${name}: ${told(answer)}`, theirs: `${name}: ${theirs}` };
  });
  const different = all.filter(({ ours, theirs }) => ours !== theirs);
  const join = (which: "ours" | "theirs") => different.map((one) => one[which]).join("\n");
  assert.is(join("ours"), join("theirs"));
}

async function answers(
  client: KafkaJs,
  calls: Readonly<Record<string, Call>>,
): Promise<Record<string, unknown>> {
  const broker = await startBroker();
  const kafka = new client.Kafka({ ...CONFIG, brokers: [broker.address] });
  const all: Record<string, unknown> = {};
  for (const [name, call] of Object.entries(calls)) {
    try {
      all[name] = plain(await call(kafka, client, broker));
    } catch (error) {
      all[name] = { thrown: plain(error) };
    }
  }
  await broker.close();
  return all;
}

/** As objects without classes, that of an error as its name. */
function plain(value: unknown): unknown {
  if (value instanceof Error) {
    const { name, message, cause } = value;
    return plainFields({ ...value, name, message, cause });
  }
  if (Array.isArray(value)) return value.map(plain);
  if (value instanceof Uint8Array) return `bytes ${Buffer.from(value).toString("hex")}`;
  return typeof value === "object" && value !== null ? plainFields(value) : value;
}

function plainFields(value: object): object {
  const fields = Object.entries(value).filter(([key]) => key !== "stack");
  return Object.fromEntries(fields.map(([key, one]) => [key, plain(one)]).sort());
}

/** Without the fields that the other lacks: ours may tell more. */
function partOf(value: unknown, other: unknown): unknown {
  if (Array.isArray(value) && Array.isArray(other)) {
    return value.map((one, i) => partOf(one, other[i]));
  }
  const areObjects = [value, other].every((one) => typeof one === "object" && one !== null);
  if (!areObjects) return value;
  const kept = Object.entries(value as object).filter(([key]) => key in (other as object));
  return Object.fromEntries(
    kept.map(([key, one]) => [key, partOf(one, (other as Record<string, unknown>)[key])]),
  );
}

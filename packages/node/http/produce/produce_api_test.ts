// Tests the limit on users with requests in progress, with brokers that never respond.

import { systemClock } from "@odradek/base";
import { type HttpApp, type HttpRequest, jsonResponse, serveLocal } from "@odradek/http";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ProduceApiOptions } from "./produce_api.ts";
import { withProduceApi } from "./with_produce.ts";

const test = suite("http/produce/produce_api");

const USERS_MAX = 64;
const logger = { debug: () => undefined, error: assert.unreachable };

function post(app: HttpApp, name: string, body: object) {
  const format = "value_schema" in body ? "avro" : "json";
  const request = {
    method: "POST",
    target: "/topics/t",
    headers: new Map([["content-type", `application/vnd.kafka.${format}.v2+json`]]),
    body: Buffer.from(JSON.stringify(body)),
    principal: { type: "User", name },
    clientAddress: "127.0.0.1",
  };
  return serveLocal(app, request, logger);
}

test("a request that exceeds the limit on users registers no schema", async () => {
  const allSent = Promise.withResolvers<void>();
  let sentCount = 0;
  const send = (): Promise<never> => {
    if (++sentCount === USERS_MAX) allSent.resolve();
    return new Promise(() => undefined);
  };
  const registered: string[] = [];
  const registry = {
    async handle({ segments }: HttpRequest) {
      const isLookup = segments.length === 2;
      if (isLookup) return jsonResponse({ error_code: 40401, message: "" }, { status: 404 });
      if (segments[0] === "subjects") registered.push(segments.join("/"));
      return jsonResponse({ id: 1, is_compatible: true });
    },
    dryRun: async () => jsonResponse({ id: 1 }),
    close: async () => undefined,
  };
  const access = {
    identify: async ({ principal }: HttpRequest) => ({ principal, credentials: principal }),
    authorize: () => true,
  };
  const view = { topics: new Map() };
  const connect = () => ({ view, producer: () => ({ send }), destroy: () => undefined });
  const rules = { partitionCount: 1, batchBytesMax: 1000, isCompacted: false, schemaRules: [] };
  const app = withProduceApi({
    context: { access, connect, logger, clock: systemClock },
    registry,
    rulesOf: async () => rules,
    memoryBytes: 2 ** 20,
  } as unknown as ProduceApiOptions);
  for (let i = 0; i < USERS_MAX; i++) void post(app, `user${i}`, { records: [{}] });
  await allSent.promise;
  const late = await post(app, "late", { value_schema: '"long"', records: [{ value: 1 }] });
  await app.close();
  assert.is(late.status, 503);
  assert.match(Buffer.from(late.body).toString(), "64 other users");
  assert.equal(registered, []);
});

test("the values of a body are limited and reserved before it is parsed", async () => {
  const principal = { type: "User", name: "a" };
  const identify = async () => ({ principal, credentials: principal });
  const outcomeOf = async (value: unknown, memoryBytes: number): Promise<string> => {
    const app = withProduceApi({
      context: { access: { identify, authorize: () => true }, logger },
      rulesOf: async () => ({}),
      memoryBytes,
    } as unknown as ProduceApiOptions);
    // The parser rejects the unknown field, so status 422 shows that the body was parsed.
    const { status, body } = await post(app, "a", { unknown: value });
    return `${status} ${Buffer.from(body)}`;
  };
  const zeros = (length: number): number[] => new Array(length).fill(0);
  assert.match(await outcomeOf(zeros(249_999), 2 ** 27), /^413 .*more than 250000 JSON values/);
  assert.match(await outcomeOf([...zeros(249_996), [], {}], 2 ** 27), /^422 /);
  assert.match(await outcomeOf(zeros(50_000), 2 ** 20), /^413 .*send fewer at once/);
  assert.match(await outcomeOf(['\\"', ",".repeat(150_000)], 2 ** 20), /^422 /);
});

test.run();

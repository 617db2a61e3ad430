// When the serdes report that they can decode.

import { StringValueSchema } from "@bufbuild/protobuf/wkt";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { avro } from "./avro/serde.ts";
import { jsonSchema } from "./json_schema/serde.ts";
import { protobuf } from "./protobuf/serde.ts";
import { failureOf, MemoryRegistry, ORDERS } from "./testing/memory_registry.ts";

const test = suite("serde readiness");

const errorResponse = (status: number): Response =>
  Response.json({ error_code: status, message: "no" }, { status });

test("one request shows whether the registry serves the client", async () => {
  const server = new MemoryRegistry();
  const registry = server.client({ retries: 4 });
  for (const serde of [avro(registry), protobuf(registry, StringValueSchema)]) {
    for (const status of [200, 403, 404, 422]) {
      server.override = () => errorResponse(status);
      await serde.ready?.();
    }
    const proxyPage = new Response("<html>", { status: 404 });
    for (const response of [...[401, 429, 503].map(errorResponse), proxyPage]) {
      server.override = () => response;
      await failureOf(() => serde.ready?.());
    }
  }
  assert.is(server.requests.length, 16);
});

test("a serde that can decode without the registry is ready during an outage", async () => {
  const server = new MemoryRegistry();
  const cached = avro(server.client(), "string");
  await cached.decode((await cached.encode("a", ORDERS)) as Uint8Array, ORDERS);
  server.override = () => errorResponse(503);
  await cached.ready?.();
  await jsonSchema(server.client(), { type: "string" }).ready?.();
  const references = [{ name: "a.json", subject: "a", version: 1 }];
  const referring = jsonSchema(server.client(), { $ref: "a.json" }, { references });
  await failureOf(() => referring.ready?.());
});

test.run();

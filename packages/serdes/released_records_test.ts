// Records that the first release of the serdes wrote decode as they did there. The fixture has that
// release's schemas, bytes and results, and must never be regenerated with later code.

import { readFileSync } from "node:fs";
import { inspect } from "node:util";
import type { Serde } from "@odradek/client";
import { parseSchema } from "@odradek/schemas";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ofType } from "./framing.ts";
import {
  avro,
  jsonSchema,
  protobuf,
  recordDecoder,
  type SchemaRegistryClient,
  type SchemaVersion,
} from "./mod.ts";
import { MemoryRegistry, ORDERS } from "./testing/memory_registry.ts";

const test = suite("records of released serdes");

interface ReleasedRecord {
  readonly version: SchemaVersion;
  readonly recordName?: string;
  readonly base64: string;
  /** The serde's result, as `inspect` prints it. */
  readonly value: string;
  readonly json: string;
}

function serdesOf(
  registry: SchemaRegistryClient,
  { version: { schemaType: type, schema: text }, recordName }: ReleasedRecord,
): Pick<Serde<unknown>, "decode">[] {
  if (type === "AVRO") return [avro(registry, text), avro(registry)];
  if (type === "JSON") return [jsonSchema(registry, text)];
  const schema = ofType(type, parseSchema({ type, text }));
  const all = schema.recordNames.flatMap((name) => schema.registry.getMessage(name) ?? []);
  const own = all.filter(({ typeName }) => typeName === recordName);
  return [protobuf(registry, all), protobuf(registry, own)];
}

test("serdes and the record decoder return the same values", async () => {
  const fixture = readFileSync(new URL("testing/released_records.jsonl", import.meta.url), "utf8");
  for (const line of fixture.trim().split("\n")) {
    const record = JSON.parse(line) as ReleasedRecord;
    const [server, bytes] = [new MemoryRegistry(), Buffer.from(record.base64, "base64")];
    server.versions.push(record.version);
    for (const serde of serdesOf(server.client(), record)) {
      const value = await serde.decode(bytes, ORDERS);
      assert.is(inspect(value, { depth: null, compact: true, breakLength: 1 / 0 }), record.value);
    }
    assert.is((await recordDecoder(server.client()).decode(bytes, ORDERS))?.json, record.json);
  }
});

test.run();

// Exchanges records with another client through a node's registry, in both directions.
//
// The client's program is run as `PROGRAM write|read URL FIXTURES`, and converts one JSON line of
// its input to one of its output: a case with a `value` to the `bytes` and `header` of a record, in
// hex, or the reverse. It registers `address.*` as a reference of each schema. The URL has the
// credentials of a user with only a producer's ACLs, or only a consumer's.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { DescMessage } from "@bufbuild/protobuf";
import type { Acl, Serde, SerdeContext } from "@odradek/client";
import { parseSchema } from "@odradek/schemas";
import type { ProtobufSchema } from "@odradek/schemas/protobuf/protobuf_schema";
import { SCHEMA_ID_HEADERS } from "@odradek/schemas/wire";
import {
  avro,
  jsonSchema,
  protobuf,
  recordDecoder,
  type SchemaRegistryClient,
  schemaRegistry,
} from "@odradek/serdes";
import { startBroker, type TestBroker } from "@odradek/testing";
import { deepStrictEqual } from "node:assert";
import { runCommand } from "../harness/run_command.ts";

export const FIXTURES = fileURLToPath(new URL("fixtures", import.meta.url));
const VALUE = { id: "o-1", total: -120, tags: ["a", "żółć"], address: { city: "Prague" } };
const USERS = { admin: "a", producer: "p", consumer: "c" };
const AUTHORIZER = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:admin;User:ANONYMOUS",
};

export interface ExchangeCase {
  /** The fixture with the schema. */
  readonly file: "order.avsc" | "order.json" | "order.proto" | "refund.proto";
  readonly message?: "shop.Order" | "shop.Refund.Line" | "shop.Refund.Note";
  readonly isInHeader?: boolean;
  /** The peer compiles the registry's text, which therefore must have `map<>`. */
  readonly needsMaps?: boolean;
}

interface Written {
  readonly bytes: string;
  readonly header?: string | null;
}

export async function exchangeRecords(
  [command = "", ...args]: readonly string[],
  given: readonly ExchangeCase[],
): Promise<string> {
  await using broker = await startBroker({
    registry: true,
    sasl: { users: USERS },
    config: AUTHORIZER,
  });
  await createAcls(broker);
  const urlOf = (user: keyof typeof USERS): string =>
    broker.registryUrl.replace("://", `://${user}:${USERS[user]}@`);
  const registry = schemaRegistry(urlOf("producer"));
  const run = async <T>(verb: string, lines: readonly object[]): Promise<T[]> => {
    const input = lines.map((line) => `${JSON.stringify(line)}\n`).join("");
    const url = urlOf(verb === "write" ? "producer" : "consumer");
    const output = await runCommand(command, [...args, verb, url, FIXTURES], { input });
    return output
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as T);
  };
  const cases = given.map((one, i) => ({ ...one, topic: `theirs-${i}` }));
  const theirs = await run<Written>(
    "write",
    cases.map((one) => ({ ...one, value: VALUE })),
  );
  const ours: object[] = [];
  for (const [i, one] of cases.entries()) {
    const serde = serdeOf(registry, one);
    await checkRead(registry, serde, { ...one, ...(theirs[i] as Written) });
    const topic = `ours-${i}`;
    ours.push({ ...one, topic, ...(await write(serde, topic)) });
    const their = await registry.version(`${one.topic}-value`);
    const our = await registry.version(`${topic}-value`);
    // The serde declares map entries only for a type that follows them; a descriptor always does.
    const isRespelled = one.message === "shop.Refund.Line" && their.schema.includes("map_entry");
    const found = isRespelled ? await registry.lookup(their.subject, our) : our;
    deepStrictEqual([found?.id, our.references.length], [their.id, 1], `ids of ${nameOf(one)}`);
  }
  deepStrictEqual(
    await run("read", ours),
    cases.map(() => VALUE),
  );
  return `both directions, with ACLs, references and equal ids: ${cases.map(nameOf).join(", ")}`;
}

/** The producer also registers the references. The consumer has no ACL for them. */
async function createAcls(broker: TestBroker): Promise<void> {
  await using cluster = broker.connect();
  const allow = (user: string, operation: Acl["operation"], resourceName: string): Acl => ({
    resourceType: "topic",
    resourceName,
    patternType: "prefixed",
    principal: `User:${user}`,
    host: "*",
    operation,
    permission: "allow",
  });
  await cluster.admin.createAcls([
    ...["theirs-", "ours-", "address."].map((prefix) => allow("producer", "write", prefix)),
    allow("consumer", "read", "ours-"),
  ]);
}

function nameOf({ file, message, isInHeader }: ExchangeCase): string {
  return `${message?.replace("shop.", "Protobuf ") ?? file}${isInHeader ? " (header)" : ""}`;
}

function serdeOf(
  registry: SchemaRegistryClient,
  { file, message, isInHeader, needsMaps }: ExchangeCase,
): Serde<unknown> {
  const fixture = (name: string): string => readFileSync(join(FIXTURES, name), "utf8");
  const options = { schemaId: isInHeader ? "header" : "prefix" } as const;
  if (message !== undefined) {
    const dependencies = [{ name: "address.proto", text: fixture("address.proto") }];
    const schema = parseSchema({ type: "PROTOBUF", text: fixture(file), dependencies });
    const type = (schema as ProtobufSchema).registry.getMessage(message) as DescMessage;
    const numbering = needsMaps ? ({ mapEntries: "counted" } as const) : {};
    return protobuf(registry, type, { ...options, ...numbering }) as Serde<unknown>;
  }
  const subject = file.replace("order", "address");
  const isAvro = file === "order.avsc";
  const references = [{ name: isAvro ? "shop.Address" : subject, subject, version: 1 }];
  const args = [registry, fixture(file), { ...options, references }] as const;
  return isAvro ? avro(...args) : jsonSchema(...args);
}

async function checkRead(
  registry: SchemaRegistryClient,
  serde: Serde<unknown>,
  record: ExchangeCase & Written & { readonly topic: string },
): Promise<void> {
  const { topic, header, message } = record;
  deepStrictEqual(typeof header === "string", record.isInHeader === true);
  const headers = header
    ? [{ key: SCHEMA_ID_HEADERS.value, value: Buffer.from(header, "hex") }]
    : [];
  const [bytes, about] = [Buffer.from(record.bytes, "hex"), { topic, isKey: false, headers }];
  const decoded = await serde.decode(bytes, about);
  const plain = JSON.stringify(decoded, (key, value) => (key === "$typeName" ? undefined : value));
  deepStrictEqual(JSON.parse(plain), VALUE);
  const generic = await recordDecoder(registry).decode(bytes, about);
  deepStrictEqual(JSON.parse(generic?.json ?? ""), VALUE);
  if (message !== undefined) deepStrictEqual(generic?.recordName, message);
}

async function write(serde: Serde<unknown>, topic: string): Promise<Written> {
  let header: string | null = null;
  const hex = (content: unknown): string => Buffer.from(content as Uint8Array).toString("hex");
  const setHeader: SerdeContext["setHeader"] = (_, value) => {
    header = value === undefined ? null : hex(value);
  };
  const bytes = hex(await serde.encode(VALUE, { topic, isKey: false, headers: [], setHeader }));
  return { bytes, header };
}

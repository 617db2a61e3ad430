// The topics, groups, users and traffic of a small shop, so that every page has something to show.

import { setTimeout as delay } from "node:timers/promises";
import { systemRandom } from "@odradek/base";
import { topologyOf } from "@odradek/broker/testing/groups/streams_bench";
import {
  type Acl,
  type Cluster,
  DEAD_LETTER_HEADERS,
  type ProducerRecord,
  topic as topicNamed,
  unwrap,
} from "@odradek/client";
import { ShareConsumer } from "@odradek/client/queue/share_consumer";
import { randomSalt, saltedPassword } from "@odradek/network/security/sasl/scram";
import { recordEncoder, type SchemaRegistryClient } from "@odradek/serdes";
import { StreamsMember } from "../integration/group_tools/members.ts";
import type { DemoCluster } from "./demo_cluster.ts";
import { sendEach } from "./secured.ts";

const PARTITIONS = {
  "orders": 12,
  "orders.dead": 1,
  "payments": 6,
  "page-views": 24,
  "inventory": 6,
  "shipments": 3,
  "emails": 3,
  "customers": 6,
  "audit-log": 3,
};
const CITIES = ["Prague", "Lisbon", "Oslo", "Vienna", "Porto", "Ghent", "Turin"];
const PATHS = ["/", "/cart", "/search?q=thread", "/products/spool", "/checkout"];
const AGENT = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";
const TICK_MS = 250;

function pick<T>(choices: readonly T[]): T {
  return choices[systemRandom.below(choices.length)] as T;
}

function order(number: number): ProducerRecord {
  const value = {
    id: `ord-${number}`,
    status: pick(["placed", "placed", "paid", "shipped"]),
    total: (500 + systemRandom.below(20_000)) / 100,
    customer: { id: 4000 + systemRandom.below(900), city: pick(CITIES) },
    items: [{ sku: `SP-${100 + systemRandom.below(60)}`, quantity: 1 + systemRandom.below(4) }],
  };
  const headers = [
    { key: "content-type", value: "application/json" },
    { key: "trace-id", value: Buffer.from(systemRandom.bytes(16)).toString("hex") },
  ];
  return { topic: "orders", key: value.id, value: JSON.stringify(value), headers };
}

/** A fifth of the views come from one crawler, which makes its partition hot. */
function pageView(): ProducerRecord {
  const key = systemRandom.below(5) === 0 ? "crawler" : `session-${systemRandom.below(5000)}`;
  const value = { path: pick(PATHS), city: pick(CITIES), agent: AGENT };
  return { topic: "page-views", key, value: JSON.stringify(value) };
}

function deadLetter(offset: number): ProducerRecord {
  const source = { topic: "orders", partition: "0", offset: `${offset}`, group: "fulfillment" };
  const fields = Object.entries({ ...source, message: "Warehouse API timed out after 5000 ms" });
  const headers = fields.map(([name, value]) => {
    return { key: DEAD_LETTER_HEADERS[name as keyof typeof DEAD_LETTER_HEADERS], value };
  });
  return { ...order(10_000 + offset), topic: "orders.dead", headers };
}

async function createAccess({ admin }: Cluster): Promise<void> {
  for (const user of ["checkout", "fulfillment", "analytics"]) {
    const salting = { salt: randomSalt(systemRandom), iterations: 4096 };
    const salted = saltedPassword("SCRAM-SHA-512", `${user}-secret`, salting);
    await admin.alterScramUser({
      user,
      set: [{ mechanism: "SCRAM-SHA-512", ...salting, saltedPassword: salted }],
    });
  }
  const allow = (user: string, operation: Acl["operation"], resourceName: string): Acl => {
    return {
      principal: `User:${user}`,
      permission: "allow",
      operation,
      resourceType: "topic",
      resourceName,
    };
  };
  await admin.createAcls([
    allow("checkout", "write", "orders"),
    allow("checkout", "write", "payments"),
    { ...allow("fulfillment", "read", "orders"), patternType: "prefixed" },
    { ...allow("fulfillment", "read", "fulfillment"), resourceType: "group" },
    allow("analytics", "read", "*"),
    { ...allow("analytics", "read", "payments"), permission: "deny" },
  ]);
  await admin.alterQuotas([
    {
      entity: { user: "analytics" },
      set: { consumer_byte_rate: 20 << 20, request_percentage: 50 },
    },
    { entity: { "client-id": null }, set: { producer_byte_rate: 50 << 20 } },
  ]);
}

const SHIPMENT_FIELDS = [
  { name: "orderId", type: "string" },
  { name: "carrier", type: { type: "enum", name: "Carrier", symbols: ["POST", "COURIER"] } },
];

async function createSchemas(registry: SchemaRegistryClient, cluster: Cluster): Promise<void> {
  const weight = { name: "weightGrams", type: "int", default: 0 };
  for (const fields of [SHIPMENT_FIELDS, [...SHIPMENT_FIELDS, weight]]) {
    const schema = JSON.stringify({ type: "record", name: "Shipment", namespace: "shop", fields });
    await registry.register("shipments-value", { schema });
  }
  const schema = 'syntax = "proto3"; package shop; message Refund { string order_id = 1; }';
  await registry.register("refunds-value", { schemaType: "PROTOBUF", schema });
  const encoder = await recordEncoder(registry, await registry.version("shipments-value"));
  const shipments = Array.from({ length: 30 }, (_, i) => {
    const key = `ord-${10_000 + i}`;
    const shipment = {
      orderId: key,
      carrier: pick(["POST", "COURIER"]),
      weightGrams: 250 + 35 * i,
    };
    return { topic: "shipments", key, value: encoder.encode(JSON.stringify(shipment)) };
  });
  await using producer = cluster.producer();
  await sendEach(producer, shipments);
}

/** Creates the topics, the first records, users, schemas, and a group without members. */
export async function seedShop(demo: DemoCluster): Promise<void> {
  const cluster = demo.connect();
  const { admin } = cluster;
  const topics = Object.entries(PARTITIONS).map(([name, partitions]) => {
    return { name, partitions, replicationFactor: 3, configs: { "min.insync.replicas": "2" } };
  });
  for (const outcome of (await admin.createTopics(topics)).values()) unwrap(outcome);
  await using producer = cluster.producer();
  const timestamp = Date.now() - 47 * 60_000;
  await sendEach(producer, [
    ...Array.from({ length: 600 }, (_, i) => ({
      ...order(10_000 + i),
      timestamp: timestamp + 4000 * i,
    })),
    ...Array.from({ length: 7 }, (_, i) => deadLetter(i)),
    ...Array.from({ length: 900 }, (_, i) => ({
      topic: "customers",
      key: `${4000 + i}`,
      value: JSON.stringify({ city: pick(CITIES) }),
    })),
  ]);
  const offsets = Array.from({ length: 12 }, (_, partition) => ({
    topic: "orders",
    partition,
    offset: 10,
  }));
  await admin.alterGroupOffsets("nightly-export", offsets);
  await createAccess(cluster);
  await createSchemas(demo.registry, cluster);
}

async function produce(demo: DemoCluster, scale: number, signal: AbortSignal): Promise<void> {
  const [checkout, tracker] = [
    demo.connect("checkout-api").producer(),
    demo.connect("web-tracker").producer(),
  ];
  // Light traffic has fewer requests instead of smaller ones, which saves CPU time.
  const tickMs = TICK_MS / Math.min(1, scale);
  for (let number = 10_600; !signal.aborted; await delay(tickMs)) {
    const seconds = Date.now() / 1000;
    const wave =
      Math.max(1, scale) * (1 + 0.3 * Math.sin(seconds / 23) + 0.12 * Math.sin(seconds / 5));
    const some = (count: number, make: () => ProducerRecord) =>
      Array.from({ length: Math.ceil(count * wave) }, make);
    const event = (topic: string) => () => ({ ...order(systemRandom.below(number)), topic });
    await Promise.allSettled([
      sendEach(checkout, [
        ...some(12, () => order(number++)),
        ...some(7, event("inventory")),
        ...some(2, event("emails")),
      ]),
      sendEach(tracker, some(60, pageView)),
    ]);
  }
}

/** A streams group that commits a little less than is produced, and so falls behind. */
async function stream(cluster: Cluster, signal: AbortSignal): Promise<void> {
  const member = new StreamsMember(cluster, "stock-levels", "thread-1");
  await member.heartbeat({ topology: topologyOf({ 0: { sourceTopics: ["inventory"] } }) });
  for (let offset = 0; !signal.aborted; await delay(1000)) {
    await member.heartbeat();
    offset++;
    const offsets = Array.from({ length: 6 }, (_, partition) => ({
      topic: "inventory",
      partition,
      offset,
    }));
    // A commit is rejected while the assignment changes.
    await member.commit(offsets).catch(() => undefined);
  }
}

/** Runs producers and a group of each type until the signal aborts. They end with the cluster. */
export function runShop(demo: DemoCluster, scale: number, signal: AbortSignal): void {
  const handle = (): void => undefined;
  const consume = (groupId: string, topic: string, groupProtocol: "classic" | "consumer") =>
    demo
      .connect(`${groupId}-service`)
      .consumer(groupId, { groupProtocol, autoCommitMs: 1000 })
      .run(topicNamed(topic), handle, { signal });
  void Promise.allSettled([
    produce(demo, scale, signal),
    consume("fulfillment", "orders", "consumer"),
    consume("fulfillment", "orders", "consumer"),
    consume("analytics", "page-views", "classic"),
    new ShareConsumer(demo.connect("mailer"), "email-senders").run(topicNamed("emails"), handle, {
      signal,
    }),
    stream(demo.connect("stock-levels-app"), signal),
  ]);
}

/** Resolves once a transaction has written to `payments`. It stays open. */
export async function openTransaction(cluster: Cluster, transactionalId: string): Promise<void> {
  const written = Promise.withResolvers<unknown>();
  const producer = cluster.producer({ transactionalId, transactionTimeoutMs: 900_000 });
  const open = producer.transaction(async (transaction) => {
    written.resolve(await transaction.send({ ...order(1), topic: "payments" }));
    await new Promise(() => undefined);
  });
  await Promise.race([written.promise, open]);
}

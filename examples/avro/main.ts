// Writes records with two versions of an Avro schema, and reads both with the newer one.

import { connect, topic } from "@odradek/client";
import { avro, schemaRegistry } from "@odradek/serdes";

const total = { name: "total", type: "long" };
// The default lets version 2 read the records of version 1. Without it, the registry rejects v2.
const currency = { name: "currency", type: "string", default: "EUR" };
const v1 = { type: "record", name: "shop.Sale", fields: [total] };
const v2 = { ...v1, fields: [total, currency] };

const registry = schemaRegistry(process.env["SCHEMA_REGISTRY_URL"] ?? "http://localhost:8081");
const oldSales = topic("sales", { value: avro<{ total: number }>(registry, v1) });
const sales = topic("sales", { value: avro<{ total: number; currency: string }>(registry, v2) });

const kafka = connect(process.env["BOOTSTRAP_SERVERS"] ?? "localhost:9092");
try {
  await kafka.admin.createTopics([{ name: sales.name }]);
  const producer = kafka.producer();
  await producer.send(oldSales, { value: { total: 120 } }); // Registers version 1.
  await producer.send(sales, { value: { total: 80, currency: "CZK" } });
  console.log(`versions: ${await registry.versions("sales-value")}`);

  for await (const batch of kafka.read(sales, { until: "end" })) {
    // The serde may have to fetch a schema, so this loop needs `await` too.
    for await (const { value } of batch) console.log(`${value?.total} ${value?.currency}`);
  }
} finally {
  await kafka.close();
}

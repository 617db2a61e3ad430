// Sums the orders of each country every 2 s: a table lookup, a repartition and a window.

import { connect, json, text, topic } from "@odradek/client";
import {
  aggregate,
  aggregates,
  localTable,
  repartition,
  streams,
  topology,
  tumbling,
} from "@odradek/streams";

// Both inputs have the customer as their key.
const customers = topic("customer-countries", { value: text });
const orders = topic("customer-orders", { value: json<{ cents: number }>() });
const revenue = topic("country-revenue", { value: json<{ start: number; cents: number }>() });

const country = localTable(customers);
const byCountry = repartition("by-country", { value: json<number>() });
const sums = aggregate("sums", {
  window: tumbling({ sizeMs: 2000, graceMs: 1000 }),
  ...aggregates.sum,
  onClose: ({ key, start, value }, { send }) =>
    send(revenue, { key, value: { start, cents: value } }),
});

// Without idleMs, a window would stay open until a later order arrives.
const shop = topology("shop", { outputs: [revenue], idleMs: 1000 })
  .on(orders, { country }, ({ value }, { state, send }) => {
    if (value !== null)
      send(byCountry, { key: state.country.get() ?? "unknown", value: value.cents });
  })
  .on(byCountry, { sums }, ({ value }, { state }) => state.sums.add(value ?? 0));

const kafka = connect(process.env["BOOTSTRAP_SERVERS"] ?? "localhost:9092", {
  onWarning: ({ code, message }) => console.log(`${code}: ${message}`),
});
await kafka.admin.createTopics(
  [customers, orders, revenue].map(({ name }) => ({ name, partitions: 1 })),
);
const producer = kafka.producer();
await producer.sendAll(customers, [
  { key: "Karl", value: "CZ" },
  { key: "Frieda", value: "CZ" },
  { key: "Gregor", value: "AT" },
]);
const timestamp = Date.now();
await producer.sendAll(orders, [
  { key: "Karl", value: { cents: 300 }, timestamp },
  { key: "Gregor", value: { cents: 250 }, timestamp },
  { key: "Frieda", value: { cents: 400 }, timestamp },
]);

const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => stop.abort());

async function printRevenue(): Promise<void> {
  const batches = kafka.read(revenue, { signal: stop.signal });
  for await (const batch of batches) {
    for (const { key, value } of batch) console.log(`${key}: ${value?.cents} cents`);
  }
}

try {
  await Promise.all([streams(kafka, shop).run({ signal: stop.signal }), printRevenue()]);
} finally {
  await kafka.close();
}

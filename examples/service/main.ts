// An HTTP service that writes orders to a topic, and a consumer group that ships them.

import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { connect, json, topic } from "@odradek/client";

const orders = topic("shop-orders", { value: json<{ item: string }>() });
const kafka = connect(process.env["BOOTSTRAP_SERVERS"] ?? "localhost:9092");
await kafka.admin.createTopics([{ name: orders.name, partitions: 3 }]);
const producer = kafka.producer();
const consumer = kafka.consumer("shipping");

async function handle({ method, url = "" }: IncomingMessage): Promise<[number, string]> {
  if (url === "/health") return [consumer.health === "reading" ? 200 : 503, consumer.health];
  const item = /^\/orders\/(\w+)$/.exec(url)?.[1];
  if (method !== "POST" || item === undefined) return [404, "use POST /orders/ITEM"];
  try {
    // The response waits until all in-sync replicas have the record.
    await producer.send(orders, { key: randomUUID(), value: { item } }, { timeoutMs: 30_000 });
    return [202, `accepted ${item}`];
  } catch (error) {
    console.error(error);
    return [503, "the order was not confirmed"];
  }
}

const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => stop.abort());

const port = Number(process.env["PORT"] ?? 8080);
const server = createServer(async (request, response) => {
  const [status, message] = await handle(request);
  response.writeHead(status).end(`${message}\n`);
});
await once(server.listen(port, "127.0.0.1"), "listening");
console.log(`listening on http://127.0.0.1:${port}`);

try {
  // If the handler throws, the record is retried, and finally goes to the dead letter topic.
  await consumer.run(orders, ({ value }) => console.log(`shipping ${value?.item}`), {
    concurrency: 3,
    deadLetters: "shop-orders.dead",
    signal: stop.signal,
  });
} finally {
  await once(server.close(), "close");
  await kafka.close(); // Commits the offsets and leaves the group.
}

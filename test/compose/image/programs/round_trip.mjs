// Produces and consumes a record with the module's defaults, and on its SASL_SSL listener.

import { readFileSync } from "node:fs";
import { KafkaContainer } from "@testcontainers/kafka";
import { Kafka } from "kafkajs";
import { Wait } from "testcontainers";

async function roundTrip(port, value, security) {
  const kafka = new Kafka({ brokers: [`localhost:${port}`], logLevel: 0, ...security });
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: "test" })];
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ value }] });
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  const { message } = await new Promise((eachMessage, reject) => {
    setTimeout(reject, 60_000, new Error("No record arrived")).unref();
    consumer.run({ eachMessage }).catch(reject);
  });
  console.log(String(message.value));
  await Promise.all([producer.disconnect(), consumer.disconnect()]);
}

await using plain = await new KafkaContainer("odradek:8.0.0").start();
await roundTrip(plain.getMappedPort(9093), "plaintext");

const read = (name) => readFileSync(`${process.argv[2]}/${name}`);
await using secure = await new KafkaContainer("odradek:8.0.0")
  .withWaitStrategy(Wait.forLogMessage("Kafka Server started"))
  .withSaslSslListener({
    port: 9096,
    sasl: { mechanism: "SCRAM-SHA-512", user: { name: "alice", password: "secret" } },
    keystore: { content: read("server.p12"), passphrase: "changeit" },
  })
  .start();
await roundTrip(secure.getMappedPort(9096), "scram", {
  ssl: { ca: read("ca.pem") },
  sasl: { mechanism: "scram-sha-512", username: "alice", password: "secret" },
});

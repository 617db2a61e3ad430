// What each test does, in JavaScript as a user would write it: code that speaks Kafka by kafkajs, and
// a broker for it alone.

const { startBroker } = require("@odradek/testing");
const { Kafka, logLevel } = require("kafkajs");

/** Writes an order and reads it in a group. Returns what was read. */
exports.sellApples = async (count) => {
  const broker = await startBroker({ topics: ["orders"] });
  const kafka = new Kafka({ brokers: [broker.address], logLevel: logLevel.NOTHING });
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: "shop" })];
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ value: `${count} apples` }] });
  await producer.disconnect();
  await consumer.connect();
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  const order = await new Promise((resolve, reject) => {
    const eachMessage = async ({ message }) => resolve(String(message.value));
    consumer.run({ eachMessage }).catch(reject);
  });
  await consumer.disconnect();
  await broker.close();
  return order;
};

/** Where the timers of the process stand still. The broker has its own, and so has its client. */
exports.sellWithoutTime = async () => {
  const broker = await startBroker({ topics: ["orders"] });
  broker.delay("Produce", 20);
  const kafka = broker.connect();
  const producer = kafka.producer();
  await producer.send({ topic: "orders", value: "apples" });
  await broker.clock.advance(60_000);
  const [{ value }] = await broker.records("orders");
  await producer.close();
  kafka.close();
  await broker.close();
  return value;
};

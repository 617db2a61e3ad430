// The spec of `kafkajs-specs --sample`, which copies it into src/consumer/ of the kafkajs package.

const helpers = require("testHelpers");
const createProducer = require("../producer");
const createConsumer = require("./index");

const TIMEOUT_MS = 240_000;
/** For a busy machine. */
const PATIENCE = { connectionTimeout: 60_000, retry: { retries: 30 } };

async function roundTrip() {
  const topic = helpers.secureRandom();
  const options = () => ({ cluster: helpers.createCluster(PATIENCE), logger: helpers.newLogger() });
  const producer = createProducer(options());
  const consumer = createConsumer({ ...options(), groupId: topic });
  const values = [];
  await producer.connect();
  await producer.send({ topic, messages: [{ value: "sample" }] });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => values.push(`${message.value}`) });
  expect((await helpers.waitForMessages(values))[0]).toBe("sample");
  await Promise.all([producer.disconnect(), consumer.disconnect()]);
}

test("a consumer receives what a producer has sent", roundTrip, TIMEOUT_MS);

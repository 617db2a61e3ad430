// An application of all five libraries. `load` is `require` or `import`.

const assert = require("node:assert/strict");

module.exports = async function run(load) {
  const { connect, Fault, SchemaMismatch, text, topic } = await load("@odradek/client");
  const { jsonSchema, schemaRegistry } = await load("@odradek/serdes");
  const { mapStore, streams, topology } = await load("@odradek/streams");
  const { startBroker } = await load("@odradek/testing");
  assert.equal(typeof (await load("@odradek/kafkajs")).Kafka, "function");
  assert.throws(() => schemaRegistry("no URL"), Fault);

  const broker = await startBroker({ registry: true, topics: [{ name: "in" }, { name: "out" }] });
  const kafka = connect(broker.address);
  const schema = { $schema: "http://json-schema.org/draft-04/schema#", type: "integer" };
  const value = jsonSchema(schemaRegistry(broker.registryUrl), schema);
  const about = { topic: "in", isKey: false, headers: [] };
  await assert.rejects(async () => value.encode("one", about), SchemaMismatch);
  const [input, output] = [topic("in", { value }), topic("out", { value: text })];
  await kafka.producer({ compression: "lz4" }).send(input, { key: "a", value: 21 });

  const { promise: handled, resolve } = Promise.withResolvers();
  const seen = mapStore("seen");
  const doubling = topology("doubling").on(input, { seen }, (record, { state, send }) => {
    // Under Jest, the clone has the classes of another realm.
    state.seen.set("at", [structuredClone({ at: new Date(record.value) }), Buffer.of(1)]);
    send(output, { value: `${record.value * 2}` });
    resolve(state.seen.get("at")[0].at.getTime());
  });
  const application = streams(kafka, doubling, { stateDirectory: "state" });
  const running = application.run();
  assert.equal(await Promise.race([handled, running]), 21);
  await application.close();
  await running;
  await kafka.close();
  await broker.close();
};

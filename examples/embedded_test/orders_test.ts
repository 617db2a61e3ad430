// Each test starts its own in-memory broker, and injects a fault.

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { connect } from "@odradek/client";
import { startBroker } from "@odradek/testing";
import { placeOrder } from "./orders.ts";

async function setUp(context: TestContext) {
  const broker = await startBroker({ topics: ["orders"] });
  const kafka = connect(broker.address);
  context.after(async () => {
    await kafka.close();
    await broker.close();
  });
  return { broker, producer: kafka.producer() };
}

test("an order is written once although its response is lost", async (context) => {
  const { broker, producer } = await setUp(context);
  broker.disconnect("Produce");
  await placeOrder(producer, "tea");
  const values = (await broker.records("orders")).map(({ value }) => value);
  assert.deepEqual(values, ["tea"]);
});

test("an order that the broker rejects fails", async (context) => {
  const { broker, producer } = await setUp(context);
  broker.refuse("Produce", "TOPIC_AUTHORIZATION_FAILED");
  await assert.rejects(placeOrder(producer, "tea"), { error: "TOPIC_AUTHORIZATION_FAILED" });
  assert.deepEqual(await broker.records("orders"), []);
});

// TLS and passwords: who logs in works as everybody else, and who cannot hears why.

import { readFileSync } from "node:fs";
import { BrokerRefused, type ClusterSettings, connect, Fault } from "@odradek/client";
import * as assert from "uvu/assert";
import { brokers, clientSuite, create, firstRecords, textOf } from "./client_suite.ts";

const test = clientSuite("logins");

const { address, ca, sasl } = brokers.secure;
const { username, password } = sasl;
// Not awaited: suites that are loaded would run before the others.
const tls = { ca: readFileSync(ca) };

for (const mechanism of sasl.mechanisms) {
  test(`a client logs in by TLS and ${mechanism}`, async () => {
    const kafka = connect(address, { tls, sasl: { mechanism, username, password } });
    const name = await create(kafka);
    const producer = kafka.producer();
    // Larger than what TLS sends at a time.
    const values = ["a", "b".repeat(100_000), "c"];
    for (const value of values) await producer.send({ topic: name, value });
    await producer.close();
    const found = await firstRecords(kafka, name, { count: values.length });
    assert.equal(
      found.map(({ value }) => textOf(value)),
      values,
    );
    kafka.close();
  });
}

/** The error of a client that cannot get in. */
async function refusal(settings: ClusterSettings): Promise<unknown> {
  const kafka = connect(address, { ...settings, callTimeoutMs: 5000 });
  try {
    return await kafka.admin.listTopics();
  } catch (error) {
    return error;
  } finally {
    kafka.close();
  }
}

test("a client that is not let in hears why", async () => {
  const [mechanism = "PLAIN"] = sasl.mechanisms;
  const login = { mechanism, username, password };
  const wrong = await refusal({ tls, sasl: { ...login, password: "wrong" } });
  assert.instance(wrong, BrokerRefused);
  assert.is((wrong as BrokerRefused).error, "SASL_AUTHENTICATION_FAILED");
  const untrusting = await refusal({ tls: true, sasl: login });
  assert.instance(untrusting, Fault);
  assert.is((untrusting as Fault).kind, "configuration");
  assert.match((untrusting as Fault).message, /certificate is not trusted/);
  const open = await refusal({ sasl: login });
  assert.instance(open, Fault);
  assert.match((open as Fault).message, /requires TLS, but the client uses plaintext/);
});

test.run();

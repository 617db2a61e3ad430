// A test broker with TLS and SASL.

import { once } from "node:events";
import net from "node:net";
import { type ClusterSettings, connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startBroker, type TestBroker } from "../mod.ts";

const test = suite("testing/security");

/** "ok", or the error of a client with exactly these options. */
async function outcome({ address }: TestBroker, settings: ClusterSettings): Promise<string> {
  await using kafka = connect(address, { ...settings, callTimeoutMs: 0 });
  return await kafka.admin.listTopics().then(() => "ok", String);
}

test("a secured broker accepts each mechanism, and rejects a wrong password", async () => {
  const [username, password] = ["a@b.c", 'se"c\\ret ;='];
  const users = { first: "1", [username]: password };
  await using broker = await startBroker({ topics: ["t"], tls: true, sasl: { users } });
  const { tls } = broker;
  for (const mechanism of ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] as const) {
    assert.is(await outcome(broker, { tls, sasl: { mechanism, username, password } }), "ok");
  }
  const sasl = { mechanism: "OAUTHBEARER", token: broker.token("carol") } as const;
  assert.is(await outcome(broker, { tls, sasl }), "ok");
  assert.match(await outcome(broker, { tls: true, sasl }), /certificate is not trusted/);
  const wrong = { mechanism: "PLAIN", username, password: "wrong" } as const;
  assert.match(await outcome(broker, { tls, sasl: wrong }), /Authentication failed/);

  await using kafka = broker.connect();
  broker.disconnect("Produce");
  await kafka.producer().send({ topic: "t", value: "once" });
  assert.equal(
    (await broker.records("t")).map(({ value }) => value),
    ["once"],
  );
});

test("a broker with mutual TLS requires the client certificate", async () => {
  await using broker = await startBroker({ tls: "mutual" });
  assert.is(await outcome(broker, { tls: broker.tls }), "ok");
  assert.match(await outcome(broker, { tls: { ca: broker.tls?.ca } }), /client certificate/);
  // A connection in its handshake does not delay `close`.
  const silent = net.connect(Number(broker.address.split(":")[1]), "127.0.0.1");
  silent.on("error", () => undefined).resume();
  await once(silent, "connect");
  await Promise.all([broker.close(), new Promise((resolve) => silent.once("close", resolve))]);
});

test("startBroker rejects invalid security options", async () => {
  for (const options of [{ tls: {} }, { sasl: true }, { sasl: { users: { a: "" } } }]) {
    const error = await startBroker(options as never).then(() => "started", String);
    assert.match(error, /Invalid option (tls|sasl): expected/);
  }
});

test.run();

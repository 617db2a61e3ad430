// Authenticated TLS connections move between the threads of a real node.
// Runs in test:full.

import { readFileSync } from "node:fs";
import { connect } from "@odradek/client";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { freePorts } from "../../harness/ports.ts";
import { pemFile, USERS } from "../../harness/security.ts";
import { eventually } from "../../harness/wait.ts";

const PRODUCERS = 12;
const RECORDS = 40;

test("SASL_SSL producers end on the reactor of their partition, without reconnecting", async () => {
  const metrics = `127.0.0.1:${await freePorts(1)}`;
  const config = ["odradek.reactors=3", "odradek.reactor.balancing.enable=false"];
  await using nodes = await startCluster({
    ...{ nodes: 1, isSecure: true },
    config: [...config, `odradek.metrics.listener=${metrics}`],
  });
  const byReactor = async (name: string): Promise<number[]> => {
    const text = await (await fetch(`http://${metrics}/metrics`)).text();
    const samples = text.matchAll(new RegExp(`_${name}{listener="SASL_SSL".* (\\d+)`, "g"));
    return [...samples].map(([, value]) => Number(value));
  };
  await using clients = new AsyncDisposableStack();
  const options = {
    tls: { ca: readFileSync(pemFile("ca")) },
    sasl: { mechanism: "PLAIN", username: "admin", password: USERS.admin },
  } as const;
  await clients.use(connect(nodes.addresses)).admin.createTopics([{ name: "t", partitions: 1 }]);
  const producers = Array.from({ length: PRODUCERS }, () =>
    clients.use(connect(nodes.addressOf(1, "SASL_SSL"), options)).producer(),
  );
  const sendAll = () => Promise.all(producers.map((one) => one.send({ topic: "t", value: "v" })));
  const sent = await sendAll();
  const created = await byReactor("connection_creation_total");
  for (let i = 1; i < RECORDS; i++) sent.push(...(await sendAll()));
  assert.is(new Set(sent.map(({ offset }) => offset)).size, PRODUCERS * RECORDS);
  // The node reuses a scrape's result for a second.
  await eventually(async () => {
    assert.equal((await byReactor("connection_count")).sort(), [0, 0, PRODUCERS]);
  });
  assert.equal(await byReactor("connection_creation_total"), created);
});

test.run();

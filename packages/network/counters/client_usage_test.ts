// Totals by client, while connections come and go.

import { systemClock } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ANONYMOUS, type ConnectionFacts } from "../context.ts";
import { ClientUsage, type CountedConnection, ENDED_CLIENTS_MAX } from "./client_usage.ts";

const test = suite("ClientUsage");

function connection(clientId: string): CountedConnection {
  const facts = { principal: ANONYMOUS, clientAddress: "10.0.0.1" } as ConnectionFacts;
  return { facts, usage: { clientId, requests: 1, bytesIn: 10, bytesOut: 20, throttledMs: 5 } };
}

test("a connection that ends during a read counts once, then and later", async () => {
  const usage = new ClientUsage();
  const open = new Set(Array.from({ length: 500 }, () => connection("a")));
  const reading = usage.read(open, systemClock);
  for (const one of open) usage.ended(one);
  open.clear();
  const key = '["User:ANONYMOUS","a","10.0.0.1",""]';
  const totals = { key, requests: 500, bytesIn: 5000, bytesOut: 10_000, throttledMs: 2500 };
  assert.equal(await reading, [{ ...totals, connections: 500 }]);
  assert.equal(await usage.read(open, systemClock), [{ ...totals, connections: 0 }]);
});

test("many long client ids take limited memory, and do not evict a recurring client", async () => {
  const usage = new ClientUsage();
  for (let i = 0; i < 3 * ENDED_CLIENTS_MAX; i++) {
    usage.ended(connection(`${i}`.padEnd(30_000, "x")));
    if (i % 100 === 0) usage.ended(connection("cron"));
  }
  const all = await usage.read([], systemClock);
  assert.is(all.length, ENDED_CLIENTS_MAX);
  assert.ok(all.every(({ key }) => key.length < 300));
  assert.is(all.find(({ key }) => key.includes("cron"))?.requests, 30);
});

test.run();

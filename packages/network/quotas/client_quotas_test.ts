// What clients may use, and for how long they have to wait, on one thread and on several.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type ClientLimits, ClientQuotas, type QuotaContext } from "./client_quotas.ts";
import { UsageTable } from "./usage_table.ts";

const test = suite("ClientQuotas");
const S = 1000;

/** The same clients on several threads. */
function threadsWith(limits: ClientLimits, count = 1) {
  const clock = new SimulatedClock();
  const { memory } = UsageTable.of();
  const threads = Array.from({ length: count }, () => {
    const quotas = new ClientQuotas(new UsageTable(memory), clock);
    quotas.follow(limits);
    return quotas;
  });
  return { clock, memory, threads, quotas: threads[0] as ClientQuotas };
}

function clientOf(user: string, clientId: string | null): QuotaContext {
  return { connection: { principal: { type: "User", name: user } }, clientId };
}

const EACH_USER: ClientLimits = (_, { user }) => ({ limit: 1000, user, clientId: "" });

test("ClientQuotas counts what a user sends to all threads, with any client id", () => {
  const { threads } = threadsWith(EACH_USER, 3);
  const waits = threads.map((quotas, i) => quotas.produced(clientOf("a", `c${i}`), 4000));
  assert.equal(waits, [0, 0, 2000]);
  assert.is(threads[0]?.produced(clientOf("b", null), 10_000), 0);
});

test("ClientQuotas.fetched does not count what must not be sent", async () => {
  const { clock, quotas } = threadsWith(EACH_USER);
  const client = clientOf("a", "c");
  assert.is(quotas.fetchBytesMax(client), 10_000);
  assert.equal([quotas.fetched(client, 9000), quotas.fetched(client, 3000)], [0, 2000]);
  assert.is(quotas.fetched(client, 1000), 0);
  await clock.runUntil(11 * S);
  assert.is(quotas.fetched(client, 10_000), 0);
});

test("ClientQuotas.changed makes only those wait that are throttled", async () => {
  const { clock, memory, quotas } = threadsWith(() => ({ limit: 2, user: "", clientId: "c" }));
  const client = clientOf("a", "c");
  assert.is(quotas.changesLeft(client), 22);
  assert.is(quotas.changed(client, 25, false), 0);
  assert.is(quotas.changed(client, 0, true), 1500);
  const [report] = new UsageTable(memory).reports(clock.monotonic());
  assert.equal(
    [report?.kind, report?.tokens, report?.throttleMs],
    ["ControllerMutation", -3, 1500],
  );
  await clock.runUntil(2 * S);
  assert.is(quotas.changesLeft(client), 1);
});

test("ClientQuotas.follow applies another quota to what was counted before", () => {
  const { quotas } = threadsWith(EACH_USER);
  const client = clientOf("a", "c");
  quotas.produced(client, 9000);
  quotas.follow((_, { user }) => ({ limit: 500, user, clientId: "" }));
  assert.is(quotas.produced(client, 0), 8000);
  quotas.follow(undefined);
  assert.equal([quotas.isOn, quotas.produced(client, 1e9)], [false, 0]);
  assert.is(quotas.changesLeft(client), Number.POSITIVE_INFINITY);
});

test("ClientQuotas does not keep many long names", () => {
  let lookups = 0;
  const { quotas } = threadsWith(() => {
    lookups++;
    return undefined;
  });
  const produceAs = (clientId: string) => quotas.produced(clientOf("a", clientId), 1);
  produceAs("first");
  produceAs("first");
  assert.is(lookups, 1);
  for (let i = 0; i < 100; i++) produceAs(`${i}`.padEnd(32_000));
  produceAs("first");
  assert.is(lookups, 102);
});

test.run();

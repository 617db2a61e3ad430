// What is said of a cluster that does not answer, and how often.

import { seededRandom, sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { BrokerRefused } from "@odradek/client/refused";
import { SimulatedNetwork } from "@odradek/network/testing/simulated_network";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { PatientCluster } from "./patient_cluster.ts";

const test = suite("PatientCluster");

const DOCTOR = "`odradek doctor --bootstrap-server nobody:1` diagnoses the cause";

function bench({ ofControllers = false } = {}) {
  const clock = new SimulatedClock();
  const random = seededRandom(1);
  const terminal = new MemoryTerminal();
  const cluster = new PatientCluster({
    bootstrap: [{ host: "nobody", port: 1 }],
    transport: new SimulatedNetwork({ clock, random }).transport("client"),
    clock,
    random,
    ofControllers,
    terminal,
    servers: "nobody:1",
  });
  return { clock, terminal, cluster };
}

test("PatientCluster says once that nobody is there, and goes on trying", async () => {
  const { clock, terminal, cluster } = bench();
  const refreshed = cluster.persist(() => cluster.refresh(), { timeoutMs: 30_000 });
  const outcome = refreshed.catch((error: Error) => error.message);
  await clock.runUntil(900);
  assert.equal(terminal.notices, []);
  await clock.runUntil(2000);
  const line = `Cannot connect to nobody:1: refused. Still trying; ${DOCTOR}`;
  assert.equal(terminal.notices, [line]);
  assert.is(await clock.runFor(outcome), "Cannot connect to nobody:1: refused");
  assert.ok(clock.monotonic() > 25_000);
  assert.equal(terminal.notices, [line]);
});

test("PatientCluster hands on what its clients warn of", () => {
  const { terminal, cluster } = bench();
  const message = "Cannot read t-0 at offset 1: …. Still trying.";
  cluster.settings.onWarning({ code: "ODRADEK_FETCH_FAILED", message });
  assert.equal(terminal.notices, [message]);
});

test("PatientCluster says that an answer does not come", async () => {
  const { clock, terminal, cluster } = bench();
  await clock.runFor(cluster.persist(() => sleep(clock, 5000)));
  assert.equal(terminal.notices, [`No response from nobody:1 yet; ${DOCTOR}`]);
});

test("PatientCluster reports a long call only when its parts stop succeeding", async () => {
  const { clock, terminal, cluster } = bench();
  const call = (attempt: () => Promise<void>) => cluster.persist(attempt, { timeoutMs: 60_000 });
  const copy = call(async () => {
    for (let i = 0; i < 20; i++) await call(() => sleep(clock, 500));
    assert.equal(terminal.notices, []);
    await call(() => sleep(clock, 7000));
  });
  await clock.runFor(copy);
  assert.is(terminal.notices.length, 1);
});

test("PatientCluster knows no doctor for controllers", async () => {
  const { clock, terminal, cluster } = bench({ ofControllers: true });
  const refreshed = cluster.persist(() => cluster.refresh(), { timeoutMs: 3000 });
  await clock.runFor(refreshed.catch(() => undefined));
  assert.equal(terminal.notices, ["Cannot connect to nobody:1: refused. Still trying"]);
});

test("PatientCluster says what keeps a call that may last for ever, each time anew", async () => {
  const { clock, terminal, cluster } = bench();
  const refused = () => Promise.reject(new BrokerRefused("COORDINATOR_NOT_AVAILABLE"));
  for (const times of [1, 2]) {
    const abort = new AbortController();
    const options = { timeoutMs: Number.POSITIVE_INFINITY, signal: abort.signal };
    const joined = cluster.persist(refused, options).catch(() => undefined);
    await clock.runUntil(clock.monotonic() + 10_000);
    abort.abort();
    await clock.runFor(joined);
    assert.is(terminal.notices.length, times);
    assert.match(terminal.notices.at(-1) ?? "", /\. Still trying$/);
    // Calm again.
    await clock.runUntil(clock.monotonic() + 10_000);
  }
});

test.run();

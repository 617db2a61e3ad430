// Renewals of a ticket in simulated time, with a KDC that works, fails or stays silent.

import { Fault } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ServiceTicket } from "./service_ticket.ts";

const test = suite("ServiceTicket");
const HOUR = 3_600_000;

async function obtained() {
  const clock = new SimulatedClock();
  const kdc = { state: "up", requests: 0, destroyed: [] as string[], warnings: [] as string[] };
  const ticket = new ServiceTicket({
    clock,
    async obtain() {
      const name = `${++kdc.requests}`;
      if (kdc.state === "silent") await new Promise(() => undefined);
      if (kdc.state === "down") throw new Fault("network", "No KDC");
      return { name, expiresAtMs: clock.now() + 10 * HOUR };
    },
    destroy: async (name) => void kdc.destroyed.push(name),
    warn: (message) => void kdc.warnings.push(message),
  });
  const use = (): Promise<string> => ticket.use(async (name) => name).catch(String);
  assert.equal(await Promise.all([use(), use()]), ["1", "1"]);
  return { clock, kdc, ticket, use };
}

test("an unused ticket is renewed at half of its lifetime", async () => {
  const { clock, kdc, use } = await obtained();
  await clock.runUntil(11 * HOUR);
  kdc.state = "down";
  assert.equal([await use(), kdc.destroyed], ["3", ["1", "2"]]);
});

test("a silent KDC delays no connection with a valid ticket, and gets one request", async () => {
  const { clock, kdc, use } = await obtained();
  kdc.state = "silent";
  await clock.runUntil(9 * HOUR);
  assert.is(await use(), "1");
  await clock.runUntil(11 * HOUR);
  void use();
  assert.is(kdc.requests, 2);
});

test("a failed renewal is logged and retried, and is the error after the expiry", async () => {
  const { clock, kdc, use } = await obtained();
  kdc.state = "down";
  await clock.runUntil(10 * HOUR);
  assert.equal([await use(), kdc.warnings[0]], ["Fault: No KDC", "Ticket renewal failed. No KDC"]);
  kdc.state = "up";
  await clock.runUntil(11 * HOUR);
  assert.equal(kdc.destroyed, ["1"]);
});

test("a rejected ticket is replaced at a limited rate, and kept if that fails", async () => {
  const { clock, kdc, ticket, use } = await obtained();
  for (const _ of [1, 2]) {
    ticket.rejected();
    assert.is(await use(), "2");
  }
  await clock.runUntil(HOUR);
  kdc.state = "down";
  ticket.rejected();
  assert.equal([await use(), kdc.requests], ["2", 3]);
});

test.run();

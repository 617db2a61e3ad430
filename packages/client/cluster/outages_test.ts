// Who cannot be reached is told of within seconds, and once.

import { Fault, sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Destination, Outages } from "./outages.ts";

const test = suite("cluster/outages");

const BROKER: Destination = { host: "a", port: 1 };

function bench() {
  const clock = new SimulatedClock();
  const told: string[] = [];
  const outages = new Outages({ clock, onWarning: ({ message }) => void told.push(message) });
  const refuse = () => Promise.reject(new Fault("network", "Cannot connect to a:1: refused"));
  /** Tries again and again for so long. */
  const insist = async (ms: number, to = BROKER): Promise<void> => {
    for (const untilMs = clock.monotonic() + ms; clock.monotonic() < untilMs;) {
      await outages.watch(to, refuse).catch(() => undefined);
      await sleep(clock, 100);
    }
  };
  return { clock, told, outages, insist };
}

test("Outages.watch tells once of an address that refuses for seconds", async () => {
  const { clock, told, insist } = bench();
  await clock.runFor(insist(1500));
  assert.equal(told, []);
  await clock.runFor(insist(1000));
  assert.equal(told, ["Cannot connect to a:1: refused. Still trying."]);
  await clock.runFor(insist(30_000));
  assert.is(told.length, 1);
});

test("Outages.watch tells of an address that says nothing while it is waited for", async () => {
  const { clock, told, outages } = bench();
  const reached = outages.watch(BROKER, () => sleep(clock, 30_000));
  await clock.runUntil(2100);
  assert.equal(told, ["No response from a:1 so far. Still trying."]);
  await clock.runFor(reached);
});

test("Outages.watch names the broker that has told the address", async () => {
  const { clock, told, insist } = bench();
  await clock.runFor(insist(3000, { ...BROKER, id: 7 }));
  assert.match(String(told), /refused\. Broker 7 advertises this address\. Still trying\.$/);
});

test("Outages.watch begins anew after a success, and after a pause", async () => {
  const { clock, told, outages, insist } = bench();
  await clock.runFor(insist(3000));
  await outages.watch(BROKER, () => Promise.resolve());
  await clock.runFor(insist(1500));
  assert.is(told.length, 1);
  await clock.runUntil(clock.monotonic() + 60_000);
  await clock.runFor(insist(1500));
  assert.is(told.length, 1);
  await clock.runFor(insist(1000));
  assert.is(told.length, 2);
});

test.run();

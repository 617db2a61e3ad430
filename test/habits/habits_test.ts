// Runs every habit against every API.
// Runs in test:full.

import { AsyncLocalStorage } from "node:async_hooks";
import { unlessAborted } from "@odradek/base";
import { connect } from "@odradek/client";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { APIS, type Api } from "./apis.ts";
import { HABITS } from "./habits.ts";
import { createInput, INPUT, Stage } from "./stage.ts";

const test = suite("habits");

for (const api of APIS) {
  for (const { name, needs = [], run } of HABITS) {
    if (!needs.every((trait) => api.traits.includes(trait))) continue;
    test(`${api.name}: ${name}`, () => Stage.run((stage) => run(stage, api)));
  }
  test(`${api.name}: a test installs fake timers`, () => readWithFakeTimers(api));
}

/** This habit needs the real clock and sockets, so it uses the embedded broker. */
async function readWithFakeTimers(api: Api): Promise<void> {
  await using broker = await startBroker();
  const deadline = AbortSignal.timeout(30_000);
  const stop = new AbortController();
  const seen: number[] = [];
  const handle = (value: number): unknown => seen.push(value) === 2 && stop.abort();
  const read = async (): Promise<void> => {
    await using kafka = connect(broker.address);
    await createInput(kafka);
    for (const value of ["0", "1"]) await kafka.producer().send(INPUT, { key: value, value });
    const app = { kafka, brokers: [broker.address], ports: {} };
    await api.start(app, { topic: INPUT, reset: "earliest", handle, signal: stop.signal }).running;
  };
  // Like Jest's, these never fire. They skip the broker, which is immune only as a bundle.
  const inClient = new AsyncLocalStorage<true>();
  const { setTimeout, setInterval, setImmediate, queueMicrotask } = globalThis;
  const real = { setTimeout, setInterval, setImmediate, queueMicrotask };
  const timer: object = { ref: () => timer, unref: () => timer };
  for (const [name, original] of Object.entries(real)) {
    Reflect.set(globalThis, name, (...args: unknown[]) =>
      inClient.getStore() ? timer : Reflect.apply(original, undefined, args),
    );
  }
  try {
    await unlessAborted(inClient.run(true, read), deadline);
  } finally {
    Object.assign(globalThis, real);
  }
  assert.equal(seen, [0, 1]);
}

test.run();

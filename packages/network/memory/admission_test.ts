// How a node admits requests when its memory is short, as its clients see it.

import { test } from "uvu";
import * as assert from "uvu/assert";
import { allowAll } from "../context.ts";
import { type BenchClient, frameOf, KIB, MemoryBench } from "../testing/memory_bench.ts";

/** The pool for Produce requests then holds three of `LARGE`. */
const MEMORY = 1024 * KIB;
const LARGE = frameOf({ payloadBytes: 120 * KIB });
const WAITING = frameOf({ payloadBytes: 120 * KIB, waits: true });

function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

function responsesOf(clients: readonly BenchClient[]): number {
  return clients.reduce((sum, { responses }) => sum + responses, 0);
}

function runAll(steps: (() => void)[]): void {
  for (const step of steps.splice(0)) step();
}

test("requests on slow links all finish, although together they exceed the memory", async () => {
  const bench = await MemoryBench.start(MEMORY, 2);
  const clients = times(20, (i) => bench.connect(i % 2));
  for (let at = 0; at < LARGE.length; at += 10 * KIB) {
    for (const client of clients) client.send(LARGE.subarray(at, at + 10 * KIB));
    await bench.pass(1000);
    assert.ok(bench.node.pools.produce.freeBytes >= 0);
  }
  assert.is(responsesOf(clients), 20);
  assert.not(clients.some(({ hasEnded }) => hasEnded));
  assert.is(bench.node.heldBytes, 0);
});

test("a request keeps its memory until it is written, not until its response", async () => {
  const bench = await MemoryBench.start(MEMORY);
  const clients = times(6, () => bench.connect().send(WAITING));
  await bench.pass(30_000);
  assert.is(bench.responses.length, 3);
  runAll(bench.writes);
  await bench.pass(10);
  assert.is(bench.responses.length, 6);
  runAll(bench.responses);
  await bench.pass(10);
  assert.is(responsesOf(clients), 6);
  assert.is(bench.node.heldBytes, 0);
});

test("requests that wait for each other are admitted beyond the size of their pool", async () => {
  const bench = await MemoryBench.start(MEMORY);
  const join = frameOf({ api: "JoinGroup", payloadBytes: 50 * KIB, waits: true });
  times(30, () => bench.connect().send(join));
  await bench.pass(10);
  assert.is(bench.responses.length, 30);
  runAll(bench.responses);
  await bench.pass(10);
  assert.is(bench.node.heldBytes, 0);
});

test("small requests are served while all pools are full", async () => {
  const bench = await MemoryBench.start(MEMORY);
  const small = frameOf({ payloadBytes: 10 * KIB, waits: true });
  for (const frame of [WAITING, frameOf({ api: "Fetch", payloadBytes: 100 * KIB, waits: true })]) {
    times(5, () => bench.connect().send(frame));
  }
  times(5, () => bench.connect().send(Buffer.concat(times(100, () => small))));
  await bench.pass(10);
  assert.ok(bench.responses.length < 40, "pipelining stops at the limit");
  const client = bench.connect();
  for (const api of ["Produce", "Metadata"] as const) {
    client.send(frameOf({ api, payloadBytes: 16 * KIB }));
  }
  await bench.pass(0);
  assert.is(client.responses, 2);
});

test("an authorized follower's large fetch does not wait behind clients", async () => {
  const bench = await MemoryBench.start(MEMORY);
  const fetch = { api: "Fetch", payloadBytes: 100 * KIB } as const;
  times(3, () => bench.connect().send(frameOf({ ...fetch, waits: true })));
  const follower = bench.connect().send(frameOf({ ...fetch, clientId: "replica-2" }));
  await bench.pass(0);
  bench.hooks = { ...allowAll, allows: () => false };
  const impostor = bench.connect().send(frameOf({ ...fetch, clientId: "replica-2" }));
  await bench.pass(100);
  assert.equal([follower.responses, impostor.responses], [1, 0]);
});

test("announcing large requests reserves nothing", async () => {
  const bench = await MemoryBench.start(MEMORY);
  times(50, () => bench.connect().send(LARGE.subarray(0, 1000)));
  const client = bench.connect().send(LARGE);
  await bench.pass(0);
  assert.is(client.responses, 1);
});

test("clients that stop sending are closed when others wait, and delay them once", async () => {
  const bench = await MemoryBench.start(MEMORY);
  const client = bench.connect().send(LARGE);
  const stall = (): BenchClient => bench.connect().send(LARGE.subarray(0, 30 * KIB));
  const first = times(3, stall);
  await bench.pass(20_000);
  assert.not(first.some(({ hasEnded }) => hasEnded));
  times(50, stall);
  await bench.pass(4500);
  assert.ok(first.every(({ hasEnded }) => hasEnded));
  client.send(LARGE);
  const fromElsewhere = bench.connect(0, "10.0.0.2").send(LARGE);
  await bench.pass(4000);
  assert.equal([client.responses, fromElsewhere.responses], [2, 1]);
  assert.match(bench.lines.join(), "its client has stopped sending a request");
});

test("a trickle of bytes does not keep a reservation that others need", async () => {
  const bench = await MemoryBench.start(MEMORY);
  const slow = times(3, () => bench.connect().send(LARGE.subarray(0, 30 * KIB)));
  const client = bench.connect().send(LARGE);
  for (let second = 0; second < 6; second++) {
    for (const one of slow) one.send(new Uint8Array(10));
    await bench.pass(1000);
  }
  assert.is(client.responses, 1);
});

test("a request behind a waiting fetch reserves nothing", async () => {
  const bench = await MemoryBench.start(MEMORY);
  const client = bench
    .connect()
    .send(frameOf({ api: "Fetch", waits: true }))
    .send(LARGE);
  await bench.pass(10);
  assert.is(bench.node.pools.produce.usedBytes, 0);
  runAll(bench.responses);
  await bench.pass(10);
  assert.is(client.responses, 2);
});

test("a large fetch stops waiting for records when others need its memory", async () => {
  const bench = await MemoryBench.start(MEMORY);
  const fetch = frameOf({ api: "Fetch", payloadBytes: 100 * KIB, waits: true });
  const first = bench.connect().send(fetch);
  await bench.pass(10_000);
  assert.is(first.responses, 0);
  bench.connect().send(fetch);
  await bench.pass(1500);
  assert.equal([first.responses, first.hasEnded, bench.responses.length], [1, false, 2]);
});

test("a large request on one thread is not starved by smaller ones on another", async () => {
  const bench = await MemoryBench.start(MEMORY, 2);
  times(30, () => bench.connect(0).send(WAITING));
  await bench.pass(10);
  const client = bench.connect(1).send(frameOf({ payloadBytes: 380 * KIB }));
  for (let step = 0; step < 5; step++) {
    await bench.pass(10);
    bench.writes.shift()?.();
  }
  assert.is(client.responses, 1);
});

test("a request that can never fit is rejected with the reason", async () => {
  const bench = await MemoryBench.start(MEMORY);
  const [fitting, large] = [MEMORY - KIB, MEMORY].map((payloadBytes) =>
    bench.connect().send(frameOf({ payloadBytes })),
  );
  await bench.pass(10);
  assert.equal([fitting?.responses, large?.hasEnded], [1, true]);
  assert.match(bench.lines.join(), `exceeds the ${MEMORY} bytes that this node has for requests`);
});

test("unread responses delay large listings, until their clients are closed", async () => {
  const bench = await MemoryBench.start(MEMORY);
  const stalled = times(10, () => bench.connect());
  for (const client of stalled) {
    client.server.block();
    client.send(frameOf({ api: "Metadata", responseBytes: 100 * KIB }));
  }
  const producer = bench
    .connect()
    .send(frameOf({ api: "Metadata" }))
    .send(frameOf({}));
  await bench.pass(1000);
  assert.is(stalled.filter(({ server }) => server.pendingBytes > 0).length, 3);
  assert.is(producer.responses, 2, "a small listing does not wait");
  await bench.pass(6000);
  assert.ok(stalled.some(({ hasEnded }) => hasEnded));
  for (const { server } of stalled) server.unblock();
  await bench.pass(100);
  assert.ok(stalled.every(({ hasEnded, responseBytes }) => hasEnded || responseBytes > 0));
});

test("a postponed listing gets one response, before those of later requests", async () => {
  const bench = await MemoryBench.start(MEMORY);
  bench.node.pools.unread.charge(MEMORY);
  const listing = { api: "Metadata", payloadBytes: 30 * KIB, responseBytes: 100 * KIB } as const;
  const [client, leaving] = times(2, () =>
    bench
      .connect()
      .send(frameOf({ ...listing, waits: true }))
      .send(frameOf({})),
  ) as [BenchClient, BenchClient];
  for (let i = 0; i < 2; i++) {
    await bench.pass(100);
    runAll(bench.responses);
  }
  leaving.server.destroy();
  bench.node.pools.unread.release(MEMORY);
  await bench.pass(100);
  assert.is(client.responseBytes, 0);
  runAll(bench.responses);
  await bench.pass(100);
  assert.is(client.responseBytes, 100 * KIB + 2 * 12);
  assert.is(bench.node.heldBytes, 0);
});

test.run();

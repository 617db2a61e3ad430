// How many reactors a node has, and how many are expected before its configuration is read.

import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { heapBytes, Hosts, initialReactorCount, mayGather, reactorCount } from "./hosts.ts";
import { memoryBytes } from "./memory/limit.ts";

const test = suite("node/hosts");

const memory = 2 ** 36;

test("reactorCount is as configured, or by cores, and one where ports are not shared", () => {
  type Case = [reactors: number | undefined, cores: number, platform: string, count: number];
  const table: Case[] = [
    [undefined, 2, "linux", 1],
    [undefined, 3, "linux", 1],
    [undefined, 4, "linux", 3],
    [undefined, 16, "linux", 8],
    [undefined, 24, "linux", 12],
    [5, 4, "linux", 5],
    [undefined, 10, "darwin", 1],
    [5, 10, "darwin", 1],
  ];
  for (const [reactors, cores, platform, count] of table) {
    const roles = { broker: true, controller: true };
    assert.is(reactorCount({ reactors, roles }, { cores, memory, platform }), count, platform);
  }
  const roles = { broker: false, controller: true };
  assert.is(reactorCount({ reactors: 3, roles }), 0);
});

test("a node starts with one reactor unless lazy start or balancing is disabled", () => {
  const initial = (count: number, ...overrides: string[]): number =>
    initialReactorCount(readNodeConfig({ environment: {}, overrides }).node, count);
  assert.equal([initial(0), initial(1), initial(8)], [0, 1, 1]);
  assert.is(initial(8, "odradek.reactor.lazy.start.enable=false"), 8);
  assert.is(initial(8, "odradek.reactor.balancing.enable=false"), 8);
});

const nodeWith = (...overrides: string[]) => readNodeConfig({ environment: {}, overrides }).node;

test("no reactor gets all partitions if they are many, or if its heap is limited", () => {
  const [usual, limited] = [nodeWith(), nodeWith("odradek.thread.heap.max.bytes=134217728")];
  assert.equal([initialReactorCount(usual, 8, 1999), mayGather(usual, 1999)], [1, true]);
  assert.equal([initialReactorCount(usual, 8, 2000), mayGather(usual, 2000)], [8, false]);
  assert.equal([initialReactorCount(limited, 8), mayGather(limited, 0)], [8, false]);
});

test("heapBytes follows V8's flag, the key or the memory", () => {
  const limited = nodeWith("odradek.thread.heap.max.bytes=134217728");
  assert.is(heapBytes(limited, "--max-old-space-size=64 --max_old_space_size=256"), 2 ** 28);
  assert.is(heapBytes(limited, ""), 2 ** 27);
  assert.ok(Math.abs(heapBytes(nodeWith(), "") - 0.75 * memoryBytes()) < 2 ** 20);
});

test("a full heap is reported with its limit and the key", async () => {
  const hosts = new Hosts();
  await hosts.limitHeaps(2 ** 27);
  const other = new Error("other");
  assert.is(hosts.explain("quorum", other), other);
  const full = Object.assign(new Error("full"), { code: "ERR_WORKER_OUT_OF_MEMORY" });
  const { message } = hosts.explain("reactor-1", full) as Error;
  assert.match(
    message,
    /^Thread reactor-1 .* 134217728 bytes. Raise odradek.thread.heap.max.bytes/,
  );
});

test("reactorCount fits the default into the memory limit, and caps it", () => {
  const roles = { broker: true, controller: true };
  const count = (mib: number, reactors?: number): number =>
    reactorCount({ reactors, roles }, { cores: 64, memory: mib * 2 ** 20, platform: "linux" });
  assert.equal(
    [256, 768, 1024, 2048, 16_384, 32_768, 65_536, 262_144].map((mib) => count(mib)),
    [1, 1, 3, 6, 8, 16, 32, 32],
  );
  assert.is(count(1024, 12), 12);
});

test.run();

// The division of a node's memory.

import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { reactorCount } from "../hosts.ts";
import { describePlan, type MemoryDemand, type MemoryPlan, planMemory } from "./plan.ts";

const test = suite("node/memory/plan");

const MIB = 2 ** 20;

function plan(mib: number, overrides: string[] = [], more: Partial<MemoryDemand> = {}): MemoryPlan {
  const { node } = readNodeConfig({ environment: {}, overrides });
  const demand = { ...node, isTiered: false, services: [], ...more };
  const machine = { cores: 64, memory: mib * MIB, platform: "linux" };
  const reactors = reactorCount({ ...demand, reactors: node.reactors }, machine);
  return planMemory(mib * MIB, { ...demand, reactors });
}

test("the parts add up for all roles and features, from 256 MiB on", () => {
  const demands: Partial<MemoryDemand>[] = [
    {},
    { roles: { broker: true, controller: false } },
    { roles: { broker: false, controller: true } },
    { isTiered: true, services: ["console"] },
    { services: ["registry", "console"] },
    { logDirs: ["/a", "/b", "/c", "/d"] },
  ];
  for (let mib = 256; mib < 2 ** 20; mib = Math.floor(mib * 1.25)) {
    for (const demand of demands) {
      const { parts, concurrentUploads } = plan(mib, [], demand);
      const sizes = Object.values(parts);
      assert.ok(sizes.every((bytes) => Number.isInteger(bytes) && bytes >= 0));
      assert.is(
        sizes.reduce((total, bytes) => total + bytes),
        mib * MIB,
      );
      assert.ok(parts.pageCache >= 8 * MIB);
      assert.is(concurrentUploads > 0, demand.isTiered === true);
    }
  }
});

test("a large machine gets the defaults of the keys, and leaves most to the page cache", () => {
  const { parts, recoveryThreads, concurrentUploads } = plan(65_536, [], { isTiered: true });
  const { requests, compaction, clientMetrics, tieredCache } = parts;
  assert.equal(
    [requests, compaction, clientMetrics, tieredCache].map((bytes) => bytes / MIB),
    [1024, 128, 32, 128],
  );
  assert.equal([recoveryThreads, concurrentUploads], [2, 4]);
  assert.ok(parts.pageCache > 32_768 * MIB);
});

test("a setting is the size of its part, and the other parts shrink", () => {
  const { parts } = plan(1024, [
    "queued.max.request.bytes=400000000",
    "log.cleaner.dedupe.buffer.size=200000000",
    "odradek.client.metrics.max.bytes=0",
  ]);
  assert.equal([parts.requests, parts.compaction, parts.clientMetrics], [4e8, 2e8, 0]);
  assert.ok(parts.responses < plan(1024).parts.responses);
  assert.is(plan(1024, ["num.recovery.threads.per.data.dir=8"]).recoveryThreads, 8);
  assert.is(plan(1024, [`odradek.thread.heap.max.bytes=${512 * MIB}`]).parts.heaps >> 29, 1);
});

test("sizes that were meant for the disk cache of Aiven's plugin are limited", () => {
  const sizes = [
    "rsm.config.fetch.chunk.cache.size=17179869184",
    "rsm.config.storage.s3.multipart.upload.part.size=2000000000",
  ];
  const { parts, uploadPartBytes } = plan(2048, sizes, { isTiered: true });
  assert.equal([parts.tieredCache, uploadPartBytes], [1024 * MIB, 32 * MIB]);
});

test("a node that cannot fit names its needs and the remedy", () => {
  assert.throws(() => plan(128), /needs 180 MiB .* only 128 MiB \(runtime 84, .*Raise the memory/);
  assert.throws(
    () => plan(256, ["log.cleaner.dedupe.buffer.size=134217728"]),
    /compaction 128, .*lower or remove log.cleaner.dedupe.buffer.size\./,
  );
  assert.throws(() => plan(256, ["odradek.reactors=8"]), /runtime 252, .*Fewer reactors/);
});

test("the log line lists the parts that the node has", () => {
  assert.is(
    describePlan(plan(256, [], { roles: { broker: false, controller: true } })),
    "Memory plan for 256 MiB: runtime 60, heaps 81, controller requests 48, " +
      "controller responses 19, kernel 25, page cache 23",
  );
});

test.run();

// How many reactors a node has, and how many are expected before its configuration is read.

import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { initialReactorCount, reactorCount } from "./hosts.ts";

const test = suite("node/hosts");

const memory = 2 ** 36;

test("reactorCount is as configured, or by cores, and one where ports are not shared", () => {
  type Case = [reactors: number | undefined, cores: number, platform: string, count: number];
  const table: Case[] = [
    [undefined, 2, "linux", 1],
    [undefined, 3, "linux", 1],
    [undefined, 4, "linux", 3],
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

test("reactorCount fits the default into the memory limit, and caps it", () => {
  const roles = { broker: true, controller: true };
  const count = (mib: number, reactors?: number): number =>
    reactorCount({ reactors, roles }, { cores: 64, memory: mib * 2 ** 20, platform: "linux" });
  assert.equal(
    [256, 768, 1024, 2048, 65_536].map((mib) => count(mib)),
    [1, 1, 3, 6, 8],
  );
  assert.is(count(1024, 12), 12);
});

test.run();

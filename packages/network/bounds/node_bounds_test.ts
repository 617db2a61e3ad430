// Counts that threads share, by way of the memory.

import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BOUNDS, NodeBounds, type NodeBoundsMemory } from "./node_bounds.ts";

const test = suite("node bounds");

test("NodeBounds are the same over one memory", () => {
  const one = NodeBounds.of({ requestBytesMax: 5000, connectionsMax: 7 });
  const other = new NodeBounds(one.memory);
  one.connected(3, 1);
  other.connected(3, 1);
  other.connected(0, 1);
  assert.equal([one.connections, one.connectionsOf(3), one.connectionsOf(0)], [3, 2, 1]);
  one.pools.produce.charge(1024);
  assert.equal([other.heldBytes, other.connectionsMax], [1024, 7]);
  for (const bound of BOUNDS) one.met(bound);
  one.met("malformed");
  assert.equal(BOUNDS.map((bound) => other.count(bound)), [...BOUNDS.slice(1).map(() => 1), 2]);
});

test("NodeBounds.connectionsFrom counts each address, also among thousands", () => {
  const bounds = NodeBounds.of();
  const addresses = Array.from({ length: 3000 }, (_, i) => `10.${i >> 8}.${i & 255}.9`);
  for (const address of addresses) assert.ok(bounds.takeFrom(address, 3000));
  const wrong = addresses.filter((address) => bounds.connectionsFrom(address) !== 1);
  assert.ok(wrong.length < 300, `${wrong.length} share all of their cells with others`);
  assert.ok(addresses.every((address) => bounds.connectionsFrom(address) >= 1));
  for (const address of addresses) bounds.leftFrom(address);
  assert.ok(addresses.every((address) => bounds.connectionsFrom(address) === 0));
});

/** Each thread takes what it gets in each round, all at a time, and tells how much. */
async function takers(data: {
  readonly memory: NodeBoundsMemory;
  readonly begun: SharedArrayBuffer;
  readonly rounds: number;
  readonly threads: number;
  readonly max: number;
  /** An expression: whether a thread gets one more of `max` in this `round`. */
  readonly take: string;
}): Promise<number[][]> {
  const code = `
    import { parentPort, workerData } from "node:worker_threads";
    import { NodeBounds } from ${JSON.stringify(new URL("node_bounds.ts", import.meta.url).href)};
    const { memory, begun, rounds, threads, max } = workerData;
    const bounds = new NodeBounds(memory);
    const count = new Int32Array(begun);
    const taken = [];
    for (let round = 0; round < rounds; round++) {
      const all = threads * (round + 1);
      if (Atomics.add(count, 0, 1) + 1 === all) Atomics.notify(count, 0);
      for (let n; (n = Atomics.load(count, 0)) < all;) Atomics.wait(count, 0, n, 1);
      let mine = 0;
      for (let i = 0; i < max; i++) if (${data.take}) mine++;
      taken.push(mine);
    }
    parentPort.postMessage(taken);`;
  const url = new URL(`data:text/javascript,${encodeURIComponent(code)}`);
  return await Promise.all(Array.from({ length: data.threads }, async () => {
    const [taken] = await once(new Worker(url, { workerData: data }), "message");
    return taken as number[];
  }));
}

for (const [name, take] of [
  ["takeFrom", `bounds.takeFrom("10.0.0." + round, max)`],
  ["takeFetchSession", "bounds.takeFetchSession(max * (round + 1))"],
] as const) {
  test(`NodeBounds.${name} gives as many places as there are, whichever threads ask`, async () => {
    const bounds = NodeBounds.of();
    const begun = new SharedArrayBuffer(4);
    const [rounds, max] = [200, 5];
    const taken = await takers({ memory: bounds.memory, begun, rounds, threads: 3, max, take });
    const sums = Array.from({ length: rounds }, (_, round) =>
      taken.reduce((sum, ofThread) => sum + (ofThread[round] ?? 0), 0)
    );
    assert.equal(sums, sums.map(() => max));
    assert.is(bounds.connectionsFrom("10.0.0.0"), name === "takeFrom" ? max : 0);
    assert.is(bounds.fetchSessions, name === "takeFrom" ? 0 : rounds * max);
  });
}

test.run();

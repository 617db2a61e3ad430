// Property: whatever the order of partial requests, waits and disconnects, the pools stay within
// their limits, every remaining client gets all its responses, and all memory returns.

import { type Random, seededRandom } from "@odradek/base";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { type BenchClient, frameOf, KIB, MemoryBench } from "../testing/memory_bench.ts";

const SEEDS = 40;
const THREADS = 3;
const MEMORY = 1024 * KIB;
/** Around the limit of small requests, and up to the size of the smallest pool. */
const PAYLOADS = [0, 5000, 20 * KIB - 22, 20 * KIB - 21, 40_000, 63 * KIB];
const APIS = ["Produce", "Produce", "Fetch", "Metadata"] as const;

interface Script {
  readonly client: BenchClient;
  readonly requests: number;
  unsent: Uint8Array;
  hasLeft: boolean;
}

function scriptOf(bench: MemoryBench, random: Random): Script {
  const frames = Array.from({ length: 1 + random.below(6) }, () =>
    frameOf({
      api: APIS[random.below(APIS.length)] ?? "Produce",
      clientId: random.below(5) === 0 ? "replica-1" : "",
      payloadBytes: PAYLOADS[random.below(PAYLOADS.length)] ?? 0,
      waits: random.below(2) === 0,
    }),
  );
  const client = bench.connect(random.below(THREADS), `10.0.0.${random.below(3)}`);
  return { client, requests: frames.length, unsent: Buffer.concat(frames), hasLeft: false };
}

function send(script: Script, length: number): void {
  script.client.send(script.unsent.subarray(0, length));
  script.unsent = script.unsent.subarray(length);
}

function runOne(steps: (() => void)[], random: Random): void {
  if (steps.length > 0) steps.splice(random.below(steps.length), 1)[0]?.();
}

function step(bench: MemoryBench, script: Script, random: Random): void {
  const { socket, server } = script.client;
  const choice = random.below(60);
  if (choice < 38) send(script, random.below(random.below(2) === 0 ? 10 : 100 * KIB));
  else if (choice < 45) runOne(bench.writes, random);
  else if (choice < 52) runOne(bench.responses, random);
  else if (choice < 55) server.block();
  else if (choice < 57) server.unblock();
  else {
    script.hasLeft = true;
    if (choice === 57) socket.close();
    else (choice === 58 ? socket : server).destroy();
  }
}

async function run(seed: number): Promise<number> {
  const random = seededRandom(seed);
  const bench = await MemoryBench.start(MEMORY, THREADS);
  const scripts = Array.from({ length: 30 }, () => scriptOf(bench, random));
  const { produce, general, cluster } = bench.node.pools;
  for (let i = 0; i < 200; i++) {
    step(bench, scripts[random.below(scripts.length)] as Script, random);
    if (random.below(4) === 0) await bench.pass(random.below(4));
    for (const pool of [produce, general, cluster]) assert.ok(pool.freeBytes >= 0, `seed ${seed}`);
  }
  for (const script of scripts) {
    script.client.server.unblock();
    send(script, script.unsent.length);
  }
  // Less than a second passes in all, so no timeout can resolve a deadlock.
  for (let i = 0; i < 100; i++) {
    for (const end of [...bench.writes.splice(0), ...bench.responses.splice(0)]) end();
    await bench.pass(3);
  }
  for (const { client, requests } of scripts.filter(({ hasLeft }) => !hasLeft)) {
    assert.equal([client.responses, client.hasEnded], [requests, false], `seed ${seed}`);
  }
  assert.is(bench.node.heldBytes, 0, `seed ${seed}`);
  assert.not(
    Object.values(bench.node.pools).some(({ hasClaims }) => hasClaims),
    `seed ${seed}`,
  );
  return bench.node.count("queued.max.request.bytes");
}

test("reservations cannot deadlock", async () => {
  let waits = 0;
  for (let seed = 1; seed <= SEEDS; seed++) waits += await run(seed);
  assert.ok(waits > 5 * SEEDS, `only ${waits} requests had to wait`);
});

test.run();

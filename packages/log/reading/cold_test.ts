// Prefetching for a reader that is catching up.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedLog } from "../testing/simulated_log.ts";
import { ColdBytes, requireWarm, withoutBlocking } from "./cold.ts";

const test = suite("reading/cold");

const MIB = 1024 * 1024;

async function coldFile() {
  const world = new SimulatedLog();
  const file = await world.settle(world.files.open("/file", { create: true }));
  file.write([new Uint8Array(12 * MIB)], 0);
  world.disk.faults.evictPages();
  /** Returns whether the read had to wait for the disk. The client then takes 10 ms. */
  const read = async (position: number, length: number): Promise<boolean> => {
    const lookup = () => withoutBlocking(() => requireWarm(file, position, length));
    const cold = lookup();
    if (cold instanceof ColdBytes) await world.settle(cold.warm().then(lookup));
    await world.settle(sleep(world.clock, 10));
    return cold instanceof ColdBytes;
  };
  return { world, file, read };
}

test("only the first of sequential large reads waits for the disk", async () => {
  const { read } = await coldFile();
  for (let i = 0; i < 12; i++) assert.is(await read(i * MIB, MIB), i === 0, `read ${i}`);
});

test("a failed prefetch is reported by the read that needs its bytes", async () => {
  const { world, file, read } = await coldFile();
  await read(0, MIB);
  world.disk.faults.fail("/file", ["read"]);
  for (let i = 1; i < 4; i++) assert.not(await read(i * MIB, MIB));
  assert.not(file.isInMemory(4 * MIB, 1));
  assert.match(String(await read(4 * MIB, MIB).catch(String)), "the disk failed");
});

test.run();

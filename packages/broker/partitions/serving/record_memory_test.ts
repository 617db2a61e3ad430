// Fetches while the node's memory for copied records is short, or the disk is slow.

import { sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { NodeBounds, ThreadBounds } from "@odradek/network";
import pino from "pino";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { isRefused } from "../../calls/refused.ts";
import {
  ALPHA,
  BETA,
  fetchCall,
  fillTopics,
  GAMMA,
  limits,
} from "../../testing/partition_calls.ts";
import { PartitionAccess } from "./partition_access.ts";
import { DISK_WAIT_MS_MAX, Fetches } from "./fetches.ts";
import { RecordMemory } from "./record_memory.ts";

const ALL = [fetchCall(ALPHA), fetchCall(BETA), fetchCall(GAMMA)];

/** The memory holds two copies of small records. */
function twoCopies(): { readonly node: NodeBounds; readonly memory: RecordMemory } {
  const node = NodeBounds.of({ requestBytesMax: 1e6, responseBytesMax: 2048, connectionsMax: 1 });
  const bounds = new ThreadBounds(new SimulatedClock(), pino<never>({ level: "silent" }), node);
  return { node, memory: new RecordMemory(bounds) };
}

test("a fetch ends where memory does, but always has records", async () => {
  const { owned } = await fillTopics();
  const { node, memory } = twoCopies();
  const fetches = new Fetches(new PartitionAccess(owned.partitions), {
    clock: new SimulatedClock(),
    recordMemory: memory,
  });
  const fetchLeases = async () =>
    (await fetches.answer(ALL, limits(1e6))).flatMap((one) => (!isRefused(one) && one.lease) || []);
  const [first, second] = [await fetchLeases(), await fetchLeases()];
  assert.equal([first.length, second.length, node.heldBytes], [2, 1, 2048]);
  assert.ok(node.count("response_memory") > 0);
  for (const lease of [...first, ...second]) lease.release();
  assert.is(node.heldBytes, 0);
});

test("a fetch with records stops reading when it has waited too long for the disk", async () => {
  const haveRecords = async (waitMs: number): Promise<boolean[]> => {
    const { owned } = await fillTopics();
    const clock = new SimulatedClock();
    for (const { log } of owned.partitions.all()) {
      const read = log.read.bind(log);
      log.read = (request) => sleep(clock, waitMs).then(() => read(request));
    }
    const fetches = new Fetches(new PartitionAccess(owned.partitions), { clock });
    const answers = await clock.runFor(Promise.resolve(fetches.answer(ALL, limits(1e6))));
    return answers.map((one) => !isRefused(one) && one.sizeBytes > 0);
  };
  assert.equal(await haveRecords(1), [true, true, true]);
  assert.equal(await haveRecords(0.6 * DISK_WAIT_MS_MAX), [true, true, false]);
  assert.equal(await haveRecords(2 * DISK_WAIT_MS_MAX), [true, false, false]);
});

test("followers get memory when consumers do not", () => {
  const { memory } = twoCopies();
  assert.not(memory.tryReserve(3000));
  assert.ok(memory.forFollowers.tryReserve(3000));
  assert.ok(memory.isOverdrawn);
});

test.run();

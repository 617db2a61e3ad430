// The memory of batches that wait for their write, after their request has released its own.

import { NodeBounds } from "@odradek/network";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { isRefused } from "../../calls/refused.ts";
import { ALPHA, appendCall, openTopics } from "../../testing/partition_calls.ts";
import { WaitingRequests } from "../../calls/waiting_requests.ts";
import { Appends } from "./appends.ts";
import { PartitionAccess } from "./partition_access.ts";

test("copies of batches are charged until they are in the log", async () => {
  const { world, partitions } = await openTopics();
  world.disk.isWriteSlow = () => true;
  const unwritten = NodeBounds.of().pools.produce;
  const { clock } = world;
  const options = { clock, requests: new WaitingRequests(clock), unwritten };
  const appends = new Appends(new PartitionAccess(partitions), options);
  const calls = [appendCall(ALPHA, ["x".repeat(200_000)]), appendCall(ALPHA, ["y"])];
  const appending = Promise.resolve(appends.answer(calls, { timeoutMs: 1000 }));
  assert.ok(unwritten.usedBytes > 200_000);
  assert.not((await world.settle(appending)).some((outcome) => isRefused(outcome)));
  assert.is(unwritten.usedBytes, 0);
});

test.run();

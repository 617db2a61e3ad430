// A deposed leader still sees transactions as open that its successor has ended. It must not report
// them as aborted. `test/simulation/transactions/hanging_test.ts` covers those that really hang.

import { nodeId } from "@odradek/base";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TransactionCounts } from "../../coordinators/transaction_counts.ts";
import { endTransactions } from "../../replica/writing/markers.ts";
import type { TransactionMarker } from "../../replica/writing/transaction_marker.ts";
import { clusterImage } from "../../testing/images.ts";
import { appendTo, batchOf, openPartition, simulatedWorld } from "../../testing/world.ts";
import { HangingTransactionResolver, type ResolverOptions } from "./resolver.ts";

const test = suite("transactions/hanging/resolver");

/** Runs a resolver whose marker is appended, but not confirmed by the replicas. */
async function unconfirmed(isDeposed: boolean) {
  const world = simulatedWorld();
  const partition = await openPartition(world);
  const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  await world.settle(appendTo(partition, batchOf(["value"], producer), 1));
  const end = async ([call]: { markers: TransactionMarker[] }[]) => {
    await endTransactions(partition, call?.markers ?? []);
    if (isDeposed) partition.leave();
    return [{ refused: isDeposed ? "NOT_LEADER_OR_FOLLOWER" : "REQUEST_TIMED_OUT" }];
  };
  const [warnings, errors]: [string[], string[]] = [[], []];
  const counts = new TransactionCounts();
  const resolver = new HangingTransactionResolver({
    nodeId: nodeId(1),
    config: () => configOf({}),
    image: () => clusterImage({ topics: [] }),
    partitions: () => [partition],
    service: { endTransactions: end },
    counts,
    clock: world.clock,
    logger: {
      warn: (line: string) => warnings.push(line),
      error: (line: string) => errors.push(line),
    },
  } as unknown as ResolverOptions);
  resolver.start();
  await world.clock.runUntil(world.clock.monotonic() + 30_000);
  resolver.stop();
  return { warnings, errors, aborted: counts.hangingUnknown };
}

test("a leader reports an abort whose marker is still to be replicated", async () => {
  const { errors, aborted } = await unconfirmed(false);
  assert.equal([errors.length, aborted], [1, 1]);
});

test("a deposed leader does not report its unconfirmed marker as an abort", async () => {
  const { warnings, errors, aborted } = await unconfirmed(true);
  assert.equal([errors, aborted], [[], 0]);
  assert.match(warnings.join(), "The new leader decides");
});

test.run();

// What another reactor appends lies in the ring until it is written at the end of the owner's turn,
// however much waits for room meanwhile.

import { MessageChannel, type MessagePort } from "node:worker_threads";
import { systemClock } from "@odradek/base";
import { TailRing } from "@odradek/log/reading/tail";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ownedPartitions } from "../../testing/owned.ts";
import { ALPHA, appendCall, TOPICS } from "../../testing/partition_calls.ts";
import { fakePartitions } from "../../testing/fake_partitions.ts";
import { valuesIn } from "../../testing/world.ts";
import { isRefused } from "../../calls/refused.ts";
import type { PartitionService } from "../../partitions/service.ts";
import type { Served } from "../link/exchange.ts";
import type { HotLink } from "../link/link.ts";
import { RingPolling } from "./polling.ts";
import { portLink } from "./port_link.ts";
import { ringBuffer } from "./ring.ts";

const test = suite<{ links: readonly HotLink[] }>("reactors/ring/gathered_appends", { links: [] });

const RING_BYTES = 4096;
const TERMS = { timeoutMs: 1000 };
const METADATA = { endOffset: 0, until: () => undefined };

/** Makes what a reactor offers over rings. */
function served(partitions: PartitionService): Served {
  return { metadata: METADATA, partitions } as Partial<Served> as Served;
}

function linkPair(): readonly [HotLink, HotLink] {
  const { port1, port2 } = new MessageChannel();
  const [there, back] = [ringBuffer(RING_BYTES), ringBuffer(RING_BYTES)];
  const windows = { view: () => new Uint8Array(), end: () => undefined };
  const end = (port: MessagePort, outgoing: SharedArrayBuffer, incoming: SharedArrayBuffer) =>
    portLink({
      port,
      outgoing,
      incoming,
      polling: new RingPolling(systemClock),
      windows,
      tails: { clock: systemClock, memory: new TailRing() },
    });
  return [end(port1, there, back), end(port2, back, there)];
}

test.after.each(({ links }) => {
  for (const link of links) link.end();
});

test("appends stay in a full ring until the turn that gathers them is over", async (house) => {
  const owned = ownedPartitions({ gathering: { batchesMin: 0, batchesBetween: 0 } });
  await owned.apply({ topics: TOPICS });
  // An empty segment gets its first batch by itself.
  await owned.world.settle(owned.service.append([appendCall(ALPHA, ["first"])], TERMS));
  let taken = 0;
  const { service } = owned;
  const append: typeof service.append = (calls, terms) => {
    taken += calls.length;
    return service.append(calls, terms);
  };
  const [near, far] = (house.links = linkPair());
  const partitions = { ...fakePartitions(), append, written: () => service.written() };
  near.serve(served(fakePartitions()));
  far.serve(served(partitions));
  const { log } = owned.find(ALPHA);
  const values = Array.from({ length: 60 }, (_, i) => `${i}`.repeat(150));
  const answers = Promise.all(
    values.map((value) => near.partitions.append([appendCall(ALPHA, [value])], TERMS)),
  );
  // The owner's clock stands still, and with it the turn.
  while (taken === 0) await new Promise((resolve) => setImmediate(resolve));
  for (let turn = 0; turn < 100; turn++) await new Promise((resolve) => setImmediate(resolve));
  assert.ok(taken < values.length / 2, `${taken} found room`);
  assert.is(log.endOffset, 1);
  let isAnswered = false;
  const done = (): void => void (isAnswered = true);
  answers.then(done, done);
  for (let turn = 0; !isAnswered; turn++) {
    assert.ok(turn < 10_000, "all appends are answered");
    await owned.world.clock.runUntil(owned.world.clock.monotonic() + 1);
    await new Promise((resolve) => setImmediate(resolve));
  }
  const offsets = (await answers).flat().map((one) => (isRefused(one) ? one : one.baseOffset));
  assert.equal(
    offsets,
    values.map((_, i) => i + 1),
  );
  assert.equal(await valuesIn(owned.world, log), ["first", ...values]);
});

test.run();

// Fetches of a consumer over its quota: nothing is lost, and its session goes on.

import type { Lease } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll, ClientQuotas, UsageTable } from "@odradek/network";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { fakePartitions } from "../testing/fake_partitions.ts";
import { clusterImage, testUuid } from "../testing/images.ts";
import { answerOf } from "../testing/requests.ts";
import { sessionCache } from "../testing/session_caches.ts";
import { fetchEndpoint } from "./fetch.ts";

const test = suite("fetch quota");

const TOPIC_ID = testUuid(1);
const S = 1000;
const RECORD_BYTES = 40_000;

interface Asked {
  readonly sessionId?: number;
  readonly sessionEpoch?: number;
  /** Absent: the partitions that the session has. */
  readonly fetchOffset?: bigint;
  readonly replicaId?: number;
}

/** A quota of 10,000 bytes a second, and a partition with a record of 40,000 at each offset. */
function bench(batchBytes?: number) {
  const clock = new SimulatedClock();
  const quotas = new ClientQuotas(UsageTable.of(), clock);
  quotas.follow((kind, { clientId }) =>
    kind === "Fetch" ? { limit: 10_000, user: "", clientId } : undefined,
  );
  const leases = { taken: 0, released: 0 };
  const batch = new Uint8Array(batchBytes ?? RECORD_BYTES);
  const partitions = fakePartitions({
    fetch: (_, { bytesMax }) => {
      leases.taken++;
      const bytes = batch.subarray(0, batchBytes ?? bytesMax);
      const lease: Lease = { bytes, release: () => void leases.released++ };
      const offsets = { highWatermark: 9, lastStableOffset: 9, logStartOffset: 0 };
      return {
        ...offsets,
        lease,
        sizeBytes: bytes.length,
        aborted: undefined,
        diverging: undefined,
      };
    },
  });
  const image = clusterImage({ topics: [{ name: "t", id: TOPIC_ID }] });
  const endpoint = fetchEndpoint({
    image: () => image,
    partitions,
    sessions: sessionCache({ clock }),
    hooks: allowAll,
    quotas,
    clock,
    config: configOf({}),
  });
  const fetch = async (asked: Asked) => {
    const { sessionId = 0, sessionEpoch = -1, fetchOffset, replicaId = -1 } = asked;
    const named = { partition: 0, fetchOffset: fetchOffset ?? 0n, partitionMaxBytes: 1_000_000 };
    const topics = fetchOffset === undefined ? [] : [{ topicId: TOPIC_ID, partitions: [named] }];
    const answer = await answerOf(Fetch, endpoint, {
      version: 17,
      body: {
        sessionId,
        sessionEpoch,
        replicaState: { replicaId },
        maxWaitMs: 0,
        minBytes: 1,
        topics,
      },
    });
    const bytes = answer.responses[0]?.partitions[0]?.records?.length ?? 0;
    return { sessionId: answer.sessionId, bytes, throttleMs: answer.throttleTimeMs };
  };
  return { clock, fetch, leases };
}

test("a fetch over the quota is empty, and its session reads the same later", async () => {
  const { clock, fetch, leases } = bench();
  const { sessionId, bytes } = await fetch({ sessionEpoch: 0, fetchOffset: 0n });
  assert.is(bytes, RECORD_BYTES);
  assert.is((await fetch({ sessionId, sessionEpoch: 1, fetchOffset: 1n })).bytes, RECORD_BYTES);
  for (const sessionEpoch of [2, 3]) {
    const over = await fetch({
      sessionId,
      sessionEpoch,
      ...(sessionEpoch === 2 && { fetchOffset: 2n }),
    });
    assert.equal([over.sessionId, over.bytes], [sessionId, 0]);
    assert.ok(over.throttleMs > 1900 && over.throttleMs < 2100, `${over.throttleMs} ms`);
  }
  assert.is(leases.released, 2);
  await clock.runUntil(12 * S);
  const later = await fetch({ sessionId, sessionEpoch: 4 });
  assert.equal(later, { sessionId, bytes: RECORD_BYTES, throttleMs: 0 });
});

test("a fetch over the quota begins no session", async () => {
  const { fetch } = bench();
  for (let i = 0; i < 2; i++) await fetch({ fetchOffset: 0n });
  const { sessionId, throttleMs } = await fetch({ sessionEpoch: 0, fetchOffset: 0n });
  assert.is(sessionId, 0);
  assert.ok(throttleMs > 0);
});

test("batches larger than the quota window arrive, at the rate of the quota", async () => {
  for (const batchBytes of [100_001, 150_000, 1_000_000]) {
    const { clock, fetch } = bench(batchBytes);
    let received = 0;
    // This client ignores its throttle time.
    for (let second = 1; second <= 1000; second++) {
      await clock.runUntil(second * S);
      const { bytes, throttleMs } = await fetch({ fetchOffset: 0n });
      assert.is(bytes > 0, throttleMs === 0);
      assert.ok(throttleMs <= 11 * S);
      received += bytes;
    }
    assert.ok(received > 8_000_000 && received <= 10_000_000 + batchBytes, `${received} bytes`);
  }
});

test("followers have no quota", async () => {
  const { fetch } = bench();
  for (let i = 0; i < 5; i++) {
    const { bytes, throttleMs } = await fetch({ fetchOffset: 0n, replicaId: 2 });
    assert.equal([bytes, throttleMs], [RECORD_BYTES, 0]);
  }
});

test.run();

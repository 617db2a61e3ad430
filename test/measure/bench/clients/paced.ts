// Latency at a fixed rate, free of coordinated omission: a record counts from when it was due, so
// that a stall is seen by all whom it delays.

import { createHistogram } from "node:perf_hooks";
import { setImmediate } from "node:timers/promises";
import type { Figures } from "../results.ts";
import type { SendingProducer, WrittenRecord } from "./drivers/driver.ts";
import type { PacedRow } from "./rows.ts";

const NS_PER_MS = 1e6;

/** Each call has one of the records. Resolves when all are acknowledged. */
export async function paceSending(
  producer: SendingProducer,
  written: readonly WrittenRecord[],
  { perSecond, records }: Pick<PacedRow, "perSecond" | "records">,
): Promise<Figures> {
  const latencies = createHistogram();
  const startMs = performance.now();
  const sent: Promise<void>[] = [];
  const send = async (dueMs: number): Promise<void> => {
    await producer.send([written[sent.length % written.length] as WrittenRecord]);
    latencies.record(Math.max(1, Math.round((performance.now() - dueMs) * NS_PER_MS)));
  };
  while (sent.length < records) {
    const dueMs = startMs + (sent.length * 1000) / perSecond;
    if (performance.now() >= dueMs) sent.push(send(dueMs));
    // A timer would come too late by up to a millisecond: the loop turns without a pause.
    else await setImmediate();
  }
  await Promise.all(sent);
  return {
    "acknowledged p50, ms": latencies.percentile(50) / NS_PER_MS,
    "acknowledged p99, ms": latencies.percentile(99) / NS_PER_MS,
  };
}

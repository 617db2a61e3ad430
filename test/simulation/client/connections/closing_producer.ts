// A producer that sends bursts with acks=0, and closes each connection at once. The checker
// "orderly_close" requires all records of a burst that no fault has affected.

import { Link } from "@odradek/client/cluster/link";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { Produce } from "@odradek/protocol/messages/produce";
import { buildBatch } from "@odradek/protocol/records/builder";
import { between } from "../../workload/chances.ts";
import { ClientProcess } from "../client_process.ts";
import type { Model } from "../model.ts";

const NAME = "closer";
export const BURSTS = "bursts";
const PARTITION = { topic: BURSTS, partition: 0 };
/** The last version of Produce and of Fetch that names topics. */
const VERSION = 12;

export async function runClosingProducer(model: Model): Promise<void> {
  const { world, disturbances, ending } = model;
  const process = new ClientProcess(model, NAME);
  const producer = process.kafka.producer();
  const mark = async () => (await producer.send({ ...PARTITION, value: "mark" })).offset;
  while (!ending.aborted) {
    const sinceMs = world.clock.monotonic();
    const count = between(process.random, 1, 30);
    try {
      const before = await mark();
      await sendBurst(model, process, { count, endOffset: before + 1 });
      await process.sleep(2000, 6000);
      const stored = (await mark()) - before - 1;
      if (disturbances.affected(NAME, sinceMs)) continue;
      model.note(NAME, "closed after acks=0", `${count} records`);
      world.expect(stored >= count, "orderly_close", () => `Stored ${stored} of ${count} records`);
    } catch (error) {
      if (!disturbances.affected(NAME, sinceMs)) throw error;
      await process.sleep(500, 1000);
    }
  }
  process.exit();
}

async function sendBurst(
  { world }: Model,
  { kafka, random, clock }: ClientProcess,
  { count, endOffset }: { readonly count: number; readonly endOffset: number },
): Promise<void> {
  const { address } = await kafka.link({ leaderOf: PARTITION });
  const expected = kafka.expectedNode((await kafka.partition(PARTITION)).leader);
  const transport = world.network.transport(NAME);
  const link = await Link.open(address, { ...kafka.settings, transport, clock, expected });
  const records = buildBatch([{ key: null, value: Uint8Array.of(1) }], { timestamp: clock.now() });
  const topicData = [{ name: BURSTS, partitionData: [{ index: 0, records }] }];
  const partitions = [{ partition: 0, fetchOffset: BigInt(endOffset), partitionMaxBytes: 10_000 }];
  const poll = { maxWaitMs: 50, minBytes: 10_000, topics: [{ topic: BURSTS, partitions }] };
  for (let sent = 0; sent < count; sent++) {
    // Later requests queue behind a Fetch. Its response is never read.
    if (random.below(10) === 0)
      link.ask(Fetch, poll, { versionMax: VERSION }).catch(() => undefined);
    link.tell(Produce, { acks: 0, timeoutMs: 1000, topicData }, VERSION);
  }
  link.close();
}

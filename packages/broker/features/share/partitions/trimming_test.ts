// A share fetch for a few records of a large batch gets only those.

import { readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { type LogRecord, readRecords } from "@odradek/protocol/records/record";
import { seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  type BenchMember,
  type FetchDraft,
  ShareBench,
} from "../../../testing/share/share_bench.ts";
import { text } from "../../../testing/world.ts";
import { IndexedBatch } from "./indexed_batch.ts";

const test = suite("partitions/share/trimming");

function job(offset: number) {
  const headers = [{ key: "n", value: text(`${offset}`) }];
  const value = text(`${Math.sin(offset)}`.padEnd(100));
  return { key: text(`k${offset}`), value, headers, timestamp: 5000 - offset };
}

const jobs = (first: number, length: number) => Array.from({ length }, (_, i) => job(first + i));
const printed = (record: Omit<LogRecord, "offset">) =>
  `${record.key} ${record.value} ${record.timestamp} ${record.headers[0]?.value}`;

/** Checks that each acquired record is in the response as it was produced. */
async function fetchJobs(bench: ShareBench, member: BenchMember, draft: FetchDraft) {
  const { responses } = await bench.settle(member.send({ shareAcquireMode: 1, ...draft }));
  const { records, acquiredRecords = [] } = responses[0]?.partitions[0] ?? {};
  assert.ok(records);
  const received = new Map();
  for (const batch of readBatches(records)) {
    assert.ok(batch.isCrcValid());
    for (const record of readRecords(batch)) received.set(record.offset, record);
  }
  const acquired = [];
  for (const { firstOffset, lastOffset } of acquiredRecords) {
    for (let offset = Number(firstOffset); offset <= lastOffset; offset++) {
      assert.is(printed(received.get(offset)), printed(job(offset)));
      acquired.push(offset);
    }
  }
  return { acquired, received: [...received.keys()], bytes: records.length };
}

for (const codec of [0, 1, 2, 3, 4]) {
  test(`a fetch of one record gets only that record, with codec ${codec}`, async () => {
    const bench = await ShareBench.open();
    await bench.produce(jobs(0, 200), { codec });
    const member = bench.member("a");
    for (let offset = 0; offset < 5; offset++) {
      const { received, bytes } = await fetchJobs(bench, member, { maxRecords: 1 });
      assert.equal(received, [offset]);
      assert.ok(bytes < 200);
    }
  });
}

test("the batches between a redelivered record and new ones are omitted", async () => {
  const bench = await ShareBench.open();
  for (let first = 0; first < 100; first += 10) await bench.produce(jobs(first, 10));
  const member = bench.member("a");
  await fetchJobs(bench, member, { maxRecords: 95 });
  await member.acknowledge("release 3");
  assert.equal((await fetchJobs(bench, member, { maxRecords: 3 })).received, [3, 95, 96]);
});

test("any mix of batches, limits and releases delivers every record intact", async () => {
  const random = seededRandom(1);
  const bench = await ShareBench.open({ deliveryCountLimit: 100 });
  let count = 0;
  while (count < 1000) {
    const length = 1 + random.below(random.below(2) === 0 ? 3 : 120);
    await bench.produce(jobs(count, length), { codec: random.below(5) });
    count += length;
  }
  const member = bench.member("a");
  while (count > 0) {
    const { acquired } = await fetchJobs(bench, member, { maxRecords: 1 + random.below(40) });
    const acks = acquired.map((one) => `${random.below(4) === 0 ? "release" : "accept"} ${one}`);
    assert.is(await member.acknowledge(acks.join()), "NONE");
    count -= acks.filter((one) => one.startsWith("accept")).length;
  }
});

test("a corrupt batch never gets a new CRC", () => {
  const bytes = buildBatch(jobs(0, 10), {});
  assert.ok(IndexedBatch.of(bytes));
  bytes[100] = 0xff;
  assert.is(IndexedBatch.of(bytes), undefined);
});

test.run();

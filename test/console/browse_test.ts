// The order of browsed records when one call cannot read every partition.

import { connect } from "@odradek/client";
import {
  browse,
  type BrowseRequest,
  type PartitionSpan,
  readBounds,
} from "@odradek/operations/records/browse";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { sendEach } from "./secured.ts";

const test = suite("browsing within a budget");

const topic = "events";
const partitions = [0, 1, 2, 3, 4, 5];

test("pages keep the order of time, or count the partitions that are behind", async () => {
  await using broker = await startBroker({ topics: [{ name: topic, partitions: 6 }] });
  await using cluster = connect(broker.address);
  await using producer = cluster.producer();
  const baseMs = Date.now() - 1000;
  // Pairs of records have the same timestamp. The newest are in the last partitions.
  const times = Array.from({ length: 24 }, (_, i) => baseMs + (i >> 1));
  const value = "x".repeat(100);
  await sendEach(
    producer,
    times.map((timestamp, i) => ({ topic, partition: i % 6, timestamp, value })),
  );
  const bounds = await readBounds(cluster, { topic, partitions });
  const request: BrowseRequest<number> = {
    topic,
    bounds,
    spans: bounds.map(({ partition, start, end }) => [partition, start, end]),
    order: "newest",
    limit: 5,
    select: async ({ timestamp }) => timestamp,
    budget: { bytes: 1, ms: 60_000 },
    signal: new AbortController().signal,
  };
  for (const order of ["newest", "oldest"] as const) {
    for (const bytes of [1, 800, 1 << 20]) {
      const found: number[] = [];
      let spans: readonly PartitionSpan[] = request.spans;
      for (let calls = 0; spans.length > 0; calls++) {
        assert.ok(calls < 2 * times.length, "the search advances");
        const budget = { ...request.budget, bytes };
        const page = await browse(cluster, { ...request, order, spans, budget });
        found.push(...page.items);
        spans = JSON.parse(JSON.stringify(page.remaining));
      }
      assert.equal(found, order === "oldest" ? times : times.toReversed(), `${order} ${bytes}`);
    }
  }
  const early = await browse(cluster, { ...request, whenSpent: "return" });
  assert.equal([early.items.length, early.behind], [1, 5]);
});

test.run();

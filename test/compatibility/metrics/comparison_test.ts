// The comparison rejects wrong metrics, and the manual lists what it accepts.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../../harness/folders.ts";
import { compare } from "./comparison.ts";
import { DIFFERENCES } from "./differences.ts";
import { nameOf, snapshotOf } from "./series.ts";

const test = suite("comparison of metrics");
const ERRORS = "kafka_network_requestmetrics_errors_total";

/** The values are those of node 1, node 2 and so on. */
for (const [series, ours, kafka] of [
  [`${ERRORS}{request="Fetch",error="OFFSET_OUT_OF_RANGE"}`, [], [5]],
  [`${ERRORS}{request="Produce",error="NONE"}`, [], [5]],
  ["kafka_server_brokertopicmetrics_failedfetchrequests_total", [5], [0]],
  ['kafka_server_replicafetchermanager_maxlag{clientId="Replica"}', [0], [98]],
  ['kafka_consumergroup_lag{consumergroup="billing",topic="moving"}', [0], [25]],
  ['kafka_topic_partitions{topic="orders"}', [2, 2], [2]],
  ['kafka_topic_partition_leader_is_preferred{topic="lonely"}', [], [0]],
] as const) {
  test(`${series} may not be [${ours}] for Kafka's [${kafka}]`, () => {
    const of = (values: readonly number[]) =>
      snapshotOf(new Map(values.map((value, i) => [i + 1, `${series} ${value}`])));
    const names = new Set(Object.keys(of(kafka)).map(nameOf));
    assert.is(compare(of(ours), of(kafka), names).unexplained.length, 1);
    assert.is(compare(of(kafka), of(kafka), names).equal.length, 1);
  });
}

test("the manual lists each difference with its reason", async () => {
  const page = await readFile(join(root, "docs/reference/metric_differences.md"), "utf8");
  for (const { subject, reason } of DIFFERENCES) assert.match(page, `| ${subject} | ${reason} |`);
});

test.run();

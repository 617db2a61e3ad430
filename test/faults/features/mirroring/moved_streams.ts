// Restarts a stopped Kafka Streams application on both clusters, with the same further input.

import { isDeepStrictEqual } from "node:util";
import type { Cluster } from "@odradek/client";
import type { StreamsApplication } from "../../../exactly_once/streams_group.ts";
import { until } from "../../../harness/wait.ts";
import type { Run } from "../../run.ts";
import { connectTo } from "../../site.ts";
import { readRows, type StoredRow } from "../../workloads/batches/table.ts";
import type { MigrationSites } from "./migration_sites.ts";

/**
 * The input so far has a multiple of five lines, and a window has 100. With this backlog, counts
 * continue across the promotion.
 */
export const LINES = 53;

export async function compareStreams(
  { deployment, verdicts }: Run<MigrationSites>,
  app: StreamsApplication,
): Promise<void> {
  await using source = connectTo(deployment.operator);
  await using mirror = connectTo(deployment.mirror.operator);
  const { words } = app;
  const before = words.told;
  const mirrored = new Set((await readRows(source, "lines")).map(positionOf));
  await words.writeLines(LINES);
  await using producer = mirror.producer();
  for (const line of await readRows(source, "lines")) {
    const { partition, timestamp, value } = line;
    if (mirrored.has(positionOf(line))) continue;
    await producer.send({ topic: "lines", partition, timestamp, value });
  }
  app.start(1);
  // This instance has no local state, so it restores from the mirrored changelogs.
  app.start(2, deployment.mirror.nodes.addresses);
  await app.settle();
  await until(async () => (await readRows(mirror, "counts")).length >= words.expected);
  await Promise.all([app.stop(1, "SIGTERM"), app.stop(2, "SIGTERM")]);
  verdicts.none("the Streams application that stayed counts exactly once", app.problems());
  const isSame = isDeepStrictEqual(await countsOf(source), await countsOf(mirror));
  const seen = `${words.told} counts, ${before} of them before the promotion`;
  verdicts.add("the one that moved has the same output", isSame, seen);
}

function positionOf({ partition, offset }: StoredRow): string {
  return `${partition} ${offset}`;
}

async function countsOf(cluster: Cluster): Promise<Map<string | null, object[]>> {
  const counts = (await readRows(cluster, "counts")).map(({ key, value }) => ({ key, value }));
  return Map.groupBy(counts, ({ key }) => key);
}

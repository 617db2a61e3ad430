// Restarts a stopped Kafka Streams application on both clusters, with the same further input.

import { isDeepStrictEqual } from "node:util";
import type { Cluster } from "@odradek/client";
import type { StreamsApplication } from "../../exactly_once/streams_group.ts";
import type { Verdicts } from "../../harness/verdicts.ts";
import { until } from "../../harness/wait.ts";
import type { MigrationSites } from "./sites.ts";
import { positionOf, readCommitted } from "./traffic.ts";

/** Not a multiple of a window's 100 lines, so that counts continue across the promotion. */
export const LINES = 53;

export async function compareStreams(
  app: StreamsApplication,
  { source, mirror }: MigrationSites,
  verdicts: Verdicts,
): Promise<void> {
  const { words } = app;
  const before = words.told;
  const mirrored = new Set((await readCommitted(source.cluster, "lines")).map(positionOf));
  await words.writeLines(LINES);
  await using producer = mirror.cluster.producer();
  for (const line of await readCommitted(source.cluster, "lines")) {
    const { partition, timestamp, value } = line;
    if (mirrored.has(positionOf(line))) continue;
    await producer.send({ topic: "lines", partition, timestamp, value });
  }
  app.start(1);
  // This instance has no local state, so it restores from the mirrored changelogs.
  app.start(2, mirror.nodes.addresses);
  await app.settle();
  await until(async () => (await readCommitted(mirror.cluster, "counts")).length >= words.expected);
  await Promise.all([app.stop(1, "SIGTERM"), app.stop(2, "SIGTERM")]);
  verdicts.none("the Streams application that stayed counts exactly once", app.problems());
  const isSame = isDeepStrictEqual(await countsOf(source.cluster), await countsOf(mirror.cluster));
  const seen = `${words.told} counts, ${before} of them before the promotion`;
  verdicts.add("the one that moved has the same output", isSame, seen);
}

async function countsOf(cluster: Cluster): Promise<Map<string | null, object[]>> {
  const counts = (await readCommitted(cluster, "counts")).map(({ key, value }) => ({ key, value }));
  return Map.groupBy(counts, ({ key }) => key);
}

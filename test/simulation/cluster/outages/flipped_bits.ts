// A bit flips in a closed segment. The scrubber must find it and restore the replica.

import { readBatches } from "@odradek/protocol/records/batch";
import { checkRepaired } from "../../checkers/storage/scrubbing.ts";
import { between, oneOf } from "../../workload/chances.ts";
import type { Outage, OutageContext } from "./outage.ts";

/**
 * Only bytes behind the batch header are damaged. The CRC does not cover the base offset, so in
 * Kafka's format a consumer cannot tell such damage from a gap until the scrubber has run.
 */
const BATCH_HEADER_BYTES = 61;

export const flipBit: Outage = (context) => {
  const { world, victim, scrubIntervalMs, random, watch, report } = context;
  const segments = closedSegments(context);
  if (scrubIntervalMs === undefined || segments.length === 0) return undefined;
  const { name, path } = oneOf(random, segments);
  const { content, size } = victim.disk.tree.file(path);
  const { bytes } = oneOf(random, [...readBatches(content.subarray(0, size))]);
  const index = between(random, BATCH_HEADER_BYTES, bytes.length - 1);
  const isRepaired = watch.damage(victim, name);
  bytes[index] = (bytes[index] as number) ^ (1 << random.below(8));
  report("flipped bits", `a bit flips in ${path}`);
  const description = `a flipped bit in ${path} of ${victim.name}`;
  return () => checkRepaired(world, { description, scrubIntervalMs, isRepaired });
};

function closedSegments({ victim }: OutageContext): { name: string; path: string }[] {
  return [...(victim.program?.partitions() ?? [])]
    .filter(({ topic }) => topic.startsWith("topic-"))
    .flatMap(({ topic, partition, directory }) => {
      const name = `${topic}-${partition}`;
      return (victim.disk.tree.list(`${directory.path}/${name}`) ?? [])
        .filter((entry) => entry.name.endsWith(".log"))
        .slice(0, -1)
        .filter(({ size }) => size > 0)
        .map((entry) => ({ name, path: `${directory.path}/${name}/${entry.name}` }));
    });
}

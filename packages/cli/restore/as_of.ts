// Ends the partitions of a topic at a time, for `restore --as-of`.

import { Fault } from "@odradek/base";
import { runAtMost } from "@odradek/base/async/at_most";
import type { RestoreSource } from "@odradek/operations/restore/source";
import type { BackedUpTopic, BackupPoint } from "@odradek/protocol/schemas/backup";
import { isCompacted, offsetCountOf, type PointCriteria } from "./point_choice.ts";

const SEARCHES_MAX = 16;

/** Each partition ends before its first batch with a later timestamp. */
export async function cutAt(
  source: RestoreSource,
  point: BackupPoint,
  { topic: name, asOfMs = 0, warn }: PointCriteria,
): Promise<RestoreSource> {
  const whole = point.topics.find((topic) => topic.name === name) as BackedUpTopic;
  const partitions = [...whole.partitions];
  const searches = whole.partitions.map((stored, partition) => async () => {
    const endOffset = await source.offsetAfter?.({ topicId: whole.topicId, partition }, asOfMs);
    if (endOffset === undefined) {
      const remedy = "select a --point instead of --as-of";
      throw new Fault("configuration", `The records of ${name} have no timestamps: ${remedy}`);
    }
    const share = (endOffset - stored.startOffset) / (stored.endOffset - stored.startOffset || 1);
    const openTransactions = stored.openTransactions.filter((one) => one.firstOffset < endOffset);
    const sizeBytes = Math.round(share * stored.sizeBytes);
    partitions[partition] = { ...stored, endOffset, sizeBytes, openTransactions };
  });
  await runAtMost(SEARCHES_MAX, searches);
  const topic = { ...whole, partitions };
  const { id, startedMs, completedMs } = point.summary;
  const [kept, all] = [offsetCountOf(topic), offsetCountOf(whole)];
  warn?.(
    `As of ${new Date(asOfMs).toJSON()}, ${name} has ${kept} of the ${all} records of point ${id}`,
  );
  if (startedMs < asOfMs) {
    const lack = `may lack the records after its start at ${new Date(startedMs).toJSON()}`;
    warn?.(`Point ${id} ${lack}: see odradek backup list --topic ${name}`);
  }
  if (startedMs >= asOfMs && kept === all) {
    warn?.(`Point ${id} has no record after that time, so a later --point may have more before it`);
  }
  if (completedMs > asOfMs && isCompacted(point, whole)) {
    warn?.(
      `Compaction may have removed keys from point ${id} that were written again after that time`,
    );
  }
  const topics = point.topics.map((one) => (one === whole ? topic : one));
  return { ...source, point: { ...point, topics }, asOfMs };
}

// The warnings of a restore's plan about what its point lacks, and about its consequences.

import { isTieredConfig } from "@odradek/metadata/compatibility";
import { rollbackNotice } from "@odradek/metadata/extensions/messages";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { mirrorOf } from "@odradek/metadata/mirroring/state";
import type { BackedUpPartition } from "@odradek/protocol/schemas/backup";
import { counted, placeName } from "../texts.ts";
import type { RestoreRequest } from "./source.ts";
import type { TopicRestore } from "./topics.ts";
import { hasWholeTransactions } from "./transactions.ts";

export function* contentWarnings(
  { source, topic }: RestoreRequest,
  topics: readonly TopicRestore[],
): Generator<string> {
  const { skippedTopics, excludedTopics } = source.point;
  if (topic === undefined && excludedTopics.length > 0) {
    yield `The point lacks ${counted("topic", excludedTopics)}, by odradek.backup.exclude.topics`;
  }
  if (topic === undefined && skippedTopics.length > 0) {
    const skipped = counted("topic", skippedTopics);
    yield `The point lacks ${skipped}, deleted or being restored at the time`;
  }
  const namesOf = (matches: (partition: BackedUpPartition) => boolean, among = topics): string[] =>
    among.flatMap(({ name, stored }) =>
      stored.partitions.flatMap((one, partition) =>
        matches(one) ? placeName({ topic: name, partition }) : [],
      ),
    );
  const shortened = namesOf(({ missedOffsets }) => missedOffsets > 0);
  if (shortened.length > 0) {
    yield `The oldest records of ${counted("partition", shortened)} were deleted while the point ` +
      "was taken. An earlier --point may have them";
  }
  const partial = topics.filter(({ stored }) => !hasWholeTransactions(source, stored.name));
  const cut = namesOf(({ openTransactions }) => openTransactions.length > 0, partial);
  if (cut.length === 0) return;
  yield `Transactions are open at the end of ${counted("partition", cut)}. They will be aborted ` +
    "there, even if another partition has their commit";
}

/** Names the topics whose records may be older than the point. */
export function* ageWarnings(
  { source: { image } }: RestoreRequest,
  topics: readonly TopicRestore[],
): Generator<string> {
  const complete = topics.filter(({ state }) => state === "complete").map(({ name }) => name);
  if (complete.length > 0) {
    yield `An earlier restore has completed ${counted("topic", complete)}. This one changes no ` +
      "complete topic and no settings, even if its point is another";
  }
  const mirrors = topics.map(({ stored }) => stored.name).filter((name) => mirrorOf(image, name));
  if (mirrors.length === 0) return;
  yield `The point has ${counted("mirror", mirrors)}. A restored mirror is writable, and lacks ` +
    "what its link had not copied yet";
  const halted = mirrors.filter((name) => mirrorOf(image, name)?.haltReason !== undefined);
  if (halted.length === 0) return;
  yield `Mirroring had halted for ${counted("topic", halted)}, possibly long before the point`;
}

export function* rollbackWarnings(topics: readonly TopicRestore[]): Generator<string> {
  const { copySource, tieringId } = EXTENSION_STATE;
  const names = topics.map(({ name }) => name);
  if (names.length > 0) yield rollbackNotice(copySource.rollback, names);
  const tiered = topics
    .filter(({ creation }) =>
      isTieredConfig(new Map(creation.configs.map(({ name, value }) => [name, value ?? ""]))),
    )
    .map(({ name }) => name);
  if (tiered.length > 0) yield rollbackNotice(tieringId.rollback, tiered);
}

// An application of @odradek/streams stores in the metadata of each offset which state belongs to
// it. A reset keeps that, so that the application sees where the offset was, and it can be undone.

import { keyOf } from "@odradek/base";
import type { Admin, CommittedOffset, GroupOffset } from "@odradek/client";

/** Release 0.4.0 stores no position, so only the loss of its metadata reveals a reset. */
const COMMIT = /^odradek-streams\/\d+ .*"position":/;

/** Whether any release of @odradek/streams has committed the offset. */
export function isStreamsCommit({ metadata }: Pick<CommittedOffset, "metadata">): boolean {
  return metadata.startsWith("odradek-streams/");
}

/** A repartitioning task cannot know that an earlier commit has replaced its last one. */
export function hasRepartitions({ metadata }: Pick<CommittedOffset, "metadata">): boolean {
  return COMMIT.test(metadata) && metadata.includes('"sentTo":');
}

export async function withStreamsCommits(
  admin: Admin,
  groupId: string,
  resets: readonly GroupOffset[],
): Promise<GroupOffset[]> {
  const current = resets.length === 0 ? [] : await admin.listGroupOffsets(groupId);
  const isCommit = ({ metadata }: CommittedOffset): boolean => COMMIT.test(metadata);
  const commits = new Map(current.filter(isCommit).map((one) => [keyOf(one), one.metadata]));
  return resets.map((reset) => ({
    ...reset,
    metadata: commits.get(keyOf(reset)) ?? reset.metadata ?? "",
  }));
}

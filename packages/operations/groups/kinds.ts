// Selects the APIs for a group's type. Classic and consumer groups use the same ones.

import { keyOf } from "@odradek/base";
import {
  type Admin,
  BrokerRefused,
  type GroupOffset,
  type ListedGroup,
  type TopicView,
} from "@odradek/client";
import { placeName } from "../texts.ts";
import type { GroupPosition } from "./lag.ts";
import { withStreamsCommits } from "./streams_commits.ts";

/** The type is in any case. It is empty if the broker does not report it. */
export type TypedGroup = Pick<ListedGroup, "groupId" | "type">;

export function kindOf({ type }: TypedGroup): "consumer" | "share" | "streams" {
  const name = type.toLowerCase();
  return name === "share" || name === "streams" ? name : "consumer";
}

const DESCRIBE = {
  consumer: "describeGroups",
  share: "describeShareGroups",
  streams: "describeStreamsGroups",
} as const;

/** The outcome is GROUP_ID_NOT_FOUND if the group is missing or has another type. */
export async function describeAnyGroup(admin: Admin, group: TypedGroup) {
  return (await admin[DESCRIBE[kindOf(group)]]([group.groupId])).get(group.groupId);
}

/** Empty if the group does not exist. */
export async function readPositions(admin: Admin, group: TypedGroup): Promise<GroupPosition[]> {
  if (kindOf(group) !== "share") return await admin.listGroupOffsets(group.groupId);
  const offsets = await admin.listShareGroupOffsets(group.groupId);
  return offsets.map(({ topic, partition, startOffset, lag, error }) => {
    return { topic, partition, offset: startOffset, shareLag: lag, error: error?.message };
  });
}

/**
 * Adds the other partitions of the group's topics, which may have unread records. `subscribed` has
 * further topics of the group.
 */
export function withUncommitted(
  positions: readonly GroupPosition[],
  topics: ReadonlyMap<string, TopicView>,
  subscribed: Iterable<string> = [],
): GroupPosition[] {
  const committed = new Set(positions.map(keyOf));
  const all = [...new Set([...positions.map(({ topic }) => topic), ...subscribed])].flatMap(
    (topic) =>
      (topics.get(topic)?.partitions ?? []).map(({ partition }) => ({
        topic,
        partition,
        offset: null,
      })),
  );
  return [...positions, ...all.filter((one) => !committed.has(keyOf(one)))];
}

/** More than fit in a commit with the default `message.max.bytes`. */
const OFFSETS_PER_COMMIT = 25_000;

/** Like `commitGroupOffsets`, without leader epochs. It keeps only streams metadata. */
export async function writeGroupOffsets(
  admin: Admin,
  group: TypedGroup,
  resets: readonly GroupOffset[],
): Promise<void> {
  const offsets = resets.map(({ topic, partition, offset }) => ({ topic, partition, offset }));
  const isConsumer = kindOf(group) === "consumer";
  const written = isConsumer ? await withStreamsCommits(admin, group.groupId, offsets) : offsets;
  await commitGroupOffsets(admin, group, written);
}

/**
 * Creates the group if it is missing. Offsets that do not fit in one commit are written in several.
 * Throws BrokerRefused for the first rejected partition.
 */
export async function commitGroupOffsets(
  admin: Admin,
  group: TypedGroup,
  resets: readonly GroupOffset[],
): Promise<void> {
  for (let written = 0, size = OFFSETS_PER_COMMIT; written < resets.length;) {
    const offsets = resets.slice(written, written + size);
    const outcomes =
      kindOf(group) === "share"
        ? await admin.alterShareGroupOffsets(group.groupId, offsets)
        : await admin.alterGroupOffsets(group.groupId, offsets);
    const [one, outcome = true] = outcomes.entries().find(([, result]) => result !== true) ?? [];
    if (one === undefined || outcome === true) written += offsets.length;
    else if (outcome.error === "INVALID_COMMIT_OFFSET_SIZE" && offsets.length > 1) {
      size = Math.ceil(offsets.length / 4);
    } else {
      const done = written === 0 ? "" : ` (the first ${written} offsets were reset)`;
      const message = `Cannot reset ${placeName(one)}: ${outcome.message}${done}`;
      throw new BrokerRefused(outcome.error, message);
    }
  }
}

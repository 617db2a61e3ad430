// Reads and writes the offsets of groups at this broker's coordinators. All throw Refusal.

import { keyOf, type Uuid } from "@odradek/base";
import { topicNamed } from "@odradek/metadata";
import { errorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { Coordinators } from "../../../coordinators/coordinators.ts";
import { accepted } from "../../../calls/refused.ts";
import { GROUPS } from "../../../groups/coordinator_kind.ts";
import type { MirrorContext } from "../context.ts";
import type { SourceOffset, SourceGroup } from "../source/groups.ts";

export interface LocalOffset extends SourceOffset {
  readonly topicId: Uuid;
}

export type CurrentOffset = Pick<SourceOffset, "offset" | "metadata">;

/** A commit is one batch, which must stay below `message.max.bytes` with 4 KB of metadata each. */
const OFFSETS_PER_COMMIT = 200;

/** By `keyOf`. */
export async function readLocalOffsets(
  context: MirrorContext,
  { groupId, isShare }: SourceGroup,
  wanted: readonly LocalOffset[],
): Promise<Map<string, CurrentOffset>> {
  if (isShare) {
    const reads = wanted.map(async ({ topic, topicId, partition }) => {
      const summary = accepted(await context.share.state.summary({ groupId, topicId, partition }));
      return [keyOf({ topic, partition }), { offset: summary.startOffset, metadata: "" }] as const;
    });
    return new Map(await Promise.all(reads));
  }
  const query = { type: "fetchOffsets", groupId, topics: undefined, requireStable: false } as const;
  const { topics } = await groupsOf(context).query(groupId, query);
  return new Map(
    topics.flatMap(({ topic, partitions }) =>
      partitions.map(({ partition, offset, metadata }) => {
        return [keyOf({ topic, partition }), { offset: Number(offset), metadata }];
      }),
    ),
  );
}

/** Returns false if the group has members here: its coordinator then rejects the offsets. */
export async function writeLocalOffsets(
  context: MirrorContext,
  { groupId, isShare }: Pick<SourceGroup, "groupId" | "isShare">,
  offsets: readonly LocalOffset[],
): Promise<boolean> {
  try {
    for (let first = 0; first < offsets.length; first += OFFSETS_PER_COMMIT) {
      const some = offsets.slice(first, first + OFFSETS_PER_COMMIT);
      const errors = await (isShare ? alterStartOffsets : commit)(context, groupId, some);
      const error = errors.find((one) => one !== "NONE");
      if (error !== undefined) throw new Refusal(error);
    }
    return true;
  } catch (error) {
    const code = error instanceof Refusal ? error.error : undefined;
    if (code === "UNKNOWN_MEMBER_ID" || code === "NON_EMPTY_GROUP") return false;
    throw error;
  }
}

/** Commits the stored offsets of some topics again, which restarts their retention. */
export async function renewLocalOffsets(
  context: MirrorContext,
  names: ReadonlySet<string>,
): Promise<void> {
  const groups = groupsOf(context);
  const listed = await groups.queryAll({
    type: "listGroups",
    states: ["empty"],
    types: ["classic", "consumer", "streams"],
  });
  for (const { groupId } of listed.flatMap((one) => one.groups)) {
    const query = {
      type: "fetchOffsets",
      groupId,
      topics: undefined,
      requireStable: false,
    } as const;
    const offsets = (await groups.query(groupId, query)).topics.flatMap(({ topic, partitions }) => {
      const topicId = topicNamed(context.metadata.image, topic)?.id;
      if (topicId === undefined || !names.has(topic)) return [];
      return partitions.map((one) => ({ ...one, topic, topicId, offset: Number(one.offset) }));
    });
    await writeLocalOffsets(context, { groupId, isShare: false }, offsets);
  }
}

async function commit(context: MirrorContext, groupId: string, offsets: readonly LocalOffset[]) {
  const { errors } = await groupsOf(context).ask(groupId, {
    type: "commitOffsets",
    groupId,
    memberId: "",
    instanceId: null,
    generation: -1,
    retentionMs: -1n,
    offsets: offsets.map((one) => ({ ...one, offset: BigInt(one.offset) })),
  });
  return errors;
}

async function alterStartOffsets(
  context: MirrorContext,
  groupId: string,
  offsets: readonly LocalOffset[],
) {
  const topics = [...Map.groupBy(offsets, ({ topic }) => topic)].map(([topicName, some]) => ({
    topicName,
    partitions: some.map((one) => {
      return { partitionIndex: one.partition, startOffset: BigInt(one.offset) };
    }),
  }));
  const command = { type: "alterShareOffsets", groupId, topics } as const;
  const reply = await groupsOf(context).ask(groupId, command);
  const outcomes = [reply, ...reply.responses.flatMap(({ partitions }) => partitions)];
  return outcomes.map(({ errorCode }) => errorName(errorCode));
}

function groupsOf({ coordinators: service, metadata }: MirrorContext) {
  return new Coordinators(GROUPS, { service, image: () => metadata.image });
}

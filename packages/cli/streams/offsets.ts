// streams-groups --reset-offsets and --delete-offsets.

import { type StreamsGroupDescription, unwrap } from "@odradek/client";
import { Failure } from "../failure.ts";
import { showFailure } from "../failure_text.ts";
import { deleteOffsets } from "../groups/delete_offsets.ts";
import {
  exportText,
  type OffsetsOfGroup,
  type Planned,
  readOffsets,
} from "../groups/reset_file.ts";
import { planReset } from "../groups/reset_plan.ts";
import { printTable } from "../groups/table.ts";
import type { StreamsContext } from "./flags.ts";
import { selectedGroups } from "./list.ts";
import {
  consumedTopics,
  deletableTopics,
  deleteTopics,
  internalTopics,
  sourceTopics,
  type UndeletedTopic,
  undeletedText,
} from "./topics.ts";

interface GroupReset {
  readonly groupId: string;
  readonly offsets: readonly Planned[];
  /** The internal topics to delete. */
  readonly topics: readonly string[];
}

export async function deleteStreamsOffsets(context: StreamsContext): Promise<void> {
  const [group] = await selectedGroups(context);
  const topic = await scopeOf(context, unwrap(group));
  await deleteOffsets({ ...context, flags: { ...context.flags, topic } });
}

/** Throws Failure if a group is active, or a topic could not be deleted. */
export async function resetStreamsOffsets(context: StreamsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  if (flags.execute !== true && flags.dryRun !== true) {
    terminal.remark("Dry run: use --execute to apply these offsets", "warning");
  }
  const { fromFile } = flags;
  const file =
    fromFile === undefined ? undefined : await readOffsets(fromFile, flags.group, terminal);
  const groups = await selectedGroups(context);
  const active = groups.filter(({ state }) => state !== "Empty");
  // All groups are planned first, so that an invalid argument changes nothing.
  const resets: GroupReset[] = [];
  for (const group of groups) {
    if (!active.includes(group)) resets.push(await plan(context, group, file));
  }
  const undeleted: UndeletedTopic[] = [];
  for (const { groupId, offsets, topics } of flags.execute === true ? resets : []) {
    const outcomes = offsets.length === 0 ? [] : await admin.alterGroupOffsets(groupId, offsets);
    for (const [, outcome] of outcomes) unwrap(outcome);
    undeleted.push(...(await deleteTopics(admin, topics)));
  }
  const errors = [
    ...active.map(
      ({ groupId, state }) =>
        `Assignments can only be reset if the group '${groupId}' is inactive, but the current ` +
        `state is ${state}.`,
    ),
    ...undeleted.map((one) => `Cannot delete the internal ${undeletedText(one)}`),
  ];
  for (const error of errors) showFailure(terminal, `\nError: ${error}`, flags.json);
  show(context, resets, groups.length > 1);
  if (errors.length > 0) throw new Failure("");
}

/** The selected partitions, in the syntax of --input-topic. */
async function scopeOf(
  { admin, flags }: StreamsContext,
  group: StreamsGroupDescription,
): Promise<readonly string[]> {
  if (flags.allInputTopics !== true) return flags.inputTopic ?? [];
  const sources = sourceTopics(group);
  const committed = await admin.listGroupOffsets(group.groupId);
  return [...Map.groupBy(committed, ({ topic }) => topic)]
    .filter(([topic]) => sources.has(topic))
    .map(([topic, some]) => `${topic}:${some.map(({ partition }) => partition).join(",")}`);
}

async function plan(
  context: StreamsContext,
  group: StreamsGroupDescription,
  file: OffsetsOfGroup | undefined,
): Promise<GroupReset> {
  const { flags, terminal } = context;
  const { groupId } = group;
  const topic = await scopeOf(context, group);
  const offsets = await planReset({ ...context, flags: { ...flags, topic } }, groupId, file);
  const consumed = new Set(consumedTopics(group));
  const foreign = offsets.find((one) => !consumed.has(one.topic));
  if (foreign !== undefined && group.subtopologies !== null) {
    const remedy = `its topology reads ${[...consumed].join(", ")}`;
    throw new Failure(`Streams group '${groupId}' does not read topic ${foreign.topic}: ${remedy}`);
  }
  if (offsets.length === 0) {
    terminal.remark(`Group ${groupId} has no offsets to reset`, "warning");
  }
  return { groupId, offsets, topics: topicsToDelete(context, group) };
}

function topicsToDelete(
  { flags, terminal }: StreamsContext,
  group: StreamsGroupDescription,
): readonly string[] {
  if (flags.deleteAllInternalTopics === true) return deletableTopics(group, terminal);
  if (flags.deleteInternalTopic === undefined) return [];
  const internal = internalTopics(group);
  const unknown = flags.deleteInternalTopic.find((name) => !internal.includes(name));
  if (unknown === undefined) return [...new Set(flags.deleteInternalTopic)];
  throw new Failure(
    `${unknown} is not an internal topic of streams group '${group.groupId}', which has ` +
      (internal.length === 0 ? "none" : internal.join(", ")),
  );
}

function show(context: StreamsContext, resets: readonly GroupReset[], hasSeveral: boolean): void {
  const { flags, terminal } = context;
  const isExecuted = flags.execute === true;
  const planned = resets.flatMap(({ offsets }) => offsets);
  const topics = resets.flatMap((one) => one.topics);
  if (flags.json === true) {
    const offsets = planned.map(({ groupId: group, ...rest }) => ({ group, ...rest }));
    terminal.print(JSON.stringify({ isExecuted, offsets, internalTopics: topics }));
    return;
  }
  if (!isExecuted && topics.length > 0) {
    terminal.remark(`--execute also deletes the topics ${topics.join(", ")}`, "warning");
  }
  if (flags.export === true) {
    terminal.print(`${exportText(planned, hasSeveral)}\n`);
    return;
  }
  terminal.print("");
  if (planned.length === 0) return;
  const widths = { GROUP: 30, TOPIC: 30, PARTITION: 10, "NEW-OFFSET": 15 };
  printTable(
    terminal,
    Object.entries(widths).map(([title, width]) => ({ title, width, isFixed: true })),
    planned.map(({ groupId, topic, partition, offset }) => [groupId, topic, partition, offset]),
  );
}

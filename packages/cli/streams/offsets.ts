// streams-groups --reset-offsets and --delete-offsets.

import { type StreamsGroupDescription, unwrap } from "@odradek/client";
import { internalTopics, sourceTopics } from "@odradek/operations/groups/topics";
import { Failure } from "../failure.ts";
import { deleteOffsets } from "../groups/delete_offsets.ts";
import { resetGroups, showReset } from "../groups/reset.ts";
import { printTable } from "../groups/table.ts";
import type { StreamsContext } from "./flags.ts";
import { selectedGroups } from "./list.ts";
import { deletableTopics, deleteTopics, undeletedText } from "./topics.ts";

const WIDTHS = { GROUP: 30, TOPIC: 30, PARTITION: 10, "NEW-OFFSET": 15 };
const COLUMNS = Object.entries(WIDTHS).map(([title, width]) => ({ title, width, isFixed: true }));

export async function deleteStreamsOffsets(context: StreamsContext): Promise<void> {
  const [group] = await selectedGroups(context);
  const topic = await scopeOf(context, unwrap(group));
  await deleteOffsets({ ...context, flags: { ...context.flags, topic } });
}

/** Throws Failure if a group is active, or a topic could not be deleted. */
export async function resetStreamsOffsets(context: StreamsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const groups = new Map((await selectedGroups(context)).map((one) => [one.groupId, one]));
  const topics: string[] = [];
  const undeleted: string[] = [];
  const prepare = (groupId: string) => {
    const names = topicsToDelete(context, unwrap(groups.get(groupId)));
    topics.push(...names);
    return async (): Promise<void> => {
      undeleted.push(...(await deleteTopics(admin, names)).map(undeletedText));
    };
  };
  const outcome = await resetGroups(
    { ...context, flags: { ...flags, ...(flags.inputTopic && { topic: flags.inputTopic }) } },
    { type: "streams", groupIds: [...groups.keys()], prepare },
  );
  if (flags.execute !== true && flags.json !== true && topics.length > 0) {
    terminal.remark(`--execute also deletes the topics ${topics.join(", ")}`, "warning");
  }
  const errors = outcome.errors.concat(undeleted.map((one) => `Cannot delete the internal ${one}`));
  await showReset(context, { ...outcome, errors, internalTopics: topics }, (rows) => {
    if (rows.length > 0) printTable(terminal, COLUMNS, rows);
  });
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

// share-groups --reset-offsets and --delete-offsets.

import { BrokerRefused, unwrap } from "@odradek/client";
import { Failure } from "../failure.ts";
import type { GroupsContext } from "../groups/flags.ts";
import { showReset } from "../groups/reset.ts";
import { readOffsets } from "../groups/reset_file.ts";
import { type CurrentOffset, planResetFrom } from "../groups/reset_plan.ts";
import { textOf } from "../groups/scope.ts";
import { printTable } from "../groups/table.ts";

/** A group that does not exist is created. Throws Failure if the group has members. */
export async function resetShareOffsets(context: GroupsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const [groupId = ""] = flags.group ?? [];
  if (flags.execute !== true && flags.dryRun !== true) {
    terminal.remark("Dry run: use --execute to apply these offsets", "warning");
  }
  const { fromFile } = flags;
  const file =
    fromFile === undefined ? undefined : await readOffsets(fromFile, flags.group, terminal);
  const group = (await admin.describeShareGroups([groupId])).get(groupId);
  const isNew = group instanceof BrokerRefused && group.error === "GROUP_ID_NOT_FOUND";
  if (!isNew && unwrap(group).state !== "Empty") {
    throw new Failure(`Share group '${groupId}' is not empty.`);
  }
  const current = await currentOffsets(context, groupId);
  const plan = await planResetFrom(context, { groupId, current }, file);
  if (plan.length === 0) terminal.remark(`Group ${groupId} has no offsets to reset`, "warning");
  else if (flags.execute === true) {
    for (const [one, outcome] of await admin.alterShareGroupOffsets(groupId, plan)) {
      if (outcome !== true) throw new Failure(`Cannot reset ${textOf(one)}: ${outcome.message}`);
    }
  }
  showReset(context, plan, false);
}

async function currentOffsets(
  { admin, flags }: GroupsContext,
  groupId: string,
): Promise<CurrentOffset[]> {
  const isRelative = flags.toCurrent === true || flags.shiftBy !== undefined;
  if (!isRelative && flags.allTopics !== true) return [];
  return (await admin.listShareGroupOffsets(groupId)).map((one) => {
    // Without its start offset, a partition would be reset to the end and skip its records.
    if (isRelative && one.error !== null) {
      throw new Failure(`Cannot read the start offset of ${textOf(one)}: ${one.error.message}`);
    }
    return { topic: one.topic, partition: one.partition, offset: one.startOffset ?? undefined };
  });
}

/** Throws Failure if the state of a topic could not be deleted. */
export async function deleteShareOffsets({ admin, flags, terminal }: GroupsContext): Promise<void> {
  const [groupId = ""] = flags.group ?? [];
  const partial = flags.topic?.find((topic) => topic.includes(":"));
  if (partial !== undefined) {
    throw new Failure(`--delete-offsets takes whole topics, not partitions as in "${partial}"`);
  }
  const outcomes = await admin.deleteShareGroupOffsets(groupId, (flags.topic ?? []).toSorted());
  const topics = [...outcomes].map(([topic, outcome]) => ({
    topic,
    error: outcome === true ? null : outcome.error,
    message: outcome === true ? null : outcome.message,
  }));
  const failed = topics.filter(({ error }) => error !== null);
  if (flags.json === true) {
    terminal.print(JSON.stringify({ group: groupId, topics }));
    for (const { topic, message } of failed) terminal.remark(`${topic}: ${message}`, "bad");
  } else {
    terminal.print("");
    const columns = [
      { title: "TOPIC", width: 15 },
      { title: "STATUS", width: 0, isRagged: true },
    ];
    printTable(
      terminal,
      columns,
      topics.map(({ topic, message }) => [
        topic,
        message === null ? "Successful" : { value: `Error: ${message}`, look: "bad" },
      ]),
    );
  }
  if (failed.length > 0) throw new Failure("");
}

// share-groups --reset-offsets and --delete-offsets.

import { Failure } from "../failure.ts";
import type { GroupsContext } from "../groups/flags.ts";
import { resetGroups, showReset } from "../groups/reset.ts";
import { printTable } from "../groups/table.ts";

/** A group that does not exist is created. Throws Failure if the group has members. */
export async function resetShareOffsets(context: GroupsContext): Promise<void> {
  const groupIds = context.flags.group ?? [];
  const outcome = await resetGroups(context, { type: "share", groupIds });
  if (outcome.errors.length > 0) throw new Failure(`Share group '${groupIds[0]}' is not empty.`);
  await showReset(context, outcome);
}

/** Throws Failure if the state of a topic could not be deleted. */
export async function deleteShareOffsets({ admin, flags, terminal }: GroupsContext): Promise<void> {
  const [groupId = ""] = flags.group ?? [];
  const partial = flags.topic?.find((topic) => topic.includes(":"));
  if (partial !== undefined) {
    throw new Failure(`delete-offsets takes whole topics, not partitions as in "${partial}"`);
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

// groups --delete: groups without members go, with what they have committed.

import { BrokerRefused, type Outcome } from "@odradek/client";
import { Failure } from "../failure.ts";
import { showFailure } from "../failure_text.ts";
import type { GroupsContext } from "./flags.ts";
import { sortedGroups } from "./list.ts";

/** Failure if one of them could not be. */
export async function deleteGroups(context: GroupsContext): Promise<void> {
  const { admin, flags } = context;
  const ids = flags.group ?? (await sortedGroups(admin)).map(({ groupId }) => groupId);
  showDeletions(context, await admin.deleteGroups([...new Set(ids)]), "consumer");
}

/** Throws Failure, after the output, if a group was not deleted. */
export function showDeletions(
  { flags, terminal }: GroupsContext,
  outcomes: ReadonlyMap<string, Outcome<true>>,
  kind: "consumer" | "share",
): void {
  const deleted = [...outcomes];
  const refused = deleted.flatMap(([id, one]): [string, BrokerRefused][] =>
    one instanceof BrokerRefused ? [[id, one]] : []
  );
  const gone = deleted.filter(([, one]) => one === true).map(([id]) => id);
  const isJson = flags.json === true;
  const names = gone.map((id) => `'${id}'`).join(", ");
  if (isJson) {
    const failed = refused.map(([group, { error, message }]) => ({ group, error, message }));
    terminal.print(JSON.stringify({ deleted: gone, failed }));
  } else if (refused.length === 0) {
    terminal.print(`Deletion of requested ${kind} groups (${names}) was successful.`);
  }
  if (refused.length === 0) return;
  showFailure(terminal, ["", `Error: Deletion of some ${kind} groups failed:`], isJson);
  for (const [id, { error, message }] of refused) {
    const why = `due to: ${error}: ${message}`;
    showFailure(terminal, `* Group '${id}' could not be deleted ${why}`, isJson);
  }
  if (gone.length > 0 && !isJson) {
    terminal.print(["", `These ${kind} groups were deleted successfully: ${names}`]);
  }
  throw new Failure("");
}

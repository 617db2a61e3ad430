// streams-groups --delete: deletes empty groups with their offsets, and optionally their internal
// topics.

import { BrokerRefused, unwrap } from "@odradek/client";
import { Failure } from "../failure.ts";
import { showFailure } from "../failure_text.ts";
import type { Lines } from "../printable.ts";
import type { StreamsContext } from "./flags.ts";
import { selectedIds } from "./list.ts";
import { deletableTopics, deleteTopics, type UndeletedTopic, undeletedText } from "./topics.ts";

interface Deletions {
  readonly deleted: string[];
  readonly failed: { readonly group: string; readonly error: string; readonly message: string }[];
  readonly undeletedTopics: (UndeletedTopic & { readonly group: string })[];
}

/** Throws Failure if a group or a topic could not be deleted. */
export async function deleteStreamsGroups(context: StreamsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const result: Deletions = { deleted: [], failed: [], undeletedTopics: [] };
  const fail = (group: string, { error, message }: BrokerRefused): void =>
    void result.failed.push({ group, error, message });
  // DeleteGroups takes groups of any type, and the topology is gone afterwards.
  const topicsOf = new Map<string, readonly string[]>();
  for (const [id, group] of await admin.describeStreamsGroups(await selectedIds(context))) {
    if (group instanceof BrokerRefused) fail(id, group);
    else topicsOf.set(id, flags.deleteAllInternalTopics ? deletableTopics(group, terminal) : []);
  }
  for (const [group, outcome] of await admin.deleteGroups([...topicsOf.keys()])) {
    if (outcome instanceof BrokerRefused) {
      fail(group, outcome);
      continue;
    }
    result.deleted.push(group);
    const undeleted = await deleteTopics(admin, unwrap(topicsOf.get(group)));
    result.undeletedTopics.push(...undeleted.map((one) => ({ group, ...one })));
  }
  show(context, result);
  if (result.failed.length + result.undeletedTopics.length > 0) throw new Failure("");
}

function show({ flags, terminal }: StreamsContext, result: Deletions): void {
  const { deleted, failed, undeletedTopics } = result;
  const print = (lines: Lines): void => (flags.json === true ? undefined : terminal.print(lines));
  const fail = (lines: Lines): void => showFailure(terminal, lines, flags.json);
  const names = deleted.map((id) => `'${id}'`).join(", ");
  if (flags.json === true) terminal.print(JSON.stringify(result));
  if (failed.length === 0) {
    print(`Deletion of requested streams groups (${names}) was successful.`);
  } else {
    fail(["", "Error: Deletion of some streams groups failed:"]);
    for (const { group, error, message } of failed) {
      fail(`* Group '${group}' could not be deleted due to: ${error}: ${message}`);
    }
    const success = `These streams groups were deleted successfully: ${names}.`;
    if (deleted.length > 0) print(["", success]);
  }
  if (undeletedTopics.length > 0) {
    fail(["", "Error: Deletion of some associated internal topics failed:"]);
    for (const one of undeletedTopics) {
      const cause = `could not be deleted due to: ${undeletedText(one)}`;
      fail(`* Internal topics of the streams group '${one.group}' ${cause}`);
    }
  } else if (flags.deleteAllInternalTopics === true && deleted.length > 0) {
    const subject = `Deletion of associated internal topics of the streams groups (${names})`;
    print(`${subject} was successful.`);
  }
}

// What a consumer waits for when nothing comes, and what can be done about it.

import { shellName } from "@odradek/base/texts/shell_word";
import type { ConsumeFlags } from "./consume_flags.ts";
import type { RecordSource } from "./record_source.ts";

/** Undefined: the user knows. */
export function awaited(
  { waitsForGroup: group }: Pick<RecordSource, "waitsForGroup">,
  { topic, include, timeoutMs, ...flags }: ConsumeFlags,
  hasRead: boolean,
): string | undefined {
  if (group !== undefined) return groupAwaited(group);
  // It says itself when it has waited long enough.
  if (timeoutMs !== undefined) return undefined;
  // These read only existing records.
  if (flags.tail !== undefined || flags.until !== undefined) return undefined;
  if (hasRead) return "Waiting for more records; exit with Ctrl-C, or use --timeout-ms";
  const what = topic ?? `topics that match "${include}"`;
  const mayBeRead = flags.fromBeginning !== true && flags.offset === undefined &&
    flags.group === undefined && flags.since === undefined;
  const remedy = mayBeRead ? "; use --from-beginning to read existing records" : "";
  return `Waiting for new records from ${what}${remedy}`;
}

/** Its member has no partitions: the others are still joining, or have them all. */
export function groupAwaited(group: string): string {
  const members = `\`odradek groups describe ${shellName("--group", group)} --members\``;
  const what = `Waiting for group ${group} to assign partitions to this member`;
  return `${what}; ${members} shows the current assignment`;
}

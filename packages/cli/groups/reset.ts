// --reset-offsets of the three group commands: from flags to a plan, and its output.

import { executeReset, plannedReset } from "@odradek/operations/groups/execute_reset";
import type { TypedGroup } from "@odradek/operations/groups/kinds";
import {
  type GroupReset,
  planGroupReset,
  type ResetTarget,
  type ResolvedReset,
} from "@odradek/operations/groups/reset";
import { readGroupState } from "@odradek/operations/groups/state";
import { placeName } from "@odradek/operations/texts";
import { loadTopics } from "@odradek/operations/topic_metadata";
import { Failure } from "../failure.ts";
import { showFailure } from "../failure_text.ts";
import { printJson } from "../json_output.ts";
import { printDocument } from "../printable.ts";
import type { GroupsContext } from "./flags.ts";
import { sortedGroups } from "./list.ts";
import { exportText, type Planned, readOffsets } from "./reset_file.ts";
import { parseDatetime, parseDuration } from "./reset_times.ts";
import { parseTopicScope } from "./scope.ts";
import { printTable, type TableRow } from "./table.ts";

interface ResetOutcome {
  readonly offsets: readonly Planned[];
  /** One for each active group. */
  readonly errors: readonly string[];
  readonly hasSeveral: boolean;
  /** Only in the outcome of streams-groups. */
  readonly internalTopics?: readonly string[];
}

interface ResetOptions {
  readonly type: string;
  readonly groupIds: readonly string[];
  /** Runs after a group is planned, and returns what to do after its offsets are written. */
  readonly prepare?: (groupId: string) => () => Promise<void>;
}

export async function resetOffsets(context: GroupsContext): Promise<void> {
  const { admin, flags } = context;
  const groupIds = flags.group ?? (await sortedGroups(admin)).map(({ groupId }) => groupId);
  await showReset(context, await resetGroups(context, { type: "consumer", groupIds }));
}

/** Plans all inactive groups before it changes one, so an invalid argument changes nothing. */
export async function resetGroups(
  context: GroupsContext,
  { type, groupIds, prepare }: ResetOptions,
): Promise<ResetOutcome> {
  const { cluster, flags, terminal } = context;
  if (flags.execute !== true && flags.dryRun !== true) {
    terminal.remark("Dry run: use --execute to apply these offsets", "warning");
  }
  const { fromFile: path } = flags;
  const file = path === undefined ? undefined : await readOffsets(path, flags.group, terminal);
  if (file && flags.group === undefined) await loadTopics(cluster, groupIds.flatMap(file));
  const byFlags = { to: resetTargetOf(context), topics: flags.topic?.map(parseTopicScope) };
  const errors: string[] = [];
  const plans = [];
  for (const groupId of new Set(groupIds)) {
    const group = { groupId, type };
    const state = await readGroupState(cluster, group);
    if (state.activeState !== undefined) {
      const rule = `Assignments can only be reset if the group '${groupId}' is inactive`;
      errors.push(`${rule}, but the current state is ${state.activeState}.`);
      continue;
    }
    const offsets = await planReset(context, group, file ? { offsets: file(groupId) } : byFlags);
    const planned = flags.execute === true && (await plannedReset(cluster, state, offsets));
    plans.push({ planned, offsets, finish: prepare?.(groupId) });
    if (offsets.length > 0 || flags.group === undefined) continue;
    terminal.remark(`Group ${groupId} has no committed offsets: nothing was reset`, "warning");
  }
  for (const { planned, finish } of plans) {
    if (planned === false) continue;
    await executeReset({ cluster, signal: new AbortController().signal }, planned);
    await finish?.();
  }
  return { offsets: plans.flatMap((one) => one.offsets), errors, hasSeveral: groupIds.length > 1 };
}

/** Only streams-application-reset may omit the flag, and defaults to the earliest offset. */
export function resetTargetOf({ flags, now }: GroupsContext): ResetTarget {
  if (flags.toDatetime !== undefined) return { timestamp: parseDatetime(flags.toDatetime) };
  if (flags.byDuration !== undefined) return { timestamp: now() - parseDuration(flags.byDuration) };
  if (flags.shiftBy !== undefined) return { shift: flags.shiftBy };
  if (flags.toCurrent === true) return "current";
  return flags.toOffset ?? (flags.toLatest === true ? "latest" : "earliest");
}

const WARNINGS_MAX = 10_000;

/** Warns of targets that are outside the log. */
export async function planReset(
  { cluster, terminal }: GroupsContext,
  group: TypedGroup,
  reset: GroupReset,
): Promise<Planned[]> {
  const resets = await planGroupReset(cluster, group, reset);
  let count = 0;
  for (const one of resets) {
    const text = warningOf(one);
    if (text !== undefined && ++count <= WARNINGS_MAX) terminal.remark(text, "warning");
  }
  if (count > WARNINGS_MAX) {
    terminal.remark(`${count - WARNINGS_MAX} more offsets are outside the log`, "warning");
  }
  const { groupId } = group;
  return resets.map(({ topic, partition, offset }) => ({ groupId, topic, partition, offset }));
}

function warningOf(reset: ResolvedReset): string | undefined {
  const { requested, offset } = reset;
  if (requested === offset) return undefined;
  if (requested === null) {
    return `${placeName(reset)} has no record at or after that time: using the log end offset`;
  }
  const how = requested > offset ? "higher than latest" : "lower than earliest";
  return (
    `New offset (${requested}) is ${how} offset for topic partition ${placeName(reset)}. ` +
    `Value will be set to ${offset}`
  );
}

const COLUMNS = [
  { title: "GROUP", width: 15 },
  { title: "TOPIC", width: 15 },
  { title: "PARTITION", width: 10 },
  { title: "NEW-OFFSET", width: 0, isRagged: true },
];

/** Throws Failure, after the output, if the outcome has errors. */
export async function showReset(
  { flags, terminal }: GroupsContext,
  { offsets: planned, errors, hasSeveral, internalTopics }: ResetOutcome,
  print = (rows: readonly TableRow[]): void => printTable(terminal, COLUMNS, rows),
): Promise<void> {
  for (const error of errors) showFailure(terminal, ["", `Error: ${error}`], flags.json);
  if (flags.json === true) {
    const offsets = planned.map(({ groupId: group, ...rest }) => ({ group, ...rest }));
    await printJson(terminal, { isExecuted: flags.execute === true, offsets, internalTopics });
  } else if (flags.export === true) {
    for (const one of planned) printDocument(terminal, exportText([one], hasSeveral));
    terminal.print(planned.length === 0 ? ["", ""] : "");
  } else {
    terminal.print("");
    print(planned.map((one) => [one.groupId, one.topic, one.partition, one.offset]));
  }
  if (errors.length > 0) throw new Failure("");
}

// groups --describe: how far groups have read, who is in them, or how they are.

import { BrokerRefused, type DescribedGroup, unwrap } from "@odradek/client";
import { COMMANDS, quoted } from "@odradek/operations/commands";
import { kindOf } from "@odradek/operations/groups/kinds";
import type { Terminal } from "../terminal.ts";
import { describeMembers, membersJson } from "./describe_members.ts";
import { describeOffsets, offsetsJson } from "./describe_offsets.ts";
import { describeStates, statesJson } from "./describe_state.ts";
import type { GroupsContext } from "./flags.ts";
import { sortedGroups } from "./list.ts";

export async function describeGroups(context: GroupsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const described = await admin.describeGroups(await groupIds(context));
  const missing = [...described].flatMap(([id, outcome]) =>
    outcome instanceof BrokerRefused && outcome.error === "GROUP_ID_NOT_FOUND" ? id : []
  );
  if (missing.length > 0) await suggestCommands(context, missing);
  const groups = [...described.values()].map((outcome) => unwrap(outcome));
  if (flags.json === true) {
    const json = flags.members === true
      ? membersJson(groups)
      : flags.state === true
      ? statesJson(groups)
      : await offsetsJson(context, groups);
    return terminal.print(JSON.stringify(json));
  }
  for (const group of groups) remarkState(terminal, group);
  if (flags.members === true) describeMembers(context, groups);
  else if (flags.state === true) describeStates(context, groups);
  else await describeOffsets(context, groups);
}

/** Names the commands for those of the groups that have another type. */
async function suggestCommands({ admin, terminal }: GroupsContext, ids: string[]): Promise<void> {
  // A failed listing must not replace the error of the group itself.
  for (const group of await admin.listGroups().catch(() => [])) {
    const [id, kind] = [group.groupId, kindOf(group)];
    if (kind === "consumer" || !ids.includes(id)) continue;
    const jobs = kind === "share" ? `, or ${quoted(COMMANDS.describeQueue(id))} for its jobs` : "";
    const command = quoted([`${kind}-groups`, "describe", id]);
    terminal.remark(`Group ${id} is a ${kind} group: use ${command}${jobs}`);
  }
}

/** In order. */
async function groupIds({ admin, flags }: GroupsContext): Promise<string[]> {
  if (flags.group !== undefined) return [...new Set(flags.group)];
  const all = await sortedGroups(admin);
  return all.filter(({ protocolType }) => protocolType === "consumer" || protocolType === "")
    .map(({ groupId }) => groupId);
}

function remarkState(terminal: Terminal, { groupId, state }: DescribedGroup): void {
  if (state === "Empty") {
    terminal.remark(["", `Consumer group '${groupId}' has no active members.`], "warning");
  } else if (state.endsWith("Rebalance") || state === "Assigning" || state === "Reconciling") {
    terminal.remark(["", `Warning: Consumer group '${groupId}' is rebalancing.`], "warning");
  }
}

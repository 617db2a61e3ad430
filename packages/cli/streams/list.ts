// streams-groups --list, and the groups that --group and --all-groups select.

import { type StreamsGroupDescription, type ListedGroup, unwrap } from "@odradek/client";
import { wanted } from "../groups/list.ts";
import { printTable } from "../groups/table.ts";
import type { StreamsContext } from "./flags.ts";

const STATES = ["Empty", "NotReady", "Stable", "Assigning", "Reconciling", "Dead"] as const;

export async function listStreamsGroups(context: StreamsContext): Promise<void> {
  const { flags, terminal } = context;
  const groups = await listed(context, wanted("state", flags.state, STATES));
  if (flags.json === true) return terminal.print(JSON.stringify({ groups }));
  if (flags.state === undefined) {
    for (const { groupId } of groups) terminal.print(groupId);
    return;
  }
  const columns = [
    { title: "GROUP", width: 15 },
    { title: "STATE", width: 0, isRagged: true },
  ];
  const rows = groups.map(({ groupId, state }) => [groupId, state]);
  printTable(terminal, columns, rows);
}

async function listed({ admin }: StreamsContext, states?: string[]): Promise<ListedGroup[]> {
  const groups = await admin.listGroups({ states, types: ["Streams"] });
  // Old brokers ignore the filter.
  return groups
    .filter(({ type }) => type.toLowerCase() === "streams")
    .sort((a, b) => (a.groupId < b.groupId ? -1 : 1));
}

export async function selectedIds(context: StreamsContext): Promise<string[]> {
  const ids = context.flags.group ?? (await listed(context)).map(({ groupId }) => groupId);
  return [...new Set(ids)];
}

/** Throws BrokerRefused if one of them does not exist or is not a streams group. */
export async function selectedGroups(context: StreamsContext): Promise<StreamsGroupDescription[]> {
  const described = await context.admin.describeStreamsGroups(await selectedIds(context));
  return [...described.values()].map((outcome) => unwrap(outcome));
}

// groups --list: the names of groups, with state and type if they are asked for.

import type { Admin, GroupFilter, ListedGroup } from "@odradek/client";
import { Failure } from "../failure.ts";
import type { GroupsContext } from "./flags.ts";
import { type Column, printTable } from "./table.ts";

/** As in the protocol. */
const STATES = [
  "Stable",
  "Empty",
  "PreparingRebalance",
  "CompletingRebalance",
  "Assigning",
  "Reconciling",
  "Dead",
] as const;
const TYPES = ["Classic", "Consumer", "Share", "Streams"] as const;

export async function listGroups({ admin, flags, terminal }: GroupsContext): Promise<void> {
  const states = wanted("state", flags.state, STATES);
  // With a column for the type, groups of all types are listed.
  const types = flags.type === true ? [] : wanted("type", flags.type, TYPES);
  const groups = await sortedGroups(admin, { states, types });
  if (flags.json === true) return terminal.print(JSON.stringify({ groups }));
  if (flags.state === undefined && flags.type === undefined) {
    for (const { groupId } of groups) terminal.print(groupId);
    return;
  }
  const longest = Math.max(15, ...groups.map(({ groupId }) => groupId.length));
  const columns: Column[] = [{ title: "GROUP", width: longest + 10 }];
  if (flags.type !== undefined) columns.push({ title: "TYPE", width: 20 });
  if (flags.state !== undefined) columns.push({ title: "STATE", width: 20 });
  const rows = groups.map(({ groupId, type, state }) => [
    groupId,
    ...(flags.type === undefined ? [] : [known(type, TYPES)]),
    ...(flags.state === undefined ? [] : [state]),
  ]);
  printTable(terminal, columns, rows);
}

/** Streams and share groups have their own tools, so only a type filter selects them. */
export async function sortedGroups(admin: Admin, filter: GroupFilter = {}): Promise<ListedGroup[]> {
  return (await admin.listGroups(filter))
    .filter(({ type }) => filter.types !== undefined || !/^(streams|share)$/i.test(type))
    .sort((a, b) => (a.groupId < b.groupId ? -1 : 1));
}

/** The --list of the tools for share groups and streams groups. */
export async function listGroupsOfType(
  { admin, flags, terminal }: GroupsContext,
  type: (typeof TYPES)[number],
  allStates: readonly string[],
): Promise<void> {
  const groups = await groupsOfType(admin, type, wanted("state", flags.state, allStates));
  if (flags.json === true) return terminal.print(JSON.stringify({ groups }));
  if (flags.state === undefined) {
    for (const { groupId } of groups) terminal.print(groupId);
    return;
  }
  const columns = [
    { title: "GROUP", width: 15 },
    { title: "STATE", width: 0, isRagged: true },
  ];
  printTable(terminal, columns, groups.map(({ groupId, state }) => [groupId, state]));
}

/** Sorted by id. */
export async function groupsOfType(
  admin: Admin,
  type: (typeof TYPES)[number],
  states?: readonly string[],
): Promise<ListedGroup[]> {
  const groups = await sortedGroups(admin, { states, types: [type] });
  // Old brokers ignore the filter.
  return groups.filter((group) => group.type.toLowerCase() === type.toLowerCase());
}

/** Parses a comma-separated filter; undefined selects all. Throws Failure for an unknown value. */
export function wanted(
  name: string,
  text: string | true | undefined,
  all: readonly string[],
): string[] | undefined {
  if (text === undefined || text === true) return undefined;
  return text.split(",").map((one) => {
    const found = all.find((other) => other.toLowerCase() === one.trim().toLowerCase());
    if (found !== undefined) return found;
    throw new Failure(`Invalid ${name} list '${text}'. Valid ${name}s are: ${all.join(", ")}`);
  });
}

function known(text: string, all: readonly string[]): string {
  return all.find((one) => one.toLowerCase() === text.toLowerCase()) ?? text;
}

// Rules as Kafka's tool prints them, and as JSON.

import type { Acl } from "@odradek/client";
import type { Terminal } from "../terminal.ts";
import { type AclEntry, type AclResource, upper } from "./rules.ts";

export function resourceText({ resourceType, resourceName, patternType }: AclResource): string {
  const type = `resourceType=${upper(resourceType)}`;
  return `ResourcePattern(${type}, name=${resourceName}, patternType=${upper(patternType)})`;
}

export function entryText({ principal, host, operation, permission }: AclEntry): string {
  const rule = `operation=${upper(operation)}, permissionType=${upper(permission)}`;
  return `(principal=${principal}, host=${host}, ${rule})`;
}

/** A line for each entry, the first one indented as in Kafka's tool. */
export function entryLines(entries: readonly AclEntry[]): string[] {
  return entries.map((entry, i) => `${i === 0 ? " " : ""}\t${entryText(entry)}`);
}

/** Prints rules by resource, both sorted. */
export function printRules(terminal: Terminal, acls: readonly Required<Acl>[]): void {
  const sorted = [...acls].sort((a, b) => compareText(keyOf(a), keyOf(b)));
  for (const [resource, entries] of Map.groupBy(sorted, resourceText)) {
    terminal.print(terminal.paint("title", `Current ACLs for resource \`${resource}\`:`));
    for (const entry of entries) terminal.print(`\t${entryText(entry)}`);
    terminal.print("");
  }
}

const RESOURCE_TYPES = ["topic", "group", "cluster", "transactional-id", "delegation-token"];

function keyOf({ resourceType, resourceName, patternType, ...entry }: Required<Acl>): string {
  const type = RESOURCE_TYPES.indexOf(resourceType) >>> 0;
  const { principal, permission, operation, host } = entry;
  // Rules that deny come first, since they win.
  const rule = [principal, permission === "deny" ? 0 : 1, operation, host];
  return [`${type}`.padStart(10), resourceName, patternType, ...rule].join("\0");
}

function compareText(one: string, other: string): number {
  return one < other ? -1 : one > other ? 1 : 0;
}

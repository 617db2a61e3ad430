// Facts that wait for a later part of the project, each named by what it waits for; and how many
// they are in each of the reference's directories: neither more nor fewer may be skipped.

import type { Cluster } from "@odradek/client";
import { ShareGroupDescribe } from "@odradek/protocol/messages/share_group_describe";
import type { Expected } from "./expected.ts";
import type { Facts } from "./facts.ts";

export type Part = "share groups";

/** Those that a node has. */
export async function partsThere(cluster: Cluster): Promise<ReadonlySet<Part>> {
  const { offer: { versions } } = await cluster.link("any");
  const parts = new Set<Part>();
  if (versions.has(ShareGroupDescribe.key)) parts.add("share groups");
  return parts;
}

/** By the archive's name. */
export const SKIPPED: ReadonlyMap<string, number> = new Map([
  ["kafka-data-dir-clean.tar.gz", 1],
  ["kafka-data-dir-unclean.tar.gz", 0],
  ["kafka-data-dir-torn.tar.gz", 0],
]);

/** A part that has come must be taken off the list, and its facts be compared. */
export function skipLater(facts: Facts, expected: Expected, there: ReadonlySet<Part>): void {
  for (const [part, names] of factsOf(expected)) {
    if (there.has(part)) {
      facts.failures.push(`${part}: the node has it now, and its facts are not compared`);
    } else for (const name of names) facts.skip(part, name);
  }
}

/** By part, the names of facts that no check asks for yet. */
function factsOf({ groups }: Expected): ReadonlyMap<Part, string[]> {
  const groupsOf = (type: string) =>
    Object.entries(groups).filter(([, group]) => group.type === type)
      .map(([name]) => `group ${name}`);
  return new Map<Part, string[]>([["share groups", groupsOf("Share")]]);
}

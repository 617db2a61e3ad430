// acls --add

import { unwrap } from "@odradek/client";
import { hostNearMiss, principalNearMiss } from "@odradek/metadata/access/near_misses";
import { Failure } from "../failure.ts";
import type { AclsContext } from "./flags.ts";
import { entriesOf, patternTypeOf, type ResourceEntries, upper } from "./rules.ts";
import { entryLines, entryText, resourceText } from "./text.ts";

export async function addAcls({ admin, flags, terminal }: AclsContext): Promise<void> {
  const patternType = patternTypeOf(flags);
  if (patternType !== "literal" && patternType !== "prefixed") {
    const value = `A '--resource-pattern-type' value of '${upper(patternType)}'`;
    throw new Failure(`${value} is not valid when adding acls.`);
  }
  const all = entriesOf(flags);
  if (all.some(({ entries }) => entries.length === 0)) {
    throw new Failure(
      "You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.",
    );
  }
  for (const line of new Set(all.flatMap(nearMissesOf))) terminal.remark(line, "warning");
  const [added, existing]: [object[], object[]] = [[], []];
  for (const { resource, entries } of all) {
    const there = new Set((await admin.describeAcls(resource)).map(entryText));
    const isThere = Object.groupBy(entries, (one) => (there.has(entryText(one)) ? "yes" : "no"));
    const [old = [], fresh = []] = [isThere.yes, isThere.no];
    existing.push(...old.map((one) => ({ ...resource, ...one })));
    added.push(...fresh.map((one) => ({ ...resource, ...one })));
    if (flags.json !== true) {
      for (const one of old) {
        const rule = `pattern=${resourceText(resource)}, entry=${entryText(one)}`;
        terminal.print(`Acl (${rule}) already exists.`);
      }
      if (fresh.length > 0) {
        terminal.print(`Adding ACLs for resource \`${resourceText(resource)}\`: `);
        terminal.print(`${entryLines(fresh)}\n`);
      }
    }
    const created = await admin.createAcls(
      fresh.map((one) => ({ ...resource, patternType, ...one })),
    );
    for (const outcome of created.values()) unwrap(outcome);
  }
  if (flags.json === true) terminal.print(JSON.stringify({ added, existing }));
}

/** Warnings about ACLs that Kafka stores too, but that probably never match. */
function nearMissesOf({ resource, entries }: ResourceEntries): string[] {
  const warning = (subject: string, problem: string | undefined): string[] =>
    problem === undefined ? [] : [`Warning: ${subject} ${problem}`];
  const { resourceType, resourceName: name, patternType } = resource;
  const isWildcard = name === "*" && patternType === "literal";
  const glob =
    name.includes("*") && !isWildcard
      ? "matches * literally; for a prefix, omit the * and use --resource-pattern-type prefixed"
      : undefined;
  return [
    ...warning(`${resourceType} ${name}`, glob),
    ...entries.flatMap(({ principal, host }) => [
      ...warning(`principal ${principal}`, principalNearMiss(principal)),
      ...warning(`host ${host}`, hostNearMiss(host)),
    ]),
  ];
}

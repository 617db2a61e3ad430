// acls --add

import { unwrap } from "@odradek/client";
import { Failure } from "../failure.ts";
import { performAssessed } from "../operations/assessed.ts";
import type { AclsContext } from "./flags.ts";
import { entriesOf, patternTypeOf, type ResourceEntries, upper } from "./rules.ts";
import { entryLines, entryText, resourceText } from "./text.ts";

export async function addAcls(context: AclsContext): Promise<void> {
  const { flags } = context;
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
  const createAcl = all.flatMap(({ resource, entries }) =>
    entries.map((entry) => ({ ...resource, patternType, ...entry })),
  );
  await performAssessed(context, { createAcl }, () => createMissing(context, all, patternType));
}

async function createMissing(
  { admin, flags, terminal }: AclsContext,
  all: readonly ResourceEntries[],
  patternType: "literal" | "prefixed",
): Promise<void> {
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
        terminal.print([...entryLines(fresh), ""]);
      }
    }
    const created = await admin.createAcls(
      fresh.map((one) => ({ ...resource, patternType, ...one })),
    );
    for (const outcome of created.values()) unwrap(outcome);
  }
  if (flags.json === true) terminal.print(JSON.stringify({ added, existing }));
}

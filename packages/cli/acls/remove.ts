// acls --remove

import { type Acl, type AclFilter, unwrap } from "@odradek/client";
import { unlessRejected } from "@odradek/operations/assessment/reads";
import { performAssessed } from "../operations/assessed.ts";
import type { AclsContext } from "./flags.ts";
import { entriesOf, type ResourceEntries } from "./rules.ts";
import { entryLines, resourceText } from "./text.ts";

export async function removeAcls(context: AclsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const filters: AclFilter[] = [];
  for (const asked of entriesOf(flags)) {
    const { resource, entries } = asked;
    if (flags.force !== true && !(await isConfirmed(context, asked))) continue;
    if (entries.length === 0) filters.push(resource);
    for (const entry of entries) filters.push({ ...resource, ...entry });
  }
  const matches = await unlessRejected(Promise.all(filters.map((one) => admin.describeAcls(one))));
  let removed: Acl[] = [];
  await performAssessed(context, { deleteAcl: matches?.flat() ?? [] }, async () => {
    if (filters.length === 0) return;
    removed = [...(await admin.deleteAcls(filters)).values()].flatMap((one) => unwrap(one));
  });
  if (flags.json === true) terminal.print(JSON.stringify({ removed }));
}

async function isConfirmed(
  { terminal }: AclsContext,
  { resource, entries }: ResourceEntries,
): Promise<boolean> {
  const filter = `resource filter \`${resourceText(resource)}\`? (y/n)`;
  const question =
    entries.length === 0
      ? [`Are you sure you want to delete all ACLs for ${filter}`]
      : ["Are you sure you want to remove ACLs: ", ...entryLines(entries), ` from ${filter}`];
  const answer = await terminal.ask([...question, ""]);
  return answer?.trim().toLowerCase() === "y";
}

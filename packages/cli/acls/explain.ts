// acls --explain

import { explainAccess, problemOfQuery } from "@odradek/operations/acls/explain";
import { Failure } from "../failure.ts";
import type { AclsContext } from "./flags.ts";
import { operationOf, principalOf, resourcesOf, upper } from "./rules.ts";

function single<T>(what: string, [value, ...others]: readonly T[] = []): T {
  if (value !== undefined && others.length === 0) return value;
  throw new Failure(`explain needs exactly one ${what}`);
}

export async function explainAcls({ cluster, flags, terminal }: AclsContext): Promise<void> {
  const query = {
    ...single("resource, such as --topic or --cluster", resourcesOf(flags)),
    principal: principalOf(single("--principal", flags.principal)),
    operation: operationOf(single("--operation", flags.operation)),
    groups: flags.unknownGroups
      ? "unknown"
      : flags.memberOf?.map((one) => one.replace(/^Group:/, "")),
    host: flags.fromHost,
  } as const;
  const problem = problemOfQuery(query);
  if (problem !== undefined) throw new Failure(problem);
  // An LDAP name has commas too, so the value is not split.
  for (const group of flags.memberOf?.filter((one) => /^[^=]*,/.test(one)) ?? []) {
    terminal.remark(`Warning: "${group}" is one group: repeat --member-of for each`, "warning");
  }
  const explanation = await explainAccess(cluster, query);
  if (flags.json === true) return terminal.print(JSON.stringify(explanation));
  const { verdict, reason, acls, omitted, caveats } = explanation;
  terminal.print(`${terminal.paint("title", verdict)}. ${reason}.`);
  for (const { effect, permission, principal, operation, host, ...resource } of acls) {
    const pattern = (resource.patternType === "prefixed" ? "prefix " : "") + resource.resourceName;
    const entry = `${upper(permission)} ${principal} ${upper(operation)} on ${pattern}`;
    terminal.print(`  ${effect.padEnd(15)}  ${entry}${host === "*" ? "" : ` from ${host}`}`);
  }
  if (omitted > 0) terminal.print(`  and ${omitted} more`);
  for (const caveat of caveats) terminal.remark(`Warning: ${caveat}`, "warning");
}

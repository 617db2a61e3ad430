// Stops a restore or a link whose copy would have readers that the original's ACLs exclude.

/** A way in which clients could read records that the original's ACLs keep from them. */
export interface RecordExposure {
  readonly risk: string;
  readonly remedy: string;
}

export interface AccessOverride {
  /** Whether records are copied although more clients can then read them. */
  readonly allowAccess?: boolean | undefined;
}

export function noAuthorizer(original: "backup" | "source"): RecordExposure {
  const effect = "this cluster has no authorizer, so every client has full access";
  return { risk: `The ${original} has ACLs, but ${effect}`, remedy: "Set authorizer.class.name" };
}

/** The risk of topics without ACLs, in a cluster that has an authorizer. */
export function openWithoutAcls(topics: string): string {
  return `No ACL matches ${topics}, so allow.everyone.if.no.acl.found gives every client access`;
}

export function addExposure(
  { risk, remedy }: RecordExposure,
  { allowAccess }: AccessOverride,
  { warnings, obstacles }: Readonly<Record<"warnings" | "obstacles", string[]>>,
): void {
  if (allowAccess) warnings.push(risk);
  else obstacles.push(`${risk}. ${remedy}, or add --allow-access`);
}

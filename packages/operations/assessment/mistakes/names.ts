// Finds names that brokers store, but that no client has: a pasted space, or a typo.

import { Fault } from "@odradek/base";
import type { Cluster, QuotaChange } from "@odradek/client";
import { ABSENCE_TEXTS, readUserAbsence } from "../../acls/users.ts";
import { counted } from "../../texts.ts";
import type { Consequence, ProposedChange } from "../change.ts";
import { type ClusterPrincipals, unlessRejected } from "../reads.ts";

const INVISIBLE_EDGE = /^[\s\p{Cc}\p{Cf}]|[\s\p{Cc}\p{Cf}]$/u;

function problemOf(kind: string, name: string): string | undefined {
  const invalid = `Invalid ${kind} ${JSON.stringify(name)}`;
  if (INVISIBLE_EDGE.test(name)) {
    return `${invalid}: remove the space or invisible character at its start or end`;
  }
  const hasType = kind === "user" && name.startsWith("User:");
  return hasType ? `${invalid}: omit User:, which only the principals of ACLs have` : undefined;
}

/** Throws Fault "configuration". A user or a quota that already has such a name can be changed. */
export async function checkNewNames(
  { admin }: Cluster,
  { createAcl = [], setCredential = [], alterQuota = [] }: ProposedChange,
): Promise<void> {
  const reject = (problem: string): never => {
    throw new Fault("configuration", problem);
  };
  for (const { principal } of createAcl) {
    const problem = problemOf("principal", principal);
    if (problem !== undefined) reject(problem);
  }
  for (const { user } of setCredential) {
    const problem = problemOf("user", user);
    if (problem === undefined) continue;
    if (!(await admin.describeScramUsers()).some((one) => one.user === user)) reject(problem);
  }
  for (const { entity } of alterQuota.filter(setsQuota)) {
    const [problem] = Object.entries(entity).flatMap(([type, name]) =>
      name ? (problemOf(type, name) ?? []) : [],
    );
    if (problem !== undefined && (await admin.describeQuotas(entity)).length === 0) reject(problem);
  }
}

function setsQuota({ set = {} }: QuotaChange): boolean {
  return Object.keys(set).length > 0;
}

/** A user or a topic may be created after its ACLs, so these are only warnings. */
export async function unknownNames(
  cluster: Cluster,
  { createAcl = [], alterQuota = [] }: ProposedChange,
  principals: ClusterPrincipals,
): Promise<Consequence[]> {
  const users = new Set([
    ...createAcl.map(({ principal }) => principal),
    ...alterQuota.filter(setsQuota).flatMap(({ entity: { user } }) => (user ? `User:${user}` : [])),
  ]);
  if (users.size === 0) return [];
  const absenceOf = await readUserAbsence(cluster, principals);
  const messages = [...users].flatMap((user) => {
    const absence = absenceOf(user);
    return absence === undefined ? [] : `${user} ${ABSENCE_TEXTS[absence]}. Check the name`;
  });
  const named = createAcl.flatMap(({ resourceType, patternType, resourceName: name }) =>
    resourceType === "topic" && patternType === "literal" && name !== "*" ? name : [],
  );
  const listed = named.length > 0 ? await unlessRejected(cluster.admin.listTopics()) : undefined;
  const absent = [...new Set(named).difference(new Set(listed?.map(({ name }) => name) ?? named))];
  if (absent.length > 0) {
    messages.push(`Cannot find ${counted("topic", absent)}. Check the name, or create it later`);
  }
  return messages.map((message) => ({ kind: "ineffective-acl", needsOverride: false, message }));
}
